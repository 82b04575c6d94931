import { readFileSync, statSync } from 'node:fs';
import { must, run } from '../../lib/kith.ts';
import type { LabHost } from '../../netlab/host.ts';

/** What one host has spent. The CPU is Kith's, while disk and network count every program. */
export type Spent = {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly writtenBytes: number;
  readonly flushes: number;
  readonly sentBytes: number;
};

/** The names of the processes that would also run without Kith. */
const GUESTS = /^(python|postgres|redis)/;
const TICKS_PER_SECOND = 100;
const SECTOR_BYTES = 512;

/** Returns what each host spends during `work`. */
export async function spentDuring(
  hosts: readonly LabHost[],
  work: () => Promise<unknown>,
): Promise<readonly Spent[]> {
  const before = await Promise.all(hosts.map(totalsOf));
  await work();
  const after = await Promise.all(hosts.map(totalsOf));
  return after.map((totals, at) => {
    const grown = (key: keyof Spent): number => totals[key] - (before[at]?.[key] ?? 0);
    return {
      seconds: grown('seconds'),
      cpuSeconds: grown('cpuSeconds'),
      writtenBytes: grown('writtenBytes'),
      flushes: grown('flushes'),
      sentBytes: grown('sentBytes'),
    };
  });
}

/** The CPU time of the program and its children. */
export async function cpuSecondsOf(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<number> {
  const before = ticksOf(process.pid).children;
  must(await run(program, args, { env }));
  return (ticksOf(process.pid).children - before) / TICKS_PER_SECOND;
}

/** Kith's PSS if this host had the computer to itself: all private memory, and each mapped part of a file once. */
export function memoryMiB(host: LabHost): number {
  const files = new Map<string, number>();
  let privateKiB = 0;
  for (const pid of ownProcesses(host)) {
    privateKiB += kibOf(readProc(pid, 'smaps_rollup'), 'Pss_Anon');
    for (const mapping of readProc(pid, 'smaps').split(/^(?=[0-9a-f]+-)/m)) {
      const [, , offset, device, inode = '0'] = mapping.split(' ', 5);
      if (inode === '0') continue;
      const key = `${device} ${inode} ${offset}`;
      files.set(key, Math.max(files.get(key) ?? 0, kibOf(mapping, 'Rss') - kibOf(mapping, 'Anonymous')));
    }
  }
  return files.values().reduce((sum, kib) => sum + kib, privateKiB) / 1_024;
}

async function totalsOf(host: LabHost): Promise<Spent> {
  must(await run('sync', ['--file-system', host.dir]));
  const { dev } = statSync(host.dir);
  const device = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
  // https://docs.kernel.org/block/stat.html
  const disk = readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/);
  const pids = ownProcesses(host);
  const link = /eth0: *(.*)/.exec(readProc(pids[0] ?? 0, 'net/dev'))?.[1]?.split(/\s+/);
  return {
    seconds: performance.now() / 1_000,
    cpuSeconds:
      pids.map(ticksOf).reduce((sum, { own, children }) => sum + own + children, 0) / TICKS_PER_SECOND,
    writtenBytes: Number(disk[6]) * SECTOR_BYTES,
    flushes: Number(disk[15]),
    sentBytes: Number(link?.[8]),
  };
}

function ownProcesses(host: LabHost): readonly number[] {
  return host.processes.filter((pid) => !GUESTS.test(readProc(pid, 'comm')));
}

/** `children` counts those that have ended. */
function ticksOf(pid: number): { readonly own: number; readonly children: number } {
  const stat = readProc(pid, 'stat');
  const [user = 0, system = 0, childUser = 0, childSystem = 0] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15)
    .map(Number);
  return { own: user + system, children: childUser + childSystem };
}

function kibOf(text: string, field: string): number {
  return Number(new RegExp(`^${field}: +(\\d+)`, 'm').exec(text)?.[1] ?? 0);
}

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // The process has just exited.
    return '';
  }
}
