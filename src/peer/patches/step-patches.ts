/*
 * Brings this host's dynos onto the cluster's current stack image. The image is not part of a generation, so placement
 * sees only dynos that cycle.
 *
 * 1. The host prepares the image, and cycles one outdated dyno at a time. A dyno that has to stop first waits for its
 *    hour (`when-to-stop.ts`), and a primary for its follower.
 * 2. Each start on an image that the app has not proven is a trial, whatever caused it (`choose-root.ts`). While the old
 *    dyno serves, the new one counts as starting until it has passed (`judge-trial.ts`).
 * 3. After a failure, the slot starts on the former image. If it works there, the app's footing holds the new image back.
 *    Otherwise nothing is blamed.
 * 4. Once all dynos have passed, the footing names the new image. Only the former one's file stays, until the next image.
 * 5. A person may hold the app on the former image. Its dynos then return at once, and before those of other apps move.
 *
 * The way back in step 3 needs no op and no other host.
 */
import { backOffMs, NO_JITTER, type BackOff } from '../../back-off.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import { isClaim } from '../../dynos/placement/cluster-snapshot.ts';
import { knownSlots, stopsFirst } from '../../dynos/placement/wanted.ts';
import { isClockSet } from '../../dynos/schedule/schedule.ts';
import type { DynoFact } from '../../facts.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { choicesOf, isEnforced, moveOf, type StackChoice } from '../../ledger/cluster/stack-image.ts';
import { replicatedFor } from '../../ledger/volumes/roles.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { CRASHES_FINAL } from '../../outcomes/limits.ts';
import type { Now, Step } from '../../step.ts';
import { mayCycle } from '../dynos/cycling-part.ts';
import { whyOutdated } from '../dynos/outdated-part.ts';
import { dynoFacts } from '../facts/dyno-facts.ts';
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import { peerStatusesIn } from '../peer-statuses.ts';
import type { PeerState } from '../state.ts';
import { awaitsFollower, choiceAt, choiceHere, isAvailable, onEachRoot } from './choose-root.ts';
import { bootTimeMs, judgeTrial, statusOf } from './judge-trial.ts';
import { lastedMs, record, replyTo, tell } from './patch-work.ts';
import type { PatchEffect, PatchMemory, PatchReply, PatchWork } from './patch-work.ts';
import { isInJob, isOverdue, isStopHour } from './when-to-stop.ts';

const STEADY_MS_MIN = 1_000;
/** How long one dyno may hold up the others. */
const TURN_MS = 15 * 60_000;
/** The pause after a replacement that has not brought the image. It doubles for a dyno that need not stop. */
const AGAIN: BackOff = { firstMs: 5 * 60_000, maxMs: 20 * 3_600_000 };
const PREPARE_AGAIN_MS = 30_000;
/** A dyno may wait hours for a job to end, and only its last answer before the stop counts. */
const ASK_AGAIN_MS = 30_000;
const JOBS_AGAIN_MS = 2_000;
/** An app that has not run for this long has missed the image. */
const IDLE_MS = 10 * 60_000;

type Outdated = { readonly life: DynoLife; readonly app: App; readonly choice: StackChoice };

export function stepPatches(
  before: PatchMemory,
  replies: readonly PatchReply[],
  { state, steadyMs }: { readonly state: PeerState; readonly steadyMs: number },
  now: Now,
): Step<PatchMemory, PatchEffect> {
  const peers = peerStatusesIn(state);
  const reached = new Set(
    state.dynos
      .values()
      .flatMap(({ slot, trial, state: { tag } }) =>
        tag === 'up' && !trial ? [`${slot.slot} ${slot.root}`] : [],
      ),
  );
  const attempts = new Map(
    [...before.attempts].filter(
      ([slot, { at, image }]) => !reached.has(`${slot} ${image}`) && now.mono - at < 2 * AGAIN.maxMs,
    ),
  );
  const work: PatchWork = {
    state,
    peers,
    now,
    before,
    replies,
    steadyMs: Math.max(steadyMs, STEADY_MS_MIN),
    next: { spans: new Map(), asked: new Map(), attempts, isBusy: false },
    effects: [],
  };
  for (const life of state.dynos.values()) if (life.trial !== undefined) judgeTrial(work, life, life.trial);
  if (mayCycle(work) && whyOutdated(state) === null) {
    const { view } = state.fold;
    for (const app of view.apps.values())
      for (const choice of choicesOf(view, app)) if (!choice.isSettled) settle(work, app, choice);
    cycleNext(work);
  }
  return { state: work.next, effects: work.effects };
}

/** Records that the app has proven the image. An app that misses two images in a row gives up its former one too. */
function settle(work: PatchWork, app: App, choice: StackChoice): void {
  const { state, peers, now } = work;
  const { key, current, wanted, former, hold, footing } = choice;
  const all = dynosOf(work, app);
  const rooted = all
    .filter((dyno) => choiceAt(state, dyno)?.key === key)
    .filter(
      ({ crashes, trial, hasEnded }) => crashes < CRASHES_FINAL.oldDyno || trial !== undefined || hasEnded,
    );
  const isDone = ({ root, phase, trial, hasEnded }: DynoFact): boolean =>
    root === wanted.id && (phase === 'up' || hasEnded === true) && trial === undefined;
  const isComplete = knownSlots(state.fold.view, app).every(
    (slot) => isTestDyno(slot) || all.some((dyno) => dyno.slot === slot.slot),
  );
  const proven =
    hold === undefined
      ? { proven: current, ...(former && { earlier: former.id }) }
      : { proven: wanted, held: hold };
  const move =
    former !== undefined && hold === undefined
      ? (moveOf(choice) ?? { from: former, to: current.id, at: now.wall })
      : undefined;
  // An adopted dyno may wait for its hour without naming an image.
  if (footing.waitsSince !== undefined && former === undefined && all.some(({ root }) => root === undefined))
    return;
  if (isComplete && rooted.length > 0 && rooted.every(isDone)) {
    if (rooted.some(({ peer }) => peer === state.self))
      record(work, app.id, choice, { ...proven, ...(move && { move: { ...move, doneAt: now.wall } }) });
    return;
  }
  const hasMoved = ({ peer, root, phase }: LiveDyno): boolean =>
    peer === state.self && root === current.id && phase === 'up';
  if (move !== undefined && move !== footing.move && rooted.some(hasMoved))
    return record(work, app.id, choice, { ...footing, move });
  if (former === undefined || hold !== undefined || footing.missed === current.id) return;
  if (rooted.some((dyno) => dyno.crashes < CRASHES_FINAL.oldDyno && !isDone(dyno))) return;
  // Its dynos may be on a host that is away.
  if (!isComplete && app.volumes.size > 0 && peers.some(({ verdict }) => verdict !== 'alive')) return;
  if (lastedMs(work, `${app.id} misses ${current.id}`) < IDLE_MS) return;
  record(work, app.id, choice, footing.missed === undefined ? { ...footing, missed: current.id } : proven);
}

function cycleNext(work: PatchWork): void {
  const { state, now } = work;
  const due = outdatedHere(work).filter((each) => isDue(work, each) && hasTurn(work, each));
  for (const outdated of due.sort((a, b) => Number(isAsked(b)) - Number(isAsked(a)))) {
    const { life, app, choice } = outdated;
    const before = dynoFacts(state.dynos).dynos.filter((dyno) => !isAsked(outdated) || dyno.app === app.id);
    if (holdsUp(work, before)) {
      if (isAsked(outdated)) continue;
      return;
    }
    const image = choice.wanted.id;
    // The way back must be ready too.
    const slots = onEachRoot(state, life.slot).filter(
      ({ root = image }) => root === image || isAvailable(state, root),
    );
    const prepared = replyTo(work, { type: 'prepare', id: `${life.dyno} ${image}`, slots }, PREPARE_AGAIN_MS);
    if (prepared === undefined) return;
    if (prepared.isPrepared !== true) continue;
    const status = life.slot.type === 'web' ? statusOf(work, life, ASK_AGAIN_MS) : null;
    if (status === undefined) return;
    if (stopsFirst(life.slot) && !isFree(work, outdated)) continue;
    const last = work.before.attempts.get(life.slot.slot);
    const count = last?.image === image ? last.count + 1 : 1;
    work.next.attempts.set(life.slot.slot, {
      image,
      at: now.mono,
      count,
      bootMs: bootTimeMs(life),
      status,
    });
    return tell(work, life, {
      tag: 'cycle',
      why: choice.hold === undefined ? 'to take the new stack' : 'to return to the former stack',
    });
  }
}

function outdatedHere({ state }: PatchWork): readonly Outdated[] {
  const { view } = state.fold;
  return [...state.dynos.values()].flatMap((life) => {
    const { slot } = life;
    const [app, choice] = [view.apps.get(slot.app), choiceHere(state, slot)];
    if (
      app === undefined ||
      choice === undefined ||
      slot.root === choice.wanted.id ||
      !isEnforced(view, choice)
    )
      return [];
    if (life.state.tag !== 'up' || life.isCycling || life.trial !== undefined || isTestDyno(slot)) return [];
    const wanted = knownSlots(view, app).find((each) => each.slot === slot.slot);
    if (wanted?.generation !== slot.generation || wanted.fallback !== undefined) return [];
    // A seat's index follows its role.
    return {
      life: { ...life, slot: { ...slot, index: wanted.index, ...(wanted.isSeat && { isSeat: true }) } },
      app,
      choice,
    };
  });
}

function isAsked({ choice }: Outdated): boolean {
  return choice.hold?.isAsked === true;
}

function isDue(work: PatchWork, outdated: Outdated): boolean {
  const { life, app, choice } = outdated;
  const { state, now } = work;
  const { view } = state.fold;
  const attempt = work.before.attempts.get(life.slot.slot);
  const last = attempt?.image === choice.wanted.id ? attempt : undefined;
  const hasPaused = last === undefined || now.mono - last.at >= backOffMs(AGAIN, last.count, NO_JITTER);
  if (isAsked(outdated)) return hasPaused && mayLeaveSeat(work, outdated, true);
  // A dyno that keeps crashing would do so on the new image too.
  if (life.crashes > 1 && now.mono - life.launchedAt.mono < AGAIN.firstMs) return false;
  if (!stopsFirst(life.slot)) return hasPaused;
  const { waitsSince = 0 } = choice.footing;
  // The record only moves back, so that two clocks cannot fight over it.
  if (isClockSet(now.wall) && (!isClockSet(waitsSince) || waitsSince > now.wall + AGAIN.maxMs))
    record(work, app.id, choice, { ...choice.footing, waitsSince: now.wall });
  const since = isClockSet(waitsSince) ? waitsSince : now.wall;
  if (last !== undefined && now.mono - last.at < AGAIN.maxMs) return false;
  const isLate = isOverdue(view, since, now.wall);
  if (!isStopHour(view, Math.min(since, choice.setAt), now.wall) && !(isLate && last === undefined))
    return false;
  return mayLeaveSeat(work, outdated, isLate);
}

/**
 * A database's follower goes first. True for any other dyno.
 * @param isLate a primary no longer waits for a follower that is away
 */
function mayLeaveSeat(work: PatchWork, outdated: Outdated, isLate: boolean): boolean {
  const { life, app, choice } = outdated;
  const { state } = work;
  const roles = replicatedFor(app, life.slot.type)?.roles;
  if (roles?.follower == null) return true;
  work.next.isBusy = !isLate || isAsked(outdated) || work.next.isBusy;
  if (roles.primary.peer !== state.self) return life.replica?.state === 'streaming';
  if ((choice.hold === undefined || isAsked(outdated)) && awaitsFollower(state, app, life.slot)) return false;
  const follower = dynosOf(work, app).find(({ peer }) => peer === roles.follower?.peer);
  return follower === undefined ? isLate : roles.isInSync && follower.trial === undefined;
}

/** The hosts of an app go in the order of its slots. */
function hasTurn(work: PatchWork, { life, app }: Outdated): boolean {
  const others = dynosOf(work, app).filter(({ peer }) => peer !== work.state.self);
  const slots = knownSlots(work.state.fold.view, app);
  const comesFirst = (dyno: LiveDyno): boolean =>
    dyno.slot < life.slot.slot &&
    dyno.phase === 'up' &&
    dyno.root !== (choiceAt(work.state, dyno)?.wanted.id ?? dyno.root) &&
    slots.some(
      (slot) => slot.slot === dyno.slot && slot.isSeat !== true && stopsFirst(slot) === stopsFirst(life.slot),
    );
  const first = others
    .filter(comesFirst)
    .map(({ dyno }) => dyno)
    .join();
  const waits =
    holdsUp(work, others) || (first !== '' && lastedMs(work, `${life.dyno} after ${first}`) < TURN_MS);
  if (waits) work.next.isBusy = true;
  return !waits;
}

function holdsUp(work: PatchWork, dynos: readonly DynoFact[]): boolean {
  const changing = dynos.filter(
    ({ cycling, trial, phase, crashes, index }) =>
      !isTestDyno({ index }) &&
      (cycling === true ||
        (crashes <= 1 && (phase !== 'up' || (trial !== undefined && trial !== 'watched')))),
  );
  return changing.map(({ dyno }) => lastedMs(work, `${dyno} changes`)).some((ms) => ms < TURN_MS);
}

/** Only a reply that has just arrived counts. */
function isFree(work: PatchWork, { app }: Outdated): boolean {
  work.next.isBusy = true;
  const reply = replyTo(work, { type: 'jobs', id: 'jobs' }, JOBS_AGAIN_MS);
  if (reply?.jobs === undefined || !work.replies.includes(reply)) return false;
  return !isInJob(work.state.fold.view, work.peers, app, reply.jobs, work.now.wall);
}

/** This host's published facts may lag. */
function dynosOf({ state, peers }: PatchWork, app: App): readonly LiveDyno[] {
  const own = dynoFacts(state.dynos).dynos.flatMap((dyno) =>
    dyno.app === app.id ? { ...dyno, peer: state.self } : [],
  );
  return [...own, ...liveDynos(app, peers).filter(({ peer }) => peer !== state.self)].filter(
    (dyno) => (isClaim(dyno) || dyno.cycling === true) && !isTestDyno(dyno),
  );
}
