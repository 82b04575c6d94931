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

/** For so long after a project's first crash, a dyno's crashes on other hosts do not count. */
export const PATIENT_MS = 60_000;
/** A dyno that has been up for this long is over its crashes. */
export const RECOVERED_MS = 60_000;
/** So soon after a release, one crash is worth a warning. Later it takes two. */
export const FIRST_CRASH_MS = 120_000;
/** How long a port may stay closed. That is about the four boot timeouts after which a slug's release fails. */
export const PORT_MS_MAX = 5 * 60_000;
/** How long a failed worker's record waits for the web dynos to show whether they work. */
export const WEB_WAIT_MS_MAX = 5 * 60_000;
/** After a longer gap between two looks, the judging agent has stalled, and its facts are stale. */
export const GAP_MS_MAX = 5_000;

/** Fewer errors fail no release, whether Kith or visitors get them. */
export const ERRORS_MIN = 5;
/** How long errors may last, in multiples of the steady time. A project's database may start after its web service. */
export const ERROR_PATIENCE = { alone: 2, inProject: 6 } as const;
/** Between Kith's own requests to a new release. */
export const ASK_PAUSE_MS = { min: 1_000, max: 60_000 } as const;
/** Covers the last answers of the old dynos, and the delay of routes and log lines. */
export const SWITCH_MS = 2_000;
/** Times since the switch: until pages that are not ready cause a warning, and until good answers may end the watch. */
export const PAGES_MS = { warmUp: 30_000, early: 10 * 60_000 } as const;
/** After so many good answers, errors are a fault of the app and not of its release. */
export const PROOF_VISITS = 100;
/** Of the last so many visits, this many errors begin a warning, and that few end it. */
export const ERROR_RATE = { visits: 50, begins: 10, ends: 2 } as const;
/** Fewer visits before the release say nothing about its usual errors. */
export const USUAL_VISITS_MIN = 10;
/** Visitors can begin and end a warning, and must not fill the ledger. */
export const WARNING_TURNS_MAX = 8;
/** A warning ends after this time. By then the owner has been told, and means it. */
export const WARNING_MS = 24 * 3_600_000;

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
/** A release that failed while something that it needs was away is tried again for this long. */
export const EXCUSED_MS_MAX = 24 * 3_600_000;
/** Between the requests to the test dyno of a release that is held back. */
export const RETRY_PAUSE_MS = 10_000;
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
