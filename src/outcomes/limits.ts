/*
 * The limits by which Kith judges releases, stack patches, automatic updates and rollouts to sites. All four use the
 * same limit, unless a comment here gives the reason for another.
 */

/** A program that rejects its settings or its data usually exits within this time. `KITH_STEADY_SECONDS` changes it. */
export const STEADY_MS = 10_000;
/** A dyno that has crashed before must stay up this many times as long. */
export const DOUBT_FACTOR = 3;
/** A dyno on a new stack must stay up this many times as long. Nobody waits for it, and nobody would see it fail. */
export const PATCH_FACTOR = {
  /** Until it replaces the old dyno. */
  passed: 2,
  /** From then on, with visitors, until a crash no longer counts against the stack. */
  proven: 6,
} as const;

/**
 * The crashes in a row after which Kith gives up on a dyno. A new stack gets only one, because the next start is on the
 * former stack, and shows whether the stack was the cause.
 */
export const CRASHES_FINAL = {
  /** Other peers take over after three, so by the fourth every eligible peer has tried. */
  release: 4,
  /**
   * About a minute of restarts. Many programs exit until their project's database has set itself up. Automatic updates
   * always get as many, because undoing one may restore data.
   */
  inProject: 8,
  /** Each start has lasted beyond the steady time, so it says more, and a fourth would take long. */
  lateWorker: 3,
  /** For a dyno that was broken before a release or stack. A host avoids a slot after so many, so a higher count may never be seen. */
  oldDyno: 3,
} as const;

/** How long a dyno may say that it is not ready. */
export const WARM_UP_MS = {
  /** New code may migrate its data first. */
  release: 10 * 60_000,
  /** The code is the same, so it migrates nothing, and a dyno with a volume is down meanwhile. */
  patch: 5 * 60_000,
} as const;

/** How long a new worker must run without a crash until it can no longer send its release back. */
export const WORKER_PROVEN_MS = 5 * 60_000;
/** How long a release is watched once it is live, and tried again once it is held back. Later, nobody expects either. */
export const AFTERMATH_MS = 3_600_000;
/** A release that passes as a test dyno but fails in earnest must not come back for ever. */
export const ROUNDS_MAX = 3;

/**
 * How long a site's dynos must run without a crash until the release can no longer go back, and by default how long an
 * office watches its first sites. Crashes of every type count, because nobody at a site would read a warning.
 */
export const SITE_TRIAL_MS = 10 * 60_000;

/** The ages after which an automatic update stays. A release has no such limit, because it goes back without data. */
export const UPDATE_AGE_MS_MAX = {
  /** An app that sleeps or is stopped may not have run yet, but its backups grow stale. */
  undo: 24 * 3_600_000,
  /** The other services of a project may work while an update does not come up. This bounds how much of that is set aside. */
  restore: 15 * 60_000,
} as const;

/** A trial of a stack that fails later than this has probably timed out while its host stood still. */
export const PATCH_BLAMED_MS_MAX = 45 * 60_000;
/** For how long new trouble is told with the stack that the app took before. Stacks move at night, and visitors come by day. */
export const SUSPECTED_MS = 12 * 3_600_000;
