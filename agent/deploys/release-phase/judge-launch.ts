import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { releaseOfDuty } from '../../../src/ledger/outcomes/launch-duties.ts';
import { outcomeOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import type { Question, Reply } from '../../../src/outcomes/judge/step-answers.ts';
import {
  beginWatch,
  keepsWatching,
  mayRest,
  stepLaunch,
  type LaunchWatch,
} from '../../../src/outcomes/judge/step-launch.ts';
import { VISITS_PER_READ } from '../../../src/outcomes/judge/visits.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { VisitorWatch } from './visitor-watch.ts';

/** A push waits during the first minute. A failed release may be watched for weeks, and a live one for an hour. */
const LOOKS = { earlyMs: 100, lateMs: 2_000, liveMs: 15_000, lateAfterMs: 60_000 } as const;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'unplaced' | 'command' | 'when'>;
  readonly config: { readonly steadyMs: number };
  readonly logs: Pick<Logs, 'recent'>;
  readonly askFrontPage: (peer: PeerId, dyno: DynoId) => Promise<number | null>;
  readonly visitors: VisitorWatch;
  readonly closing: AbortSignal;
};

/** The worker of a `launch` duty. It outlasts the duty while a live release has yet to show that it answers and stays up. */
export async function judgeLaunch(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const {
    localPeer,
    config: { steadyMs },
  } = parts;
  // A derived signal, because Node warns about many listeners on one.
  const closing = AbortSignal.any([parts.closing]);
  const replies: Reply[] = [];
  let watch = beginWatch(performance.now());
  const { beganAt } = watch;
  let readsAtRest: number | undefined;
  while (!closing.aborted) {
    const view = localPeer.view();
    const found = releaseOfDuty(view, duty);
    if (found === null) return;
    const sight = { ...found, view, peers: localPeer.peers(), unplaced: localPeer.unplaced(), steadyMs };
    if (signal.aborted && !keepsWatching(watch, sight)) return;
    const { state, effects } = stepLaunch(watch, replies.splice(0), sight, performance.now());
    watch = state;
    for (const effect of effects) {
      if (effect.type === 'release.outcome') await localPeer.command(effect, BY_KITH);
      else void replyTo(parts, found.app.id, effect).then((reply) => replies.push(reply));
    }
    const isLive = signal.aborted || outcomeOf(found.app, found.release)?.state === 'live';
    const waitMs = pauseMs({ ...watch, beganAt }, isLive);
    // The log is read between two rests, so that the visit which ended the first one counts.
    const reads = watch.answers.reads?.count;
    const isQuiet = waitMs === LOOKS.liveMs && effects.length === 0 && reads !== readsAtRest;
    if (isQuiet && mayRest(watch, sight)) {
      readsAtRest = reads;
      await restWhileLive(parts, duty, (over) => parts.visitors.untilNews(found.app, over));
    } else if (isLive) await restWhileLive(parts, duty, (over) => pause(waitMs, over));
    else await pause(waitMs, closing);
  }
}

/** A release that fails has a duty again, whose worker cannot start until this one has returned. */
async function restWhileLive(
  { localPeer, closing }: Parts,
  duty: Duty,
  rest: (over: AbortSignal) => Promise<void>,
): Promise<void> {
  const over = new AbortController();
  const signal = AbortSignal.any([closing, over.signal]);
  let seen: unknown;
  const hasEnded = (): boolean => {
    const view = localPeer.view();
    if (view === seen) return false;
    seen = view;
    const found = releaseOfDuty(view, duty);
    return found === null || outcomeOf(found.app, found.release)?.state !== 'live';
  };
  await Promise.race([rest(signal), localPeer.when(hasEnded, { withinMs: Infinity, signal })]).finally(() =>
    over.abort(),
  );
}

function pauseMs({ beganAt, launchingAt, lookedAt, late }: LaunchWatch, isLive: boolean): number {
  if (isLive)
    return lookedAt - (late?.last?.at ?? launchingAt) < LOOKS.lateAfterMs ? LOOKS.lateMs : LOOKS.liveMs;
  return lookedAt - beganAt < LOOKS.lateAfterMs ? LOOKS.earlyMs : LOOKS.lateMs;
}

/** Never rejects. */
async function replyTo({ logs, askFrontPage }: Parts, app: AppId, question: Question): Promise<Reply> {
  if (question.type !== 'read')
    return { type: question.type, status: await askFrontPage(question.peer, question.dyno) };
  const found = await logs
    .recent(app, VISITS_PER_READ, { source: 'heroku', process: 'router' })
    .catch(() => null);
  return { type: 'read', lines: found?.lines ?? [] };
}
