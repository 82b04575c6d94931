/*
 * The failure detector: SWIM with the Lifeguard extensions, as a pure reducer. When a host dies:
 *
 * 1. Its connections break, and `agent/hosts/mesh/links.ts` reports `disconnected` on every linked peer.
 * 2. `src/hosts/membership/contact.ts` marks the peer `unreachable` at once, which removes its dynos from the route table
 *    (`src/peer/routes/route-index.ts`), except for an app's last ones. Routers retry its open requests elsewhere if that is safe.
 * 3. `src/hosts/membership/evidence.ts` requests a check of its agent and router ports (`agent/hosts/mesh/probe-port.ts`). If two
 *    peers find that both refuse connections, it is `gone`. If only the agent's port refuses, it is `restarting`: it
 *    has 30 s to return, and its dynos are routed to again.
 * 4. A host that is merely silent is probed (`src/hosts/membership/probe.ts`), suspected, and declared `down` when the
 *    suspicion expires (`src/hosts/membership/suspicion.ts`). While its router answers, it too is `restarting` for
 *    up to 30 s (`src/hosts/membership/router-watch.ts`).
 *
 * `src/dynos/placement/plan.ts` describes how other peers then take over its dynos.
 */

import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import type { Verdict } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { nextRandom } from '../../prng.ts';
import { assertNever, type Now, type Step } from '../../step.ts';
import { onConnected, onDisconnected, onMembers, onWord } from './contact.ts';
import { hearEvidence, onPorts, watchPorts } from './evidence.ts';
import { evidenceFor, gossip, hasNews, rumoursFor, sendPing, UNANSWERED } from './gossip.ts';
import { expireProbes, onAck, onIndirect, onPingReq, probeDeadline, probeNext, startProbe } from './probe.ts';
import { rosterOf } from './roster.ts';
import { graceUntil, onRouter, watchRouters } from './router-watch.ts';
import { hearRumour, outdo } from './rumours.ts';
import { latenessMs, onLag } from './self-doubt.ts';
import { clusterSize, draftOf, stateOf, watchedMembers, type Draft, type MembershipState } from './state.ts';
import { expireSuspicions, onHearsay, suspicionDeadline } from './suspicion.ts';
import { periodMs, STALL_MS } from './timing.ts';
import type { MembershipEffect, MembershipEvent, Rumour, SwimMessage } from './types.ts';
import { announceVerdicts } from './verdict.ts';
import { addRoundTrip, measureAck, onLan } from './round-trips.ts';

export type { MembershipState } from './state.ts';

/** Has no members until the first `members` event. `incarnation` must be higher than in all earlier runs. */
export function createMembership(start: {
  readonly self: PeerId;
  readonly incarnation: number;
  readonly seed: number;
}): MembershipState {
  return {
    self: start.self,
    incarnation: start.incarnation,
    left: false,
    random: start.seed >>> 0,
    sequence: 0,
    members: ChunkedMap.from(),
    watched: [],
    roster: null,
    shortlist: null,
    nextProbeAt: null,
    probes: [],
    relays: [],
    rumours: new Map(),
    evidence: new Map(),
    nextGossipAt: 0,
    health: 0,
    doubtUntil: 0,
    wakeAt: 0,
  };
}

/**
 * Advances the failure detector. Each period it pings one peer, and retries through other peers if there is no ack. A
 * silent peer becomes suspect, then `down` when the suspicion expires. A live peer refutes either rumour by raising its
 * incarnation. The cost per peer does not grow with the cluster.
 *
 * Every event also runs the timers that are due. `tick` does only that; send it at `nextMembershipWake`.
 * @param isAwaited whether it matters that a peer's router is on, even once the peer is down
 * @see Das, Gupta, Motivala 2002, SWIM; Dadgar, Phillips, Currey 2018, Lifeguard
 */
export function stepMembership(
  state: MembershipState,
  event: MembershipEvent,
  now: Now,
  isAwaited: (peer: PeerId) => boolean = () => false,
): Step<MembershipState, MembershipEffect> {
  const draft = draftOf(state, now);
  const lateMs = latenessMs(state, nextMembershipWake(state), now.mono);
  if (lateMs >= STALL_MS) onLag(draft, lateMs);
  start(draft);
  apply(draft, event);
  expireProbes(draft);
  expireSuspicions(draft);
  probeNext(draft);
  gossip(draft);
  announceVerdicts(draft);
  watchPorts(draft);
  watchRouters(draft, isAwaited);
  // A verdict can move another suspicion's deadline into the past. The next step must not take that for a stall.
  const wakeAt = Math.max(wakeOf(draft), now.mono);
  return { state: stateOf(draft, wakeAt), effects: draft.effects };
}

/** Our verdict on a peer. This peer is always `alive`, and non-members are `gone`. */
export function verdictOf(state: MembershipState, peer: PeerId): Verdict {
  return peer === state.self ? 'alive' : (state.members.get(peer)?.verdict ?? 'gone');
}

/** When a peer's verdict last changed, in mono ms; 0 for this peer and for non-members. */
export function verdictAt(state: MembershipState, peer: PeerId): number {
  return state.members.get(peer)?.verdictAt ?? 0;
}

/** When the next tick is due, in mono ms: the earliest pending deadline. */
export function nextMembershipWake(state: MembershipState): number {
  return state.wakeAt;
}

function wakeOf(state: Draft): number {
  let wake = state.left ? Infinity : (state.nextProbeAt ?? 0);
  for (const probe of state.probes) wake = Math.min(wake, probeDeadline(probe));
  for (const relay of state.relays) wake = Math.min(wake, relay.until);
  // If no peer is connected, gossip waits for a connection and needs no timer.
  if (hasNews(state) && rosterOf(state).companions.length > 0) wake = Math.min(wake, state.nextGossipAt);
  for (const member of watchedMembers(state)) {
    wake = Math.min(wake, suspicionDeadline(state, member) ?? Infinity, member.portsDueAt ?? Infinity);
    if (member.verdict === 'restarting') wake = Math.min(wake, graceUntil(state, member));
    wake = Math.min(wake, member.router?.dueAt ?? Infinity);
  }
  return wake;
}

/** The first probe comes after a random part of a period, so that peers started together do not probe together. */
function start(draft: Draft): void {
  if (draft.nextProbeAt !== null) return;
  const random = nextRandom(draft.random);
  draft.random = random.state;
  draft.nextProbeAt = draft.now + random.value * periodMs(clusterSize(draft));
}

function apply(draft: Draft, event: MembershipEvent): void {
  switch (event.tag) {
    case 'tick':
      return;
    case 'message':
      return onMessage(draft, event.from, event.message);
    case 'connected':
      return onConnected(draft, event.peer);
    case 'onLan':
      return onLan(draft, event.peer);
    case 'disconnected':
      return onDisconnected(draft, event.peer);
    case 'ports':
      return onPorts(draft, event);
    case 'router':
      return onRouter(draft, event.peer, event.found);
    case 'members':
      return onMembers(draft, event.peers);
    case 'forgotten':
      return outdo(draft, event.incarnation);
    case 'hearsay':
      return onHearsay(draft, event.peer, event.incarnation);
    case 'probe':
      return startProbe(draft, event.peer);
    case 'lag':
      return onLag(draft, event.ms);
    case 'leave':
      return leave(draft);
    default:
      return assertNever(event);
  }
}

/** Applies rumours before responding, so that an ack carries the incarnation that refutes a rumour in the ping. */
function onMessage(draft: Draft, from: PeerId, message: SwimMessage): void {
  if (!draft.members.has(from)) return;
  if (message.t !== 'indirect') for (const rumour of message.rumours) hearRumour(draft, rumour);
  if ('evidence' in message) for (const evidence of message.evidence) hearEvidence(draft, evidence);
  switch (message.t) {
    case 'ping':
      onWord(draft, from, message.incarnation ?? incarnationOf(from, message.rumours));
      if (message.rtt !== undefined) addRoundTrip(draft, from, message.rtt);
      return message.n === UNANSWERED ? undefined : sendAck(draft, from, message.n);
    case 'ack':
      onWord(draft, from, message.incarnation);
      measureAck(draft, from, message.n);
      return onAck(draft, from, message.n, message.incarnation);
    case 'pingReq':
      onWord(draft, from, incarnationOf(from, message.rumours));
      return onPingReq(draft, from, message.n, message.target);
    case 'indirect':
      onWord(draft, from, null);
      if (message.ok) {
        hearRumour(draft, {
          peer: message.target,
          incarnation: message.incarnation,
          state: 'alive',
          by: from,
        });
      }
      return onIndirect(draft, from, message);
    default:
      return assertNever(message);
  }
}

/** The incarnation that the sender reports for itself. Ignores second-hand rumours. */
function incarnationOf(speaker: PeerId, rumours: readonly Rumour[]): number | null {
  const own = rumours.find((rumour) => rumour.peer === speaker && rumour.by === speaker);
  return own?.state === 'alive' ? own.incarnation : null;
}

function sendAck(draft: Draft, to: PeerId, n: number): void {
  const { incarnation } = draft;
  const rumours = rumoursFor(draft, to);
  draft.effects.push({
    tag: 'send',
    to,
    message: { t: 'ack', n, incarnation, rumours, evidence: evidenceFor(draft, to) },
  });
}

/** Tells every connected peer that we are leaving. From now on, our pings start with a `left` rumour. */
function leave(draft: Draft): void {
  if (draft.left) return;
  draft.left = true;
  draft.probes = [];
  for (const member of draft.members.values()) if (member.connected) sendPing(draft, member.peer);
}
