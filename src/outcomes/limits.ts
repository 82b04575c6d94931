/* The limits by which Kith judges releases, stack patches, automatic updates and rollouts to sites. */

/** A program that rejects its settings or its data usually exits within this time. `KITH_STEADY_SECONDS` changes it. */
export const STEADY_MS = 10_000;
/** A dyno that has crashed before must stay up this many times as long. */
export const DOUBT_FACTOR = 3;

/** The crashes in a row after which Kith gives up on a dyno. */
export const CRASHES_FINAL = {
  /** Other peers take over after three, so by the fourth every eligible peer has tried. */
  release: 4,
  /** About a minute of restarts. Many programs exit until their project's database has set itself up. */
  inProject: 8,
  /** Each start has lasted beyond the steady time, so it says more, and a fourth would take long. */
  lateWorker: 3,
  /** A host avoids a slot after so many, so a higher count may never be seen. */
  oldDyno: 3,
} as const;

/** How long a dyno may say that it is not ready. */
export const WARM_UP_MS = {
  /** New code may migrate its data first. */
  release: 10 * 60_000,
} as const;

/** How long a new worker must run without a crash until it can no longer send its release back. */
export const WORKER_PROVEN_MS = 5 * 60_000;
/** How long a release is watched once it is live, and tried again once it is held back. Later, nobody expects either. */
export const AFTERMATH_MS = 3_600_000;
/** A release that passes as a test dyno but fails in earnest must not come back for ever. */
export const ROUNDS_MAX = 3;

/** For how long new trouble is told with the stack that the app took before. Stacks move at night, and visitors come by day. */
export const SUSPECTED_MS = 12 * 3_600_000;
