/*
 * Judges whether a release answers as well as those before it. There are two kinds of evidence:
 *
 * 1. With `check-releases`, Kith asks a web dyno for `/` until it gets one status below 500. Errors keep the release
 *    pending, and fail it once they have lasted, if the old code answers better (`old-answers.ts`).
 * 2. The router's log shows what visitors get (`visits.ts`). That never delays a release.
 */
import { usesData } from '../../api/updates/point-data.ts';
import { LONG_START_MS } from '../../dynos/life/timeouts.ts';
import type { DynoId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { hasAnswered, isChecked, mustAnswer, servesWeb } from '../../ledger/outcomes/must-answer.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import type { Failure, Warning } from '../../ledger/outcomes/outcome-types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import { pageOf, publicPage } from '../../monitoring/metrics/visits/page-of.ts';
import type { Step } from '../../step.ts';
import {
  brokenPages,
  brokenStatus,
  canBreak,
  haveRecovered,
  NO_VISITS,
  withVisits,
  type RouterLine,
  type Visits,
} from './visits.ts';
import { describeAnswer, isGoodAnswer } from '../../lib/reports/answer-status.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import { withoutStandbys } from '../serving-dynos.ts';
import { aftermathOf, standingOf } from '../../ledger/outcomes/standing.ts';
import { CLOSED, hasFailedForErrors, LOST, mayBeClosed, mayHideOrder, NOT_READY } from '../answers.ts';
import { WARM_UP_MS, ERRORS_MIN, ERROR_PATIENCE, ASK_PAUSE_MS, SWITCH_MS, PAGES_MS } from '../limits.ts';
import {
  isExcusedByOld,
  lastOldStatus,
  NO_OLD_ANSWERS,
  oldDynoOf,
  withLoggedAnswer,
  withOldAnswer,
  type OldAnswers,
} from './old-answers.ts';
import { fallbackOf } from '../../ledger/outcomes/fallback.ts';

const PATH_CHARS_MAX = 100;

export type AnswerSight = {
  readonly view: View;
  readonly app: App;
  readonly release: Release;
  readonly peers: readonly PeerStatus[];
  readonly steadyMs: number;
};

/** The shell must reply to each question, also if it fails. */
export type Question =
  | { readonly type: 'ask' | 'askOld'; readonly peer: PeerId; readonly dyno: DynoId }
  | { readonly type: 'read' };
export type Reply =
  /** Null proves nothing: the dyno has ended, or its host could not ask it. */
  | { readonly type: 'ask' | 'askOld'; readonly status: number | null }
  | { readonly type: 'read'; readonly lines: readonly RouterLine[] };

/** `open` keeps the outcome as it is. */
export type Verdict =
  | { readonly tag: 'sound' | 'open' }
  | { readonly tag: 'failing'; readonly failure: Failure };

type Turns = {
  readonly count: number;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly isOut: boolean;
};
type Errors = {
  readonly status: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** The latest errors in a row that a slow start does not explain. */
  readonly plain: { readonly count: number; readonly firstAt: number } | null;
};

export type Answers = {
  /** Null until it is looked up, which may read from disk. */
  readonly mustAnswer: boolean | null;
  readonly hasAnswered: boolean;
  /** The latest answer to Kith's request. */
  readonly status: number | null;
  readonly errors: Errors | null;
  readonly old: OldAnswers;
  readonly asks: Turns | null;
  readonly reads: Turns | null;
  /** Since when only this release serves. */
  readonly switchedAt: number | null;
  readonly visits: Visits;
};

export const NO_ANSWERS: Answers = {
  mustAnswer: null,
  hasAnswered: false,
  status: null,
  errors: null,
  old: NO_OLD_ANSWERS,
  asks: null,
  reads: null,
  switchedAt: null,
  visits: NO_VISITS,
};

/** Takes in the replies since the last step, and returns the questions that are due. */
export function stepAnswers(
  before: Answers,
  replies: readonly Reply[],
  sight: AnswerSight,
  now: number,
): Step<Answers, Question> {
  const { view, app, release, peers } = sight;
  const heard = replies.reduce((known, reply) => withReply(known, reply, sight, now), before);
  if (isPaused(sight) || !servesWeb(sight.app, sight.release))
    return { state: { ...heard, errors: null }, effects: [] };
  const up = liveDynos(app, peers).filter(({ type, phase }) => type === 'web' && phase === 'up');
  const own = up.filter((dyno) => dyno.release === release.id);
  const routed = withoutStandbys(view, app, up);
  const hasSwitched = routed.length > 0 && routed.every((dyno) => own.includes(dyno));
  const state = {
    ...heard,
    mustAnswer: (heard.mustAnswer ?? mustAnswer(app, release)) || heard.old.statuses.some(isGoodAnswer),
    hasAnswered: heard.hasAnswered || hasAnswered(release),
    errors: heard.errors !== null && now - heard.errors.lastAt < 2 * ASK_PAUSE_MS.max ? heard.errors : null,
    switchedAt: heard.switchedAt ?? (hasSwitched ? now : null),
  };
  const effects: Question[] = [];
  const asked = own[(state.asks?.count ?? 0) % own.length];
  const isAsked = asked !== undefined && wantsAsk(state, sight) && isAskDue(state, sight, now);
  if (isAsked) {
    effects.push({ type: 'ask', peer: asked.peer, dyno: asked.dyno });
    state.asks = nextTurn(state.asks, now);
  }
  // A dyno that stops first can be asked only now.
  const isOldDue = !state.old.isAsked || (isAsked && state.errors !== null && !state.old.isOut);
  const old = isOldDue && isChecked(view, app) ? oldDynoOf(app, release, peers) : undefined;
  if (old !== undefined) {
    effects.push({ type: 'askOld', peer: old.peer, dyno: old.dyno });
    state.old = { ...state.old, isAsked: true, isOut: true };
  }
  if (
    state.reads === null ||
    (hasSwitched && wantsVisits(state, sight) && isDue(state.reads, state.switchedAt, now))
  ) {
    effects.push({ type: 'read' });
    state.reads = nextTurn(state.reads, now);
  }
  return { state, effects };
}

export function judgeAnswers(answers: Answers, sight: AnswerSight, now: number): Verdict {
  const { app, release, steadyMs } = sight;
  const { asks, errors, visits } = answers;
  if (!servesWeb(sight.app, sight.release)) return { tag: 'sound' };
  const cause = outcomeOf(app, release)?.cause;
  if (cause === 'errors' && !wantsAnswer(answers, sight)) return { tag: 'sound' };
  // Only a release that is tried again can fail for its errors a second time.
  if (cause === 'errors' && (errors === null || standingOf(release) === 'proven')) return { tag: 'open' };
  if (cause === 'visitor_errors') return { tag: haveRecovered(visits) ? 'sound' : 'open' };
  if (isPaused(sight)) return { tag: 'sound' };
  // Without a duty to answer, the short wait only saves a second op.
  if (
    asks?.count === 1 &&
    asks.isOut &&
    (answers.mustAnswer === true || now - asks.firstAt < ASK_PAUSE_MS.min)
  )
    return { tag: 'open' };
  const isOwed = answers.mustAnswer === true && wantsAnswer(answers, sight);
  if (errors !== null && isOwed && !isExcused(errors.status, answers, sight)) {
    const patienceMs = steadyMs * (app.group === null ? ERROR_PATIENCE.alone : ERROR_PATIENCE.inProject);
    const reason = `${describeAnswer(errors.status)}, although it worked before`;
    return hasLasted(app, errors, patienceMs)
      ? { tag: 'failing', failure: { cause: 'errors', reason } }
      : { tag: 'open' };
  }
  const status = brokenStatus(visits);
  if (status === null) return { tag: 'sound' };
  const reason = `Visitors get ${status} from pages that worked before`;
  return { tag: 'failing', failure: { cause: 'visitor_errors', reason } };
}

function isExcused(status: number, { old }: Answers, { app, release, peers }: AnswerSight): boolean {
  return (status === CLOSED && mayBeClosed(app, release)) || isExcusedByOld(status, old, app, release, peers);
}

/** What to tell about `/`. Null if all is well, and undefined while that is not known. */
export function frontPageWarning(answers: Answers, sight: AnswerSight): Warning | null | undefined {
  const { app, release } = sight;
  const { status } = answers;
  if (status === null) return undefined;
  const warn = (more: string): Warning => ({
    cause: 'front_page',
    reason: describeAnswer(status) + more,
    status,
  });
  if (LOST.includes(status)) return hadFrontPage(answers, sight) ? warn(', although it worked before') : null;
  if (isGoodAnswer(status) || answers.mustAnswer !== true) return null;
  if (!isExcused(status, answers, sight)) return undefined;
  const isOrdered = status === CLOSED && mayBeClosed(app, release);
  return warn(isOrdered ? ' since a change of config' : ', as it did just before this release');
}

/** Whether `/` had a page before this release, or had lost it only just. */
function hadFrontPage({ old }: Answers, { app, release }: AnswerSight): boolean {
  const wasTold = [release, fallbackOf(app, release) ?? release].some(
    (each) => aftermathOf(each)?.warning?.cause === 'front_page',
  );
  const status = lastOldStatus(old, app, release);
  return wasTold || (status !== undefined && isGoodAnswer(status) && !LOST.includes(status));
}

/** What to tell about other pages, like `frontPageWarning`. */
export function pagesWarning({ visits }: Answers, hasTold: boolean): Warning | null | undefined {
  const broken = brokenPages(visits);
  if (broken === null && visits.rate === 'bad') {
    const status = visits.statuses.findLast((each) => each >= 500);
    return { cause: 'pages', reason: `Many visitors get ${status}, which they did not before` };
  }
  // A watch that began after the warning does not know its pages.
  if (broken === null) return hasTold ? null : undefined;
  const [path, { status }] = [plainLine(publicPage(pageOf('GET', broken.path)), PATH_CHARS_MAX), broken];
  const others = visits.failures.values().some((each) => each.path !== broken.path) ? ' and other pages' : '';
  return { cause: 'pages', reason: `Visitors get ${status} from ${path}${others}, which worked before` };
}

/** Whether more evidence could matter. */
export function isUnproven(answers: Answers, sight: AnswerSight): boolean {
  return servesWeb(sight.app, sight.release) && (wantsAsk(answers, sight) || wantsVisits(answers, sight));
}

/** Whether only a visit can bring new evidence. */
export function awaitsVisitors(answers: Answers, sight: AnswerSight): boolean {
  return answers.reads?.isOut === false && answers.visits.hasSwitched && !wantsAsk(answers, sight);
}

/** The data may be halfway through a migration. But maintenance must not let code in that is known to fail. */
function isPaused({ app, release }: AnswerSight): boolean {
  return app.maintenance && !hasFailedForErrors(app, release);
}

function wantsAnswer(answers: Answers, { view, app }: AnswerSight): boolean {
  return !answers.hasAnswered && isChecked(view, app);
}

/** A warning about `/` ends with a better answer. */
function wantsAsk(answers: Answers, sight: AnswerSight): boolean {
  const isTold = aftermathOf(sight.release)?.warning?.cause === 'front_page';
  return wantsAnswer(answers, sight) || (isTold && isChecked(sight.view, sight.app));
}

function wantsVisits({ visits, reads, switchedAt }: Answers, { app, release }: AnswerSight): boolean {
  const cause = outcomeOf(app, release)?.cause;
  const isEarly = (reads?.lastAt ?? 0) - (switchedAt ?? 0) < PAGES_MS.early;
  return (
    release.id === app.current &&
    cause !== 'errors' &&
    (cause === 'visitor_errors' || canBreak(visits, isEarly))
  );
}

/** An app that may never answer well is asked again after 30 seconds, then 2, 8 and 32 minutes. */
function isAskDue(
  { asks, errors, ...answers }: Answers,
  { app, release }: AnswerSight,
  now: number,
): boolean {
  if (asks === null) return true;
  if (answers.mustAnswer === true || outcomeOf(app, release)?.cause === 'errors')
    return isDue(asks, errors?.plain?.firstAt ?? null, now);
  return !asks.isOut && now - asks.lastAt >= 7_500 * 4 ** asks.count;
}

/** The pauses grow with the time since `from`, or else since the first turn. */
function isDue({ firstAt, lastAt, isOut }: Turns, from: number | null, now: number): boolean {
  const pauseMs = Math.min(Math.max(ASK_PAUSE_MS.min, (lastAt - (from ?? firstAt)) / 5), ASK_PAUSE_MS.max);
  return !isOut && now - lastAt >= pauseMs;
}

function nextTurn(before: Turns | null, now: number): Turns {
  return { count: (before?.count ?? 0) + 1, firstAt: before?.firstAt ?? now, lastAt: now, isOut: true };
}

function hasLasted(app: App, { firstAt, lastAt, plain }: Errors, patienceMs: number): boolean {
  // A site goes back without the data, so it must not interrupt a migration.
  const notReadyMs = app.ordered !== undefined && usesData(app) ? LONG_START_MS : WARM_UP_MS.release;
  if (lastAt - firstAt >= Math.max(notReadyMs, patienceMs)) return true;
  return plain !== null && plain.count >= ERRORS_MIN && lastAt - plain.firstAt >= patienceMs;
}

function withReply(before: Answers, reply: Reply, sight: AnswerSight, now: number): Answers {
  const { app, release } = sight;
  const { asks, reads, errors, switchedAt } = before;
  if (reply.type === 'read') {
    const servedMs = (reads?.lastAt ?? now) - (switchedAt ?? Infinity);
    const isWarm = servedMs >= WARM_UP_MS.release || outcomeOf(app, release)?.state === 'failed';
    const visits = withVisits(before.visits, reply.lines, servedMs >= SWITCH_MS, {
      ofFailure: isWarm && !mayBeClosed(app, release) ? [] : NOT_READY,
      ofWarning: servedMs < PAGES_MS.warmUp ? NOT_READY : [],
    });
    const old = reads?.count === 1 ? withLoggedAnswer(before.old, reply.lines, app, release) : before.old;
    return { ...before, visits, old, reads: reads && { ...reads, isOut: false } };
  }
  if (reply.type === 'askOld') return { ...before, old: withOldAnswer(before.old, reply.status) };
  const { status } = reply;
  const state = { ...before, status: status ?? before.status, asks: asks && { ...asks, isOut: false } };
  if (status === null) return state;
  if (isGoodAnswer(status)) return { ...state, hasAnswered: true, errors: null };
  const mayWarmUp = NOT_READY.includes(status) && !(status === CLOSED && mayHideOrder(app, release));
  const plain =
    mayWarmUp || isProjectStarting(sight)
      ? null
      : { count: (errors?.plain?.count ?? 0) + 1, firstAt: errors?.plain?.firstAt ?? now };
  return { ...state, errors: { status, firstAt: errors?.firstAt ?? now, lastAt: now, plain } };
}

function isProjectStarting({ view, app: { group }, peers }: AnswerSight): boolean {
  return (
    group !== null &&
    peers.some(({ facts }) =>
      facts?.dynos.some(
        ({ app, phase }) =>
          (phase === 'fetching' || phase === 'starting') && view.apps.get(app)?.group?.id === group.id,
      ),
    )
  );
}
