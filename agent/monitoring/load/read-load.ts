import type { LoadSample } from '../../../src/monitoring/load/shortage.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';

/** Needs neither the disk nor the thread pool. */
export function readLoad(root: string = ''): Pick<LoadSample, 'stalledMs' | 'cpuTicks'> {
  const pressure = (name: string): string => textOrEmpty(`${root}/proc/pressure/${name}`);
  const stalled = (text: string): number => Number(/^some .*total=(\d+)/.exec(text)?.[1]) / 1_000;
  const cpu = pressure('cpu');
  // Only a cgroup has this total. The host is then a container, whose limit may keep it from the idle cores.
  const isContained = /^full .*total=[1-9]/m.test(cpu);
  // The later fields repeat the time of virtual machines.
  const ticks = textOrEmpty(`${root}/proc/stat`).split(/\s+/, 9).slice(1).map(Number);
  const [, , , idle = 0, waitingForDisk = 0] = ticks;
  return {
    stalledMs:
      stalled(cpu) >= 0
        ? { cpu: stalled(cpu), memory: stalled(pressure('memory')), disk: stalled(pressure('io')) }
        : null,
    cpuTicks: { all: ticks.reduce((a, b) => a + b, 0), idle: isContained ? 0 : idle + waitingForDisk },
  };
}
