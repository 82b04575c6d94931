import type { StartDelay } from '../../lib/limits/start-delay.ts';

/** Below this share of the time, a dyno only polls for something else. */
const BUSY_SHARE = 0.2;
/** Even an idle host has some other work, which must not move a limit. */
const DELAY_SHARE = 0.2;

export type ThreadSample = {
  /** `blocked` is the kernel's uninterruptible sleep. */
  readonly state: 'runnable' | 'blocked' | 'asleep';
  /** Time on a CPU or in the queue for one. Always 0 if the kernel does not count it. */
  readonly wantedMs: number;
};

/** The kernel's running totals for one dyno and its host. `at` is in mono ms. */
export type EffortSample = {
  readonly at: number;
  readonly threads: ReadonlyMap<string, ThreadSample>;
  /** CPU time, including that of children that have exited. */
  readonly ranMs: number;
  readonly hostRanMs: number;
  readonly isDiskBusy: boolean;
};

export type Effort = {
  /** The dyno uses or waits for the CPU or the disk. */
  readonly isBusy: boolean;
  readonly delay: Exclude<StartDelay, 'turn'> | null;
  readonly delayedMs: number;
};

/**
 * What a dyno did between two samples. A wait for the CPU is a delay only as far as other programs had the CPU, so
 * threads that wait for each other or for the dyno's own quota earn no time.
 * @param cores the most that the dyno could use on an idle host
 */
export function effortBetween(before: EffortSample | null, after: EffortSample, cores: number): Effort {
  if (before === null)
    return {
      isBusy: after.threads.values().some(({ state }) => state !== 'asleep'),
      delay: null,
      delayedMs: 0,
    };
  const passedMs = after.at - before.at;
  const ranMs = Math.max(0, after.ranMs - before.ranMs);
  let wantedMs = 0;
  let awaitsDisk = false;
  for (const [id, thread] of after.threads) {
    const known = before.threads.get(id);
    const addedMs = Math.max(0, thread.wantedMs - (known?.wantedMs ?? 0));
    // The kernel counts a wait only once it is over. A new thread stands for those that came and went unseen.
    const isUncounted = thread.state === 'runnable' && (known === undefined || addedMs === 0);
    wantedMs += isUncounted ? passedMs : Math.min(passedMs, addedMs);
    // A thread that hangs on a network share is blocked too, but never runs, and leaves the disks idle.
    awaitsDisk ||= thread.state === 'blocked' && (addedMs > 0 || after.isDiskBusy);
  }
  const lostMs = Math.min(wantedMs, cores * passedMs, after.hostRanMs - before.hostRanMs) - ranMs;
  const cpuMs = lostMs > 0 ? (Math.min(passedMs, wantedMs) * lostMs) / (lostMs + ranMs) : 0;
  const diskMs = awaitsDisk ? passedMs - Math.max(ranMs, wantedMs) : 0;
  const delayedMs = Math.round(cpuMs + Math.max(0, diskMs));
  if (delayedMs > DELAY_SHARE * passedMs)
    return { isBusy: true, delay: diskMs > cpuMs ? 'disk' : 'cpu', delayedMs };
  return { isBusy: Math.max(ranMs, wantedMs) >= BUSY_SHARE * passedMs, delay: null, delayedMs: 0 };
}
