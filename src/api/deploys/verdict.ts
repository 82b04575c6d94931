/*
 * Reads the recorded outcome for everything that waits for a release. A push looks at each change of the ledger
 * (`agent/deploys/release-phase/watch-launch.ts`), and the CLI polls (`cli/lib/deploys/push/wait-for-release.ts`).
 */
import { describeErrors, hasErrors } from '../../ledger/outcomes/has-errors.ts';
import type { DynoResource } from '../dynos/dyno.ts';
import { describeFallback } from './describe-fallback.ts';
import type { ReleaseResource } from './release.ts';

/** Longer than the judging peer's own limits, such as `LONG_START_MS`, so it matters only if no peer can record an outcome. */
export const OUTCOME_MS_MAX = 4 * 3_600_000;
/** How many of the newest releases `verdictOn` needs. */
export const VERDICT_RELEASES = 10;
const STANDBY_MS_MAX = 15_000;
/** A dyno that ignores SIGTERM must not slow every deploy down by its whole grace period. */
const STOPPING_MS_MAX = 5_000;

export type Verdict = {
  /** `done` also covers a release without dynos, and a stored one without an outcome. */
  readonly tag: 'pending' | 'done' | 'failed' | 'replaced';
  /** The awaited release, or a later one with the same code. */
  readonly release: ReleaseResource;
  /** The release with other code that has taken its place. */
  readonly by?: ReleaseResource;
};

const TAGS = {
  pending: 'pending',
  live: 'done',
  idle: 'done',
  failed: 'failed',
  superseded: 'replaced',
} as const;

/**
 * What became of a release's code. It follows config changes, which keep the code.
 * @param releases the app's latest, newest first
 */
export function verdictOn(awaited: ReleaseResource, releases: readonly ReleaseResource[]): Verdict {
  const release = releases.find(({ id }) => id === awaited.id) ?? awaited;
  if (release.status === 'pending' || release.status === 'failed') return { tag: release.status, release };
  const tag = TAGS[release.outcome?.state ?? 'live'];
  const next = releases.find((each) => each.status === 'succeeded' && each.stands_in !== true) ?? release;
  const isWanted = releases.includes(release) && (release.current || release.canary !== undefined);
  if (isWanted || next === release || next.version < release.version) return { tag, release };
  // Kith repeats a failed release by itself when the serving code needs its vars.
  if (next.slug?.id === release.slug?.id)
    return tag === 'failed' && next.outcome?.state === 'failed'
      ? { tag, release }
      : verdictOn(next, releases);
  return { tag: tag === 'pending' ? 'replaced' : tag, release, by: next };
}

/** Whether Kith has stopped the release's dynos or never started them, so that a wait for them would not end. */
export function isKeptBack({ status, fallback }: ReleaseResource): boolean {
  return status === 'failed' || fallback?.state === 'kept';
}

/** Why a wait has ended without a live release, followed by the next steps. */
export function describeVerdict({ tag, release, by }: Verdict): readonly string[] {
  if (tag === 'done') return [];
  const { label, outcome, status, canary } = release;
  const app = release.app.name;
  if (tag === 'pending') return [`${label} is not live yet`, `Follow it: kith ps:wait -a ${app}`];
  if (tag === 'replaced')
    return [`${label} was replaced by ${by?.label ?? 'another release'}`, `See why: kith releases -a ${app}`];
  const story = describeFallback(release);
  if (story.length > 0) return story;
  if (status === 'failed')
    return [
      `${label} failed: ${outcome?.reason ?? 'The release command failed'}`,
      `See why: kith releases:output ${label} -a ${app}`,
      `To try again: kith releases:retry ${label} -a ${app}`,
    ];
  if (hasErrors(outcome)) return describeErrors(app, label, outcome.reason, canary !== undefined);
  return [`${label} failed: ${outcome?.reason}`, `See why: kith logs -a ${app}`];
}

/** The lines about a live release that looks broken. Empty if it has no warning. */
export function describeWarning({ warning, label, app }: ReleaseResource): readonly string[] {
  if (warning === undefined) return [];
  return [
    `${label} is live, but may be broken: ${warning.reason}`,
    `See why: kith logs -a ${app.name}`,
    `To go back: kith rollback ${warning.previous} -a ${app.name}`,
  ];
}

/** The end of one dyno's output. */
export type LastLinesResource = {
  readonly dyno: string | null;
  readonly lines: readonly string[];
  /** Present if Kith has seen why the dyno did not serve: the cause and its cure, for people. */
  readonly hint?: string;
};

export function describeLastLines(label: string, { dyno, lines }: LastLinesResource): readonly string[] {
  return dyno === null || lines.length === 0
    ? []
    : [`The last lines of ${dyno} (${label}):`, ...lines.map((line) => `    ${line}`)];
}

/** The last line of a report. A release that is held back does not run again for a changed setting alone. */
export function describeHint(
  release: ReleaseResource | undefined,
  hint: string | undefined,
): readonly string[] {
  if (hint === undefined) return [];
  if (release?.fallback?.state !== 'kept') return [hint];
  const app = release.app.name;
  return [hint.endsWith(` -a ${app}`) ? `${hint} && kith releases:retry ${release.label} -a ${app}` : hint];
}

/** Whether to wait for the old dyno that stood by, so that a script's next command does not find it. */
export function awaitsStandby(
  { current, version, outcome }: ReleaseResource,
  dynos: readonly DynoResource[],
  liveForMs: number,
): boolean {
  if (!current || outcome?.state !== 'live') return false;
  return dynos
    .filter((dyno) => dyno.type === 'web' && !dyno.one_off && !dyno.canary && !dyno.unreachable)
    .some(
      ({ release, state }) =>
        release.version < version && liveForMs < (state === 'stopping' ? STOPPING_MS_MAX : STANDBY_MS_MAX),
    );
}
