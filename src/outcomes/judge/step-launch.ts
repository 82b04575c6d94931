import { listedDynos } from '../../api/dynos/autosleep.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import type { DynoResource } from '../../api/dynos/dyno.ts';
import { checkFailure, crashFailure } from './hopeless-dynos.ts';
import { describeUnplaced } from '../../api/dynos/slot-dyno.ts';
import { stepSteadiness, UNSEEN, type Steadiness } from './steadiness.ts';
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import type { CommandOf } from '../../ledger/command.ts';
import { startLimitMs } from '../../ledger/health-checks/start-limit.ts';
import { isNews } from '../../ledger/outcomes/decide-outcome.ts';
import { outcomeOf, wantedFormation } from '../../ledger/outcomes/outcome-of.ts';
import type { Failure, Launch } from '../../ledger/outcomes/outcome-types.ts';
import { knownSlots, stopsFirst } from '../../dynos/placement/wanted.ts';
import type { Step } from '../../step.ts';
import { nameApp } from '../../lib/text/name-app.ts';
import { shownDynos } from '../../peer/dynos/shown-dynos.ts';
import { DOWN_MS, EXPECTED_MS } from '../../monitoring/problems/alarm-rules.ts';
import { isVariantComing } from './is-variant-coming.ts';
import { LONG_START_MS } from '../../dynos/life/timeouts.ts';
import { awaitingPort, longStarts } from '../../peer/dynos/long-starts.ts';
import type { DynoFact } from '../../facts.ts';
import { hasErrors } from '../../ledger/outcomes/has-errors.ts';
import {
  awaitsVisitors,
  isUnproven,
  judgeAnswers,
  NO_ANSWERS,
  pagesWarning,
  stepAnswers,
  type Answers,
  type AnswerSight,
  type Question,
  type Reply,
} from './step-answers.ts';
import { holdOf, lastLaunch } from '../../ledger/outcomes/standing.ts';
import { fallbackOf, readyFallback } from '../../ledger/outcomes/fallback.ts';
import { asksNewDynos, hasAnswered } from '../../ledger/outcomes/must-answer.ts';
import { planHold } from '../rule.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';
import { beginRetry, lacksService, stepRetry, type Retry } from './step-retry.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { runsAsInDocker } from '../../dynos/life/runs-as-in-docker.ts';
import { isGoodAnswer } from '../../lib/reports/answer-status.ts';
import { AFTERMATH_MS, GAP_MS_MAX, PORT_MS_MAX } from '../limits.ts';
import { aftermathAt, recordAfterLive, type LiveWatch } from './after-live.ts';
import { hasAftermath } from './aftermath.ts';
import { endingTypes, withHabits } from './habits.ts';
import { mayStillCrash, stepLateCrashes, workersOnTrial } from './late-crashes.ts';
import { addDelay } from '../../lib/limits/start-delay.ts';

const REASON_CHARS_MAX = 500;

export type LaunchSight = AnswerSight & { readonly unplaced: ReturnType<LocalPeer['unplaced']> };

/** Times are by the judging peer's monotonic clock. */
export type LaunchWatch = LiveWatch & {
  readonly beganAt: number;
  readonly lookedAt: number;
  /** The last look at which every dyno had a host. */
  readonly placedAt: number;
  /** The last look at which a dyno was in a long start. */
  readonly startingAt: number;
  /** The last look at which `awaitingPort` found no dyno. */
  readonly portsAt: number;
  /** How long busy hosts have delayed the dynos. `beganAt` and `portsAt` move along with it. */
  readonly delayedMs: number;
  readonly steadiness: Steadiness;
  /** The types of which a new dyno has been up. */
  readonly started: ReadonlySet<string>;
  /** The types that have done their work and ended, so they need not stay up. */
  readonly ended: ReadonlySet<string>;
  /** See `Evidence`. */
  readonly isExcused: boolean;
  /** Null unless the release was held back at the last look. */
  readonly retry: Retry | null;
};

export function beginWatch(now: number): LaunchWatch {
  return {
    beganAt: now,
    lookedAt: now,
    placedAt: now,
    startingAt: now,
    portsAt: now,
    delayedMs: 0,
    steadiness: UNSEEN,
    launchingAt: now,
    answers: NO_ANSWERS,
    habits: new Map(),
    started: new Set(),
    ended: new Set(),
    late: null,
    hasSeenPages: false,
    isExcused: false,
    retry: null,
  };
}

type LaunchStep = Step<LaunchWatch, CommandOf<'release.outcome'> | Question>;

/** Takes one look at a release's dynos and answers, and records their outcome once it is known. */
export function stepLaunch(
  before: LaunchWatch,
  replies: readonly Reply[],
  sight: LaunchSight,
  now: number,
): LaunchStep {
  const { app, release } = sight;
  const [last, hold] = [
    lastLaunch((release.launches ?? []).filter(({ isCanary }) => !isCanary)),
    holdOf(release),
  ];
  if (release.id !== app.heldBack || last === undefined || hold === undefined)
    return before.retry === null
      ? stepRunning(before, replies, sight, now)
      : stepRunning(beginWatch(now), [], sight, now);
  const next = stepRetry(before.retry ?? beginRetry(now), hold, replies, sight, now);
  return {
    state: { ...before, lookedAt: now, retry: next.state },
    effects: [...next.questions, ...recordIfNews(sight, { ...last, hold: next.hold })],
  };
}

function stepRunning(
  before: LaunchWatch,
  replies: readonly Reply[],
  sight: LaunchSight,
  now: number,
): LaunchStep {
  const { app, release } = sight;
  const outcome = outcomeOf(app, release);
  const isLive = outcome?.state === 'live';
  const isCanary = release.id !== app.current;
  const isGuarded = !isCanary && readyFallback(app) !== undefined;
  const hasStarted = isLive || (hasErrors(outcome) && !isGuarded);
  const looked = hasStarted ? { watch: before, failure: null } : lookAtDynos(before, sight, now);
  const { steadiness, habits } = looked.watch;
  const { state: answers, effects: questions } = stepAnswers(before.answers, replies, sight, now);
  const effects = [...questions, ...creditFallback(answers, sight)];
  const isExcused = before.isExcused || (isGuarded && lacksService(sight));
  const state = {
    ...looked.watch,
    answers,
    late: isLive && hasAftermath(sight) ? stepLateCrashes(before.late, habits, sight, now) : null,
    hasSeenPages: before.hasSeenPages || pagesWarning(answers, false) !== undefined,
    isExcused,
    lookedAt: now,
    launchingAt: isLive ? before.launchingAt : now,
  };
  const judged = judgeAnswers(answers, sight, now);
  // Dynos that answer with errors stop the replacement of the others, so not all may ever be up.
  const isBlocked =
    judged.tag === 'failing' &&
    judged.failure.cause === 'errors' &&
    !isCanary &&
    asksNewDynos(sight.view, app);
  const verdict = hasStarted || isBlocked || steadiness.tag === 'steady' ? judged : null;
  const failure = verdict?.tag === 'failing' ? verdict.failure : looked.failure;
  if (isLive && failure === null)
    return { state, effects: [...effects, ...recordIfNews(sight, recordAfterLive(state, sight, now))] };
  if (verdict?.tag !== 'sound' && failure === null) return { state, effects };
  const upMs = (dyno: string): number => now - (steadiness.upSince.get(dyno) ?? Infinity);
  const crashed = steadiness.tag === 'failed' ? steadiness.dyno.type : undefined;
  const hold =
    failure === null
      ? undefined
      : planHold(sight, { failure, crashed, isExcused, habits, watchedMs: now - state.beganAt, upMs });
  if (hold === 'wait') return { state, effects };
  const hadErrors =
    !isLive && release.launches?.some((each) => each.isCanary === isCanary && each.isAboutErrors);
  const workers =
    hadErrors === true ? [] : workersOnTrial(habits, sight).filter((type) => !state.ended.has(type));
  const aftermath = failure === null ? aftermathAt(state, workers, sight, now) : undefined;
  const launch: Launch = {
    isCanary,
    failure,
    ...(verdict !== null && answers.hasAnswered && { hasAnswered: true }),
    ...((verdict?.tag === 'failing' || hadErrors === true) && { isAboutErrors: true }),
    ...(hold && { hold }),
    ...(aftermath && { aftermath }),
  };
  return { state, effects: [...effects, ...recordIfNews(sight, launch)] };
}

/** Hosts keep visitors from a new dyno's errors only if the ledger says that the app has answered well. */
function creditFallback(
  { old }: Answers,
  { app, release }: LaunchSight,
): readonly CommandOf<'release.outcome'>[] {
  const fallback = old.statuses.some(isGoodAnswer) ? fallbackOf(app, release) : undefined;
  if (fallback === undefined || hasAnswered(fallback) || outcomeOf(app, fallback)?.state !== 'live')
    return [];
  return recordIfNews({ app, release: fallback }, { isCanary: false, failure: null, hasAnswered: true });
}

function recordIfNews(
  { app, release }: Pick<LaunchSight, 'app' | 'release'>,
  launch: Launch,
): readonly CommandOf<'release.outcome'>[] {
  return isNews(release, launch)
    ? [{ type: 'release.outcome', app: app.id, release: release.id, launch }]
    : [];
}

/** Whether a peer goes on after its duty has ended. An end of this watch in the ledger would cost every release an op. */
export function keepsWatching(watch: LaunchWatch, sight: LaunchSight): boolean {
  return (
    outcomeOf(sight.app, sight.release)?.state === 'live' &&
    watch.lookedAt - watch.launchingAt < AFTERMATH_MS &&
    (isUnproven(watch.answers, sight) || awaitsCrashes(watch, sight))
  );
}

/** Whether only a visit can bring new evidence about a live release. */
export function mayRest(watch: LaunchWatch, sight: LaunchSight): boolean {
  return keepsWatching(watch, sight) && awaitsVisitors(watch.answers, sight) && !awaitsCrashes(watch, sight);
}

function awaitsCrashes({ late, lookedAt }: LaunchWatch, sight: LaunchSight): boolean {
  return hasAftermath(sight) && (late === null || mayStillCrash(late, lookedAt));
}

function lookAtDynos(
  before: LaunchWatch,
  sight: LaunchSight,
  now: number,
): { readonly watch: LaunchWatch; readonly failure: Failure | null } {
  const { view, app, release, peers, steadyMs } = sight;
  const listed = listedDynos(app, peers).filter(({ index }) => index !== null);
  // The facts of a restarting agent, or of one that has lost its runtime, say nothing about the present.
  const silent = new Set(
    peers
      .filter(({ verdict, facts }) => verdict !== 'alive' || facts?.runtimeDown !== undefined)
      .map(({ peer }) => peer),
  );
  const dynos = shownDynos(
    view,
    app,
    peers,
    listed.map((dyno) => ({ ...dyno, isUnreachable: silent.has(dyno.peer) })),
  );
  const habits = withHabits(before.habits, sight);
  const ended = new Set([...before.ended, ...endingTypes(habits, sight)]);
  const formation = wantedFormation(app, release).filter(({ type }) => !ended.has(type));
  const goal = { release: releaseUuid(release.id), formation, steadyMs, isPatient: app.group !== null };
  const started = dynos.filter((dyno) => dyno.release.id === goal.release && dyno.state === 'up');
  const hasStalled = now - before.lookedAt > GAP_MS_MAX;
  const known = hasStalled ? { ...before.steadiness, upSince: UNSEEN.upSince } : before.steadiness;
  const unplaced = whyUnplaced(sight);
  const closed = awaitingPort(view, app, release.id, peers);
  const delayedMs = addDelay(before.delayedMs, dynos, now - before.lookedAt);
  const addedMs = delayedMs - before.delayedMs;
  const state = {
    ...before,
    habits,
    started: new Set([...before.started, ...started.map(({ type }) => type)]),
    ended,
    delayedMs,
    beganAt: before.beganAt + addedMs,
    lookedAt: now,
    placedAt: unplaced === null ? now : before.placedAt,
    startingAt: longStarts(view, app, peers).length > 0 ? now : before.startingAt,
    portsAt: closed === undefined ? now : before.portsAt + addedMs,
    // Dynos may be tied to a host that is still building the release.
    ...(isVariantComing(view, peers, app, release) && { beganAt: now, placedAt: now }),
    // A start that comes after a long wait for a host or a slug gets its full time.
    ...(holdOf(release) !== undefined && (unplaced !== null || !hasBegun(sight)) && { beganAt: now }),
    steadiness: stepSteadiness(
      known,
      dynos.filter(({ type }) => !ended.has(type)),
      goal,
      now,
    ),
  };
  return { watch: state, failure: failureOf(state, sight, unplaced, closed) };
}

function hasBegun({ app, release, peers }: LaunchSight): boolean {
  return liveDynos(app, peers).some(
    (dyno) => dyno.release === release.id && (dyno.phase !== 'fetching' || dyno.crashes > 0),
  );
}

function failureOf(
  watch: LaunchWatch,
  sight: LaunchSight,
  unplaced: string | null,
  closed: DynoFact | undefined,
): Failure | null {
  const { steadiness, beganAt, lookedAt, placedAt, startingAt, portsAt } = watch;
  const { view, app, steadyMs } = sight;
  if (steadiness.tag === 'steady') return null;
  if (steadiness.tag === 'failed')
    return mayAwaitService(watch, steadiness.dyno, sight) ? null : crashFailure(steadiness.dyno);
  if (steadiness.tag === 'starting' && unplaced !== null && lookedAt - placedAt >= DOWN_MS)
    return { cause: 'unplaced', reason: unplaced.slice(0, REASON_CHARS_MAX) };
  const checksMs = startLimitMs(knownSlots(view, app).flatMap(({ checks = [] }) => checks));
  if (closed !== undefined && lookedAt - portsAt >= PORT_MS_MAX + checksMs) {
    const minutes = Math.round((PORT_MS_MAX + checksMs) / 60_000);
    return {
      cause: 'timeout',
      reason: `${closed.type} has not answered on port ${closed.port} after ${minutes} minutes`,
    };
  }
  const startMs = Math.min(Math.max(0, startingAt - beganAt), LONG_START_MS);
  const limitMs = startMs + EXPECTED_MS + steadyMs + checksMs + grantedMs(knownSlots(view, app));
  if (lookedAt - beganAt < limitMs) return null;
  return {
    cause: 'timeout',
    reason: `Not every dyno has stayed up after ${Math.round(limitMs / 60_000)} minutes`,
  };
}

/**
 * A program that exits until its database answers has had its four crashes within seconds. While the old dyno runs on
 * and no new one has come up, waiting harms nobody, so the crashes must also last for the steady time.
 */
function mayAwaitService(
  { steadiness: { crashes }, started }: LaunchWatch,
  dyno: DynoResource,
  { view, app, release, steadyMs }: LaunchSight,
): boolean {
  return (
    (crashes.lastAt ?? Infinity) - (crashes.firstAt ?? 0) < steadyMs &&
    checkFailure(dyno) === null &&
    !started.has(dyno.type) &&
    release.fallback !== undefined &&
    knownSlots(view, app).some((slot) => slot.type === dyno.type && !stopsFirst(slot))
  );
}

/** The time that `boot_timeout` and `stop_timeout` add to a deploy. A start as in Docker has its own allowance. */
function grantedMs(slots: readonly WantedSlot[]): number {
  return slots.reduce((longestMs, slot) => {
    const { bootSeconds = 0, stopSeconds = 0 } = slot.container ?? slot.timeouts ?? {};
    const seconds = (runsAsInDocker(slot) ? 0 : bootSeconds) + (stopsFirst(slot) ? stopSeconds : 0);
    return Math.max(longestMs, seconds * 1_000);
  }, 0);
}

/** Ignores dynos that wait for the copy of a volume or a gradual takeover, and those that hosts avoid after crashes. */
function whyUnplaced({ view, app, release, peers, unplaced }: LaunchSight): string | null {
  const slots = new Set(
    knownSlots(view, app)
      .filter((each) => each.release === release.id && each.volumes.every(({ stopped }) => stopped === null))
      .map(({ slot }) => slot),
  );
  const found = unplaced.find(
    ({ slot, tag }) =>
      slots.has(slot) && tag !== 'braked' && !peers.some(({ facts }) => facts?.shy.includes(slot)),
  );
  return found === undefined ? null : nameApp(describeUnplaced(view, found), app.name);
}
