import type { LoadSample } from '../../../src/monitoring/load/shortage.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';

/** Needs neither the disk nor the thread pool. */
export function readLoad(root: string = ''): Pick<LoadSample, 'stalledMs' | 'cpuTicks'> {
  const stalled = (name: string): number =>
    Number(/^some .*total=(\d+)/.exec(textOrEmpty(`${root}/proc/pressure/${name}`))?.[1]) / 1_000;
  const cpu = stalled('cpu');
  if (cpu >= 0)
    return {
      stalledMs: { cpu, memory: stalled('memory'), disk: stalled('io') },
      cpuTicks: { all: 0, idle: 0 },
    };
  // The later fields repeat the time of virtual machines.
  const ticks = textOrEmpty(`${root}/proc/stat`).split(/\s+/, 9).slice(1).map(Number);
  const [, , , idle = 0, waitingForDisk = 0] = ticks;
  return {
    stalledMs: null,
    cpuTicks: { all: ticks.reduce((a, b) => a + b, 0), idle: idle + waitingForDisk },
  };
}
