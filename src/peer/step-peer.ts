/*
 * The peer's state machine. `stepPeer` takes an event (`src/peer/events.ts`) and returns the next state and a list of
 * effects (`src/peer/effects.ts`). Each `-part.ts` file in this folder handles one concern. The shell
 * (`agent/peer/peer-loop.ts`) supplies events, performs effects and sets a timer for `nextWake`.
 *
 * The state machine does no I/O: time, random seeds and ids are inputs. The simulator (`test/sim/sim.ts`) can therefore
 * run hundreds of peers in one process and replay a failure from its seed.
 *
 * A peer's "facts" are the record that it publishes about itself, such as its addresses and dynos. "Mono ms" and "wall
 * ms" are milliseconds on the monotonic clock and the wall clock.
 */

import { assertNever, type Now, type Step } from '../step.ts';
import { noteLinkEnd, saveDatesIfDue } from './addresses-part.ts';
import { decideMerge, mergeWake } from './merge-part.ts';
import { nextDynoWake } from '../dynos/life/life.ts';
import { nextMembershipWake } from '../hosts/membership/membership.ts';
import { busyDynos } from './dynos/busy-dynos.ts';
import { placeIfDue, planWake } from './dynos/plan-part.ts';
import { onCommand, onResult, onTurn, settlePending } from './commands-part.ts';
import { onReleaseAnswer, onReleaseAsk } from './release-start-part.ts';
import { noteStall, resumeIfDue } from './stall-part.ts';
import { endTurns, grantTurns, onTurnAsked, onTurnEnded } from './turns-part.ts';
import { onDyno, restartCrashed, stopAll, stopBound, stopOverruled, tickDynos } from './dynos/dynos-part.ts';
import { cycleOld } from './dynos/cycling-part.ts';
import { loseDynos, lossAt, onRuntime } from './dynos/runtime-part.ts';
import { shareDuties } from './duties-part.ts';
import type { PeerEffect } from './effects.ts';
import type { PeerEvent } from './events.ts';
import { onFactsMessage } from './facts/exchange-part.ts';
import { publishIfDue } from './facts/facts-part.ts';
import { onFloating, tendFloating } from './floating-part.ts';
import { onProbed, onStartDelayed, tendHealth } from './dynos/health-part.ts';
import { expireUnsent, onUnsent } from './unsent-part.ts';
import { answerVector, askForMissing, ingest, syncDigest, syncIfDue } from './ledger-part.ts';
import { onMissed } from './boot-part.ts';
import { detect, followMembers, isMember, isOut, onRouterAnswer } from './membership-part.ts';
import type { GossipMessage, PeerMessage } from './messages.ts';
import { parseGossip, parsePeerMessage, type ParsedMessage } from './parsing/parse-message.ts';
import type { PeerId } from '../ids.ts';
import { moveReleases, releaseWake } from './release-part.ts';
import { isReplaying } from './replay-part.ts';
import { onResources } from './dynos/resources-part.ts';
import { onStanding } from './standing-part.ts';
import type { PeerState } from './state.ts';
import { beginWork, isMadeFrom, type Work } from './work.ts';
import { onLeaseMessage, releaseExited, tendLeases } from './leases/leases-part.ts';
import { onActivity, tendSleep } from './dynos/sleep-part.ts';
import { followRestore } from './restore-part.ts';
import { followBacklog } from './dynos/outdated-part.ts';
import { onOneOffMounts } from './leases/guards-part.ts';
import { nearnessWake, noteLink, tendNearness } from './nearness-part.ts';
import { onPledgeMessage, onStance } from './leases/pledges-part.ts';
import {
  askUnlinked,
  isBelowFloor,
  mayHear,
  onLinkDown,
  onLinkUp,
  withoutUnlinkedSends,
} from './floor-part.ts';
import { raiseFormatIfDue } from './format-part.ts';

/** Applies one event. Returns the next state and the effects that the shell must perform, in order. */
export function stepPeer(state: PeerState, event: PeerEvent, now: Now): Step<PeerState, PeerEffect> {
  const work = beginWork(state, now);
  noteStall(work);
  take(work, event);
  settle(work);
  return { state: work.state, effects: withoutUnlinkedSends(work) };
}

function take(work: Work, event: PeerEvent): void {
  const { state } = work;
  switch (event.tag) {
    case 'wake':
      break;
    case 'connected':
      state.firstLinkAt ??= work.now.mono;
      noteLinkEnd(work, event.peer, event.end ?? null);
      noteLink(work, event.peer, event.end ?? null);
      onLinkUp(work, event.peer);
      break;
    case 'disconnected':
      onLinkDown(work, event.peer);
      break;
    case 'relayed':
      state.relayed = event.links;
      break;
    case 'message':
      // Ignore frames that were still in flight when their sender was removed.
      if (isMember(work, event.from) && mayHear(work, event.from, event.message)) {
        hear(work, event.from, parsePeerMessage(event.message), onMessage);
      }
      break;
    case 'gossip':
      if (isMember(work, event.from) && !isBelowFloor(state, event.from))
        hear(work, event.from, parseGossip(event.message), onGossip);
      break;
    case 'unsent':
      onUnsent(work, event.fact);
      break;
    case 'standing':
      onStanding(work, event.from, event.ops);
      break;
    case 'missed':
      onMissed(work, event.peer);
      break;
    case 'router':
      onRouterAnswer(work, event.peer, event.found);
      break;
    case 'ports':
      detect(work, event);
      break;
    case 'command':
      onCommand(work, event.id, event.command, event.context);
      break;
    case 'dyno':
      if (event.event.tag === 'exited') releaseExited(work, event.dyno);
      if (event.event.tag === 'probed') onProbed(work, event.dyno, event.event);
      else if (event.event.tag === 'delayed') onStartDelayed(work, event.dyno, event.event);
      else onDyno(work, event.dyno, event.event);
      break;
    case 'activity':
      onActivity(work, event.apps);
      break;
    case 'blobs':
      state.blobs = event.held;
      work.replan = true;
      break;
    case 'oneOffs':
      state.oneOffs = event.list;
      state.tookOneOffs = event.took;
      break;
    case 'mounted':
    case 'unmounted':
      onOneOffMounts(work, event);
      break;
    case 'load':
      state.load = event.load;
      break;
    case 'resources':
      onResources(work, event);
      break;
    case 'addresses':
      state.identity = { ...state.identity, ...event.reach };
      break;
    case 'floating':
      onFloating(work, event.address, event.event);
      break;
    case 'yieldAddresses':
      state.floating = { ...state.floating, isYielding: true, from: [] };
      break;
    case 'lag':
      detect(work, event);
      break;
    case 'storage':
      state.storage = event.error;
      break;
    case 'runtime':
      onRuntime(work, event.on, event.reason);
      break;
    case 'mirrors':
      state.mirrors = Object.keys(event.facts).length === 0 ? undefined : event.facts;
      break;
    case 'folders':
      state.folders = event.states;
      work.replan = true;
      break;
    case 'docker':
      state.identity = { ...state.identity, docker: event.fact };
      break;
    case 'isolation':
      state.identity = { ...state.identity, isolation: event.sentence };
      break;
    case 'draining':
      if (event.lasts === true) {
        work.effects.push({ tag: 'persist', ops: [], records: { draining: event.on } });
      }
      state.draining = event.on;
      work.replan = true;
      break;
    case 'stance':
      onStance(work, event);
      break;
    case 'stopOrders':
      state.stopOrders = event.orders;
      work.replan = true;
      break;
    case 'closing':
      state.closing = event.why;
      break;
    case 'stopAll':
      stopAll(work);
      break;
    case 'leave':
      detect(work, event);
      break;
    default:
      assertNever(event);
  }
}

/** Handles a message only if it parsed. Input from other peers is untrusted until then. */
function hear<Message>(
  work: Work,
  from: PeerId,
  parsed: ParsedMessage<Message>,
  onMessage: (work: Work, from: PeerId, message: Message) => void,
): void {
  if (parsed.tag === 'message') onMessage(work, from, parsed.message);
  // Unknown message types come from newer peers and need no alarm.
  else if (parsed.tag === 'broken')
    work.effects.push({ tag: 'alarm', text: 'message refused', fields: { from, reason: parsed.reason } });
}

function onGossip(work: Work, from: PeerId, message: GossipMessage): void {
  if (message.t === 'ops') ingest(work, from, message.ops);
  else onFactsMessage(work, from, message);
}

function onMessage(work: Work, from: PeerId, message: PeerMessage): void {
  switch (message.t) {
    case 'swim':
      detect(work, { tag: 'message', from, message: message.message });
      break;
    case 'lease-ask':
    case 'lease-vote':
    case 'lease-release':
      onLeaseMessage(work, from, message);
      break;
    case 'pledge-ask':
    case 'pledge':
      onPledgeMessage(work, from, message);
      break;
    case 'digest':
      if (message.digest !== syncDigest(work)) askForMissing(work, from);
      break;
    case 'vector':
      answerVector(work, from, message);
      break;
    case 'ops':
      ingest(work, from, message.ops);
      break;
    case 'facts-delta':
    case 'facts-changed':
    case 'facts-ask':
    case 'facts-page':
    case 'facts-next':
      onFactsMessage(work, from, message);
      break;
    case 'command':
      onTurnAsked(work, from, message);
      break;
    case 'turn':
      onTurn(work, from, message);
      break;
    case 'turn-end':
      onTurnEnded(work, from, message.key, message.vector);
      break;
    case 'release-ask':
      onReleaseAsk(work, from, message);
      break;
    case 'release-answer':
      onReleaseAnswer(work, from, message);
      break;
    case 'result':
      onResult(work, from, message.id, message.result.error);
      break;
    default:
      assertNever(message);
  }
}

/** Runs after every event: reacts to the state changes and to timers that are due. */
function settle(work: Work): void {
  const { state, now } = work;
  followMembers(work);
  if (now.mono >= nextMembershipWake(state.membership)) detect(work, { tag: 'tick' });
  tendNearness(work);
  followBacklog(work);
  resumeIfDue(work);
  // This peer's own writes go between two turns.
  endTurns(work);
  settlePending(work);
  if (!isOut(state) && !isReplaying(work)) {
    decideMerge(work);
    moveReleases(work);
    raiseFormatIfDue(work);
  } else {
    state.mergeAt = null;
    state.releaseAt = null;
  }
  grantTurns(work);
  // A pending write may have just changed the members.
  followMembers(work);
  if (isOut(state) && !state.stopping) stopAll(work);
  stopBound(work);
  stopOverruled(work);
  tickDynos(work);
  tendHealth(work);
  restartCrashed(work);
  tendLeases(work);
  cycleOld(work);
  loseDynos(work);
  tendSleep(work);
  placeIfDue(work);
  followRestore(work);
  shareDuties(work);
  syncIfDue(work);
  askUnlinked(work);
  saveDatesIfDue(work);
  expireUnsent(work);
  tendFloating(work);
  publishIfDue(work);
  noticeRoutes(work);
}

/** Emits `routes` if any input to the route table has changed. */
function noticeRoutes(work: Work): void {
  const { state } = work;
  const from = [
    state.fold.view,
    state.facts,
    state.own.near,
    state.dynos,
    state.oneOffMounts,
    state.verdictChanges,
    state.linkEnds,
    state.copyOf,
  ];
  if (isMadeFrom(state.routesFrom, from)) return;
  state.routesFrom = from;
  work.effects.push({ tag: 'routes' });
}

/** Each part's next deadline, in mono ms. A step at or after a deadline must move or clear it. */
const TIMERS = Object.entries<(state: PeerState) => number>({
  membership: ({ membership }) => nextMembershipWake(membership),
  plan: planWake,
  sync: ({ syncAt }) => syncAt,
  backlog: ({ backlog }) => backlog?.until ?? Infinity,
  resuming: ({ resuming }) => resuming?.until ?? Infinity,
  publish: ({ publishAt }) => publishAt ?? Infinity,
  nearness: nearnessWake,
  merge: mergeWake,
  release: releaseWake,
  runtime: lossAt,
  cycle: ({ cycleAt }) => cycleAt,
  leases: ({ leaseAt }) => leaseAt,
  health: ({ health }) => health.dueAt,
  sleep: ({ sleep }) => sleep.dueAt,
  floating: ({ floating }) => Math.min(floating.dueAt, floating.watchAt),
  dynos: (state) => busyDynos(state).wakeAt,
  // A crashed dyno cannot restart until the runtime returns, so it needs no timer.
  restarts: (state) =>
    state.runtimeDown === null ? earliest(busyDynos(state).crashed, nextDynoWake) : Infinity,
  commands: ({ pending }) => earliest(pending.values(), ({ deadline }) => deadline),
  turns: ({ turns }) => earliest(turns.values(), ({ until }) => until),
}).map(([name, deadlineIn]) => ({ name, deadlineIn }));

/** When this peer next needs a `wake` event, in mono ms. Leaves out the timers that are due by `after`. */
export function nextWake(state: PeerState, after?: number): number {
  let wake = Infinity;
  for (const { deadlineIn } of TIMERS) {
    const deadline = deadlineIn(state);
    if (deadline < wake && (after === undefined || deadline > after)) wake = deadline;
  }
  return wake;
}

/** The names of the timers that are due by this time, in mono ms. */
export function dueTimers(state: PeerState, by: number): readonly string[] {
  return TIMERS.filter(({ deadlineIn }) => deadlineIn(state) <= by).map(({ name }) => name);
}

function earliest<T>(items: Iterable<T>, deadlineOf: (item: T) => number): number {
  let first = Infinity;
  for (const item of items) first = Math.min(first, deadlineOf(item));
  return first;
}
