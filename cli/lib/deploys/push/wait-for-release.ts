/* The CLI's wait for the recorded outcome of a release. Only restarts need a look at the dynos instead. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import {
  awaitsStandby,
  describeHint,
  describeLastLines,
  describeVerdict,
  describeWarning,
  isKeptBack,
  OUTCOME_MS_MAX,
  VERDICT_RELEASES,
  verdictOn,
  type Verdict,
} from '../../../../src/api/deploys/verdict.ts';
import { describeMigration } from '../../../../src/api/deploys/launch.ts';
import type { WarningTopic } from '../../../../src/api/install-messages.ts';
import { hasErrors } from '../../../../src/ledger/outcomes/has-errors.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';
import { fallbackStory } from '../../../../src/api/deploys/describe-fallback.ts';

/** For a wait that can only warn. It is enough for a verdict on crashes or on status 500. */
const BRIEF_MS = 90_000;
const QUIET_MS = 3_000;

type Wait = {
  /** Fails unless the release is live or idle, even if it replaces no live release. */
  readonly isStrict?: boolean | undefined;
  /** The caller has seen the dynos stay up, so a recorded failure to start is out of date. */
  readonly hasStayedUp?: boolean;
  readonly withinMs?: number;
};

/**
 * Waits for a release's outcome, and returns the release as it is then.
 * @throws CliError if the release does not take over from the last live one. Other failures only warn
 */
export async function waitForRelease(
  context: Context,
  awaited: ReleaseResource,
  { isStrict = false, hasStayedUp = false, withinMs = OUTCOME_MS_MAX }: Wait = {},
): Promise<ReleaseResource> {
  const { screen, world } = context;
  const mustBeLive = ({ release }: Verdict): boolean =>
    isStrict || release.undeployed === true || (hasStayedUp && isKeptBack(release));
  const began = performance.now();
  const isOpen = (verdict: Verdict): boolean => {
    const { tag, release } = verdict;
    const isOutdated = tag === 'failed' && hasStayedUp && !isKeptBack(release) && !hasErrors(release.outcome);
    const limitMs = tag === 'pending' && mustBeLive(verdict) ? withinMs : Math.min(withinMs, BRIEF_MS);
    return (tag === 'pending' || isOutdated) && performance.now() - began < limitMs;
  };
  let verdict = verdictOn(awaited, []);
  if (verdict.tag === 'replaced') verdict = await lookAtRelease(context, awaited);
  for (let isExplained = false; isOpen(verdict); verdict = await lookAtRelease(context, verdict.release)) {
    if (!isExplained && performance.now() - began >= QUIET_MS) {
      screen.note(
        `Waiting for ${verdict.release.label} of ${screen.app(awaited.app.name)} to become live...`,
      );
      isExplained = true;
    }
    await sleep(world.pollMs);
  }
  if (verdict.tag === 'done') await waitForStandby(context, verdict.release);
  else if (mustBeLive(verdict)) throw await explainVerdict(context, verdict);
  else await warnOfVerdict(context, verdict);
  if (verdict.release.warning !== undefined) screen.warn(describeWarning(verdict.release).join('\n'));
  return verdict.release;
}

/** For a command that waits only if the release has yet to take over from a live one. */
export async function waitIfStrict(context: Context, release: ReleaseResource): Promise<ReleaseResource> {
  const isKnown = release.outcome?.state !== 'pending';
  return release.undeployed === true || isKnown ? await waitForRelease(context, release) : release;
}

/** Call this once the dynos have stayed up. The release may still fail for its answers, or be held back. */
export async function confirmRelease(
  context: Context,
  release: ReleaseResource,
  wait: Wait = {},
): Promise<void> {
  const { fallback, awaits_answer: awaitsAnswer, outcome } = release;
  if (wait.isStrict || fallback || awaitsAnswer || outcome?.state === 'live' || hasErrors(outcome))
    await waitForRelease(context, release, { ...wait, hasStayedUp: true });
}

/** For a wait that watches dynos. Returns the release that they should run now, or throws if its code will not run. */
export async function mustStillRun(
  context: Context,
  awaited: ReleaseResource,
  isStrict = false,
): Promise<ReleaseResource> {
  const verdict = await lookAtRelease(context, awaited);
  const { tag, release, by } = verdict;
  // After other failures, the dynos may have recovered.
  const isFinal =
    isStrict || isKeptBack(release) || (release.undeployed === true && hasErrors(release.outcome));
  if (tag === 'failed' && isFinal) throw await explainVerdict(context, verdict);
  if (by !== undefined) throw await explainVerdict(context, { ...verdict, tag: 'replaced' });
  return release;
}

async function lookAtRelease({ api }: Context, awaited: ReleaseResource): Promise<Verdict> {
  return verdictOn(awaited, await newestReleases(api, `/apps/${awaited.app.name}`, VERDICT_RELEASES));
}

/**
 * Call this when a dyno keeps crashing. If its release has a fallback, the recorded outcome decides.
 * @throws CliError that says which release serves
 */
export async function recovers(context: Context, release: ReleaseResource | undefined): Promise<boolean> {
  if (release?.fallback === undefined) return false;
  await waitForRelease(context, release, { isStrict: true, withinMs: BRIEF_MS });
  return true;
}

/** Prints the failed dyno's last lines, and returns the error with the next steps. */
export async function explainVerdict({ api, screen }: Context, verdict: Verdict): Promise<CliError> {
  const { app, id, label, status } = verdict.release;
  let cure: readonly string[] = [];
  if (verdict.tag === 'failed' && status !== 'failed') {
    // The release's failure matters more than that of this request.
    const last = await api.get(`/kith/apps/${app.name}/releases/${id}/last-lines`).catch(() => null);
    const lines = last === null ? [] : describeLastLines(label, last);
    if (!screen.hasWayBack) cure = describeHint(verdict.release, last?.hint);
    // The empty line ends a line of progress.
    if (lines.length > 0) for (const line of ['', ...lines]) screen.note(line);
  }
  const [message = '', ...steps] = describeVerdict(verdict);
  // An update names its own way back.
  const hints = screen.hasWayBack
    ? [...(fallbackStory(verdict.release)?.state ?? []), `See why: kith logs -a ${app.name}`]
    : steps;
  const stayed = verdict.tag === 'failed' ? describeMigration(verdict.release) : [];
  return new CliError(message, { hint: [...hints, ...stayed, ...cure].join('\n') });
}

export async function warnOfVerdict(context: Context, verdict: Verdict): Promise<void> {
  const { outcome, fallback } = verdict.release;
  const servesErrors = verdict.tag === 'failed' && fallback === undefined && hasErrors(outcome);
  warnOf(context, await explainVerdict(context, verdict), servesErrors ? 'errors' : undefined);
}

export function warnOf({ screen }: Context, { message, hint }: CliError, topic?: WarningTopic): void {
  screen.warn(hint === undefined ? message : `${message}\n${hint}`, topic);
}

/** The last line of a command that has made a release. */
export function noteRelease({ screen }: Context, { label, app, outcome }: ReleaseResource): void {
  const released = `Released ${label} of ${screen.app(app.name)}`;
  if (outcome?.state === 'live') screen.note(`${released}. It is live`);
  else if (outcome?.state === 'pending')
    screen.note(`${released}. To wait until it is live: kith ps:wait --strict -a ${app.name}`);
  else if (outcome?.state !== 'failed') screen.note(released);
}

async function waitForStandby({ api, world }: Context, release: ReleaseResource): Promise<void> {
  if (release.outcome?.state !== 'live') return;
  const began = performance.now();
  while (awaitsStandby(release, await api.get(`/apps/${release.app.name}/dynos`), performance.now() - began))
    await sleep(world.pollMs / 2);
}
