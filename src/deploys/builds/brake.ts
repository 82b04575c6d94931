/*
 * Keeps a build without Docker from stalling its host. Before the kernel kills for memory, it drops the code of all
 * programs from its cache, and makes each of them wait for free pages.
 *
 * No one knows in advance how much a build needs, so it has no limit. It gets the last of the memory, and the swap, only
 * slowly, which lets the kernel free pages in the background. A build that has stopped growing runs at full speed.
 * When nothing is left, Kith kills the process that the kernel would kill, but without the stall.
 */

/** In MiB. `available` leaves out the free `swap`. */
export type Room = Readonly<Record<'available' | 'swap', number>>;

export type Brake = {
  /** Monotonic ms of the last look. */
  readonly at: number;
  /** The build waits while memory and swap together are below this. It sinks with time. */
  readonly markMiB: number;
  readonly isPaused: boolean;
  readonly pausedMs: number;
  /** Since when nothing has been left. */
  readonly fullAt: number | null;
  /** The host was full although the build held next to nothing, so only the kernel may kill. */
  readonly isSpared: boolean;
};

export const BRAKE = {
  slowBelowMiB: 128,
  fullBelowMiB: 16,
  /** About as fast as an SD card writes, since the kernel may first have to save the pages that it frees. */
  mibPerSecond: 16,
  /** Memory that is about to be freed, as by a process that exits, gets this long. */
  fullMs: 1_000,
  /** Far below the time for which a build may be silent. After this much waiting, only a full host pauses it. */
  pausedMsMax: 5 * 60_000,
} as const;

/** What a build may take at once, and half of which it earns in the shortest pause. */
const STEP_MIB = 8;
/** Another program may have taken the memory, so one fall costs the build only a few seconds. */
const DEBT_MIB_MAX = 48;
/** About as fast as a few cores can fill new pages. */
const GREEDY_MIB_PER_MS = 2;
const LOOK_MS = { min: 20, max: 1_000 } as const;

export function newBrake(now: number): Brake {
  return { at: now, markMiB: -Infinity, isPaused: false, pausedMs: 0, fullAt: null, isSpared: false };
}

export function stepBrake(
  before: Brake,
  { available, swap }: Room,
  now: number,
): { readonly brake: Brake; readonly mustKill: boolean } {
  const roomMiB = available + swap;
  const isShort = available < BRAKE.slowBelowMiB;
  const sunkMiB = before.markMiB - (BRAKE.mibPerSecond * (now - before.at)) / 1_000;
  const markMiB = isShort
    ? Math.min(Math.max(sunkMiB, roomMiB - STEP_MIB), roomMiB + DEBT_MIB_MAX)
    : BRAKE.slowBelowMiB + swap;
  const pausedMs = before.pausedMs + (before.isPaused ? now - before.at : 0);
  const isAhead = isShort && roomMiB < markMiB + (before.isPaused ? STEP_MIB / 2 : 0);
  const fullAt = roomMiB < BRAKE.fullBelowMiB && !before.isSpared ? (before.fullAt ?? now) : null;
  const mustKill = fullAt !== null && now - fullAt >= BRAKE.fullMs;
  const isPaused = fullAt !== null || (isAhead && pausedMs < BRAKE.pausedMsMax);
  return {
    brake: { ...before, at: now, markMiB, isPaused, pausedMs, fullAt: mustKill ? now : fullAt },
    mustKill,
  };
}

/** Looks are rare while no build could use up the memory before the next one. */
export function nextLookMs({ available }: Room): number {
  const safeMs = (available - BRAKE.slowBelowMiB) / GREEDY_MIB_PER_MS;
  return Math.min(LOOK_MS.max, Math.max(LOOK_MS.min, safeMs));
}

/** The largest of a build's processes. Undefined if they hold too little for their end to help. */
export function chooseLargest<Process extends { readonly usedMiB: number }>(
  processes: readonly Process[],
): Process | undefined {
  if (processes.reduce((sum, { usedMiB }) => sum + usedMiB, 0) < BRAKE.fullBelowMiB) return undefined;
  return processes.toSorted((a, b) => b.usedMiB - a.usedMiB)[0];
}
