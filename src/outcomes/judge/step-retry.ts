/*
 * Gives a release that is held back another chance, since its database may have been away or its host slow.
 *
 * A test dyno shows when that is worth it: it fails as the release did, and then stays up. A web dyno that never
 * fails proves nothing, because it has no visitors. A type that stops first cannot have one, and each attempt interrupts
 * it. It is therefore tried again only once something else that was broken has recovered.
 */
import {
  AFTERMATH_MS,
  CRASHES_FINAL,
  DOUBT_FACTOR,
  WORKER_PROVEN_MS,
  EXCUSED_MS_MAX,
  RETRY_PAUSE_MS,
} from '../limits.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isHeldForErrors } from '../../ledger/outcomes/must-answer.ts';
import type { Hold } from '../../ledger/outcomes/outcome-types.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { isKithServer, isOpen } from '../../lib/databases/servers.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { isGoodAnswer } from '../../lib/reports/answer-status.ts';
import { othersOf } from '../../peer/updates/return-guards.ts';
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import type { AnswerSight, Question, Reply } from './step-answers.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';

const servers = valuesWhere((app: App) => !app.destroyed && isKithServer(app));

/** Times are by the judging peer's monotonic clock. */
export type Retry = {
  readonly beganAt: number;
  /** The last look at which something else was broken, or else the first look. */
  readonly troubledAt: number;
  /** The dynos that were up at the last look, and since when all of them have been. */
  readonly up: { readonly dynos: string; readonly since: number };
  /** Infinity while a question is out. */
  readonly askAt: number;
  readonly hasAnswered: boolean;
  /** The test dyno has crashed, or something else has been broken. */
  readonly hasSeenFault: boolean;
};

type RetryStep = { readonly state: Retry; readonly questions: readonly Question[]; readonly hold: Hold };

export function beginRetry(now: number): Retry {
  return {
    beganAt: now,
    troubledAt: now,
    up: { dynos: '', since: now },
    askAt: now,
    hasAnswered: false,
    hasSeenFault: false,
  };
}

/** Takes one look, and returns the hold that should apply now. */
export function stepRetry(
  before: Retry,
  hold: Hold,
  replies: readonly Reply[],
  sight: AnswerSight,
  now: number,
): RetryStep {
  const { view, app, release, peers, steadyMs } = sight;
  const hasTest = knownSlots(view, app).some(isTestDyno);
  const serving = liveDynos(app, peers).filter((dyno) => dyno.release === app.current);
  const isTroubled =
    lacksService(sight) || serving.some(({ phase, crashes }) => phase !== 'up' && crashes > 0);
  const watched = hasTest
    ? testDynos(sight)
    : serving.filter(({ type }) => type === hold.type && !isTroubled);
  const up = watched.filter(({ phase }) => phase === 'up');
  const dynos = up.map(({ dyno }) => dyno).join();
  const statuses = replies.flatMap((reply) => (reply.type === 'ask' ? [reply.status] : []));
  const isSame = dynos === before.up.dynos;
  const state: Retry = {
    ...before,
    troubledAt: isTroubled ? now : before.troubledAt,
    hasSeenFault: before.hasSeenFault || isTroubled || watched.some(({ crashes }) => crashes > 0),
    up: isSame ? before.up : { dynos, since: now },
    askAt: statuses.length > 0 ? now + RETRY_PAUSE_MS : before.askAt,
    hasAnswered:
      isSame && (before.hasAnswered || statuses.some((status) => status !== null && isGoodAnswer(status))),
  };
  const to = (change: Partial<Hold>): RetryStep => ({ state, questions: [], hold: { ...hold, ...change } });
  const again = { round: hold.round + 1, stage: 'trying' } as const;
  if (now - state.troubledAt >= AFTERMATH_MS || now - state.beganAt >= EXCUSED_MS_MAX)
    return to({ stage: 'ended' });
  if (isFallbackBroken(serving, hold) && !lacksService(sight)) return to({ ...again, isTolerated: true });
  if (!hasTest && hold.stage === 'held') return to(isTroubled ? { stage: 'excused' } : {});
  const [first] = up;
  if (first === undefined) return to({});
  if (hasTest && hold.type === 'web' && !state.hasAnswered && isHeldForErrors(view, app, release)) {
    if (now < state.askAt || app.maintenance) return to({});
    return {
      state: { ...state, askAt: Infinity },
      questions: [{ type: 'ask', peer: first.peer, dyno: first.dyno }],
      hold,
    };
  }
  // The release has crashed before, even if this dyno has not.
  const hasCrashed = outcomeOf(app, release)?.cause === 'crash';
  if (now - state.up.since < steadyMs * (hasCrashed ? DOUBT_FACTOR : 1)) return to({});
  if (!hasCrashed || hold.stage !== 'held' || state.hasSeenFault) return to(again);
  if (hold.type === 'web') return to({ stage: 'ended' });
  return to(now - state.up.since >= WORKER_PROVEN_MS ? again : {});
}

/** Whether the release's web dynos are held back for a type that the fallback cannot run either, or for a broken web. */
function isFallbackBroken(serving: readonly LiveDyno[], hold: Hold): boolean {
  if (hold.type === 'web' || !serving.some(({ type }) => type === 'web')) return false;
  return ['web', hold.type].some((wanted) => {
    const dynos = serving.filter(({ type }) => type === wanted);
    return (
      dynos.length > 0 &&
      dynos.every(({ phase, crashes }) => phase !== 'up' && crashes >= CRASHES_FINAL.oldDyno)
    );
  });
}

/** Whether a database server or another service of the project is down. Which server an add-on uses is sealed. */
export function lacksService({ view, app, peers }: AnswerSight): boolean {
  const needed = [
    ...(app.attachments.size > 0 ? servers(view.apps) : []),
    ...othersOf(view, app).filter((other) => knownSlots(view, other).length > 0),
  ];
  return needed.some((other) => !liveDynos(other, peers).some(isOpen));
}

function testDynos({ release, peers }: AnswerSight): readonly LiveDyno[] {
  return peers.flatMap(({ peer, verdict, facts }) =>
    (verdict === 'alive' ? (facts?.dynos ?? []) : [])
      .filter((dyno) => isTestDyno(dyno) && dyno.release === release.id)
      .map((dyno) => ({ ...dyno, peer })),
  );
}
