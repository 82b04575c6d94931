import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { textOrEmpty } from '../../agent/lib/files/text-or-empty.ts';
import { hostProcesses } from '../lib/host-processes.ts';

/** The resources that one process has used so far. */
export type Usage = {
  /** Proportional set size: each shared page is divided among the processes that use it. */
  readonly pssKiB: number;
  /** CPU time of all threads. */
  readonly cpuMs: number;
};

/** Returns `agent`, `router` or `keeper` for Kith's processes, and the program name for any other. */
export function roleOf(pid: number): string {
  // A short-lived process may have ended since it was listed.
  const args = textOrEmpty(`/proc/${pid}/cmdline`).split('\0');
  const script = args.find((arg) => /\/main\.[jt]s$/.test(arg)) ?? '';
  if (script === '') return basename(args[0] ?? '');
  return script.split('/').at(-2) ?? '';
}

/** The pids of a peer's router processes. */
export function routersOf(dir: string): readonly number[] {
  return hostProcesses(dir).filter((pid) => roleOf(pid) === 'router');
}

export function usageOf(pid: number): Usage {
  return { pssKiB: pssOf(pid), cpuMs: cpuOf(pid) };
}

function pssOf(pid: number): number {
  const match = /^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'));
  return Number(match?.[1] ?? 0);
}

/** Uses `schedstat`, which counts nanoseconds. `stat` only counts 10 ms ticks. */
export function cpuOf(pid: number): number {
  const tasks = readdirSync(`/proc/${pid}/task`);
  const ns = tasks.map((task) =>
    Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8').split(' ')[0]),
  );
  return ns.reduce((sum, each) => sum + each, 0) / 1e6;
}

/** TCP payload. The segment count is used to estimate header overhead. */
type SocketCounts = {
  readonly sentBytes: number;
  readonly sentSegments: number;
  readonly receivedBytes: number;
};

/** The kernel's counters for all open TCP connections, summed by pid. Requires `ss` from iproute2. */
export function tcpCounts(): ReadonlyMap<number, SocketCounts> {
  const output = execFileSync('ss', ['-tinpOH'], { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  const counts = new Map<number, SocketCounts>();
  for (const line of output.split('\n')) {
    const field = (name: string): number => Number(new RegExp(`\\b${name}:(\\d+)`).exec(line)?.[1] ?? 0);
    const pid = Number(/pid=(\d+)/.exec(line)?.[1] ?? 0);
    const before = counts.get(pid);
    counts.set(pid, {
      sentBytes: (before?.sentBytes ?? 0) + field('bytes_sent'),
      sentSegments: (before?.sentSegments ?? 0) + field('segs_out'),
      receivedBytes: (before?.receivedBytes ?? 0) + field('bytes_received'),
    });
  }
  return counts;
}
