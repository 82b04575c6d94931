/*
 * Tells a hung router process from a slow one, by the kernel's counters. A late answer could not do that.
 *
 * Router processes of every version have a timer that wakes them every 10 s, and cannot work for long without reading.
 * So one that neither runs nor waits for a core is stuck, and one that computes without reading is in an endless loop.
 *
 * Time is counted in looks. A stalled agent or a suspended host therefore adds one look at most.
 */

export const LOOK_MS = 4_000;
export const HUNG_MS = 20_000;

/** Of a process's main thread. A counter is null if the kernel lacks it. */
export type Vitals = {
  /** It runs, or waits for a core. */
  readonly isRunnable: boolean;
  readonly cpuMs: number;
  /** How often it has gone to sleep. */
  readonly waits: number | null;
  readonly reads: number | null;
};

export type Progress = { readonly vitals: Vitals; readonly stuckMs: number; readonly loopingMs: number };
export type Hang = 'stuck' | 'looping';

/** Call every `LOOK_MS`. */
export function stepProgress(last: Progress | undefined, vitals: Vitals): Progress {
  if (last === undefined) return { vitals, stuckMs: 0, loopingMs: 0 };
  const isSame = (key: keyof Vitals): boolean => vitals[key] !== null && vitals[key] === last.vitals[key];
  return {
    vitals,
    stuckMs: !vitals.isRunnable && isSame('waits') ? last.stuckMs + LOOK_MS : 0,
    // An idle worker reads nothing either, and its timers must not add up over the days.
    loopingMs:
      isSame('reads') && (vitals.isRunnable || last.vitals.isRunnable)
        ? last.loopingMs + Math.min(LOOK_MS, vitals.cpuMs - last.vitals.cpuMs)
        : 0,
  };
}

export function hangOf({ stuckMs, loopingMs }: Progress): Hang | null {
  if (stuckMs >= HUNG_MS) return 'stuck';
  return loopingMs >= HUNG_MS ? 'looping' : null;
}
