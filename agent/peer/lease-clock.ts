/*
 * The agent and all guards time leases by the kernel's CLOCK_BOOTTIME, which also counts while the host is suspended.
 * Times are written as the host's uptime, because older agents and their guards read /proc/uptime. The two can differ:
 *
 * - In LXC, lxcfs serves that file. It reports the age of process 1 in the reader's pid namespace, so each container gets
 *   another answer. It can also hang or end, and `os.uptime` then jumps to the kernel's clock. So it is used only at the start.
 * - A time namespace adds an offset to the kernel's clock, which each process takes off again.
 */
import { uptime } from 'node:os';
import { systemCall } from '../lib/files/system-calls.ts';
import { textOrEmpty } from '../lib/files/text-or-empty.ts';

export type LeaseClock = {
  readonly uptimeMs: () => number;
  /** When the uptime was 0, by the kernel's clock outside any time namespace. */
  readonly originMs: number;
  /** /proc/uptime is not the kernel's file. */
  readonly isEmulated: boolean;
};

const CLOCK_BOOTTIME = 7;
/** A stall between two readings only raises their difference, so the smallest of several counts. */
const SAMPLES = 10;

let known: LeaseClock | undefined;

export function leaseClock(): LeaseClock {
  return (known ??= measureClock());
}

function measureClock(): LeaseClock {
  const [, seconds = 0, ns = 0] =
    /^boottime +(\S+) +(\S+)/m.exec(textOrEmpty('/proc/self/timens_offsets')) ?? [];
  const offsetMs = Number(seconds) * 1_000 + Number(ns) / 1e6;
  const isEmulated = textOrEmpty('/proc/self/mounts').includes(' /proc/uptime ');
  const aheadMs = isEmulated
    ? Math.min(...Array.from({ length: SAMPLES }, () => -shownMs() + kernelMs()))
    : 0;
  return {
    uptimeMs: isEmulated ? (): number => kernelMs() - aheadMs : shownMs,
    originMs: Math.floor(aheadMs - offsetMs),
    isEmulated,
  };
}

function shownMs(): number {
  return uptime() * 1_000;
}

function kernelMs(): number {
  const time = new BigInt64Array(2);
  systemCall('clockGettime', CLOCK_BOOTTIME, time);
  return Number(time[0]) * 1_000 + Number(time[1]) / 1e6;
}
