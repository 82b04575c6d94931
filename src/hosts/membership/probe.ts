import type { PeerId } from '../../ids.ts';
import { aboutSelf, rumoursFor, sendPing } from './gossip.ts';
import { rosterOf, stalest } from './roster.ts';
import { adjustHealth } from './self-doubt.ts';
import { change, clusterSize, draw, isLinking, type Draft, type Probe } from './state.ts';
import { accuse } from './suspicion.ts';
import type { SwimMessage } from './types.ts';
import { HELPERS, INDIRECT_MS, RELAY_MS, directTimeoutMs, nextRttMs, periodMs, travelMs } from './timing.ts';
import { distanceMs, sendTimedPing } from './round-trips.ts';

// Overload limits. Excess probes wait for a later round, and excess relay requests get an immediate nack.
const PROBES_MAX = 128;
const RELAYS_MAX = 128;

/**
 * Probes one peer per period: the one that has gone longest without being heard from or probed. Receiving a ping counts
 * as hearing from its sender, so one exchange serves both ends. Each of n peers is covered within n periods. With ten
 * peers, this detects a failure as fast as random selection does with twice the messages.
 */
export function probeNext(draft: Draft): void {
  if (draft.left || draft.nextProbeAt === null || draft.now < draft.nextProbeAt) return;
  draft.nextProbeAt = draft.now + periodMs(clusterSize(draft)) * (1 + draft.health);
  // A peer that is still linking gets no probe, so its turn goes to the next.
  for (let left = draft.members.size; left > 0; left -= 1) {
    const [member] = draw(draft, stalest(draft), 1).map((peer) => draft.members.get(peer));
    if (member === undefined) return;
    startProbe(draft, member.peer);
    if (!isLinking(draft, member)) return;
  }
}

/** Probes a peer now, unless a probe is in progress. A disconnected peer is probed through helpers straight away. */
export function startProbe(draft: Draft, target: PeerId): void {
  const member = draft.members.get(target);
  const isProbed = draft.probes.some((probe) => probe.target === target);
  if (member === undefined || draft.left || isProbed || draft.probes.length >= PROBES_MAX) return;
  if (isLinking(draft, member)) return change(draft, target, { askedAt: draft.now });
  const timeoutMs = member.connected
    ? directTimeoutMs(member.rttMs, draft.health) + travelMs(member.distanceMs, 1)
    : 0;
  const n = member.connected ? sendTimedPing(draft, target) : nextNumber(draft);
  const probe: Probe = {
    n,
    target,
    sentAt: draft.now,
    directUntil: draft.now + timeoutMs,
    indirectUntil: null,
    silent: [],
  };
  draft.probes = [...draft.probes, probe];
  change(draft, target, { askedAt: draft.now });
}

/** Handles timeouts: a direct probe moves on to helpers, an indirect probe fails, and a relay returns a nack. */
export function expireProbes(draft: Draft): void {
  for (const probe of draft.probes) {
    if (draft.now < probeDeadline(probe)) continue;
    if (probe.indirectUntil === null) askHelpers(draft, probe);
    else fail(draft, probe);
  }
  for (const relay of draft.relays) {
    if (draft.now < relay.until) continue;
    drop(draft, relay.n);
    answer(draft, relay.origin, relay.originN, relay.target, null);
  }
}

export function probeDeadline(probe: Probe): number {
  return probe.indirectUntil ?? probe.directUntil;
}

/** Handles the ack of our own probe, or of a ping that we relayed for another peer. */
export function onAck(draft: Draft, from: PeerId, n: number, incarnation: number): void {
  const probe = draft.probes.find((one) => one.n === n && one.target === from);
  if (probe !== undefined) {
    const rttMs = nextRttMs(draft.members.get(from)?.rttMs ?? null, draft.now - probe.sentAt);
    change(draft, from, { rttMs });
    succeed(draft, probe);
    return;
  }
  const relay = draft.relays.find((one) => one.n === n && one.target === from);
  if (relay === undefined) return;
  drop(draft, n);
  answer(draft, relay.origin, relay.originN, relay.target, incarnation);
}

/** Pings `target` on behalf of `origin`, which cannot reach it. */
export function onPingReq(draft: Draft, origin: PeerId, n: number, target: PeerId): void {
  const canTry = draft.members.get(target)?.connected === true && draft.relays.length < RELAYS_MAX;
  if (!canTry) return answer(draft, origin, n, target, null);
  const until = draft.now + RELAY_MS + travelMs(distanceMs(draft, target), 1);
  const relay = { n: sendPing(draft, target), origin, originN: n, target, until };
  draft.relays = [...draft.relays, relay];
}

/** Handles a helper's response. The probe fails early once every helper has sent a nack. */
export function onIndirect(
  draft: Draft,
  helper: PeerId,
  { n, target, ok }: Extract<SwimMessage, { t: 'indirect' }>,
): void {
  const probe = draft.probes.find((one) => one.n === n && one.target === target);
  if (probe === undefined) return;
  if (ok) {
    if (draft.members.get(target)?.connected === true) draft.effects.push({ tag: 'challenge', peer: target });
    return succeed(draft, probe);
  }
  const nacked = { ...probe, silent: probe.silent.filter((peer) => peer !== helper) };
  draft.probes = draft.probes.map((one) => (one === probe ? nacked : one));
  if (nacked.silent.length === 0) fail(draft, nacked);
}

function askHelpers(draft: Draft, probe: Probe): void {
  const { n, target } = probe;
  const able = rosterOf(draft).companions.filter((peer) => peer !== target && !isInQuestion(draft, peer));
  const targetMs = distanceMs(draft, target);
  // The verdict on a host next door must not wait for an uplink.
  const close = targetMs === 0 && rosterOf(draft).distant > 0 ? withoutDistant(draft, able) : [];
  const helpers = draw(draft, close.length > 0 ? close : able, HELPERS);
  if (helpers.length === 0) return fail(draft, probe);
  const helperMs = targetMs === 0 ? 0 : Math.max(...helpers.map((peer) => distanceMs(draft, peer)));
  const asked: Probe = {
    ...probe,
    indirectUntil: draft.now + INDIRECT_MS * (1 + draft.health) + helperMs + travelMs(targetMs, 2),
    silent: helpers,
  };
  draft.probes = draft.probes.map((one) => (one === probe ? asked : one));
  for (const helper of helpers) {
    const rumours = [aboutSelf(draft), ...rumoursFor(draft, helper)];
    draft.effects.push({ tag: 'send', to: helper, message: { t: 'pingReq', n, target, rumours } });
  }
}

function withoutDistant(draft: Draft, peers: readonly PeerId[]): readonly PeerId[] {
  return peers.filter((peer) => distanceMs(draft, peer) === 0);
}

/** Whether the peer's own ack is overdue, which makes it useless as a helper. */
function isInQuestion(draft: Draft, peer: PeerId): boolean {
  return draft.probes.some((probe) => probe.target === peer && draft.now >= probe.directUntil);
}

function succeed(draft: Draft, probe: Probe): void {
  draft.probes = draft.probes.filter((one) => one !== probe);
  adjustHealth(draft, -1);
}

function fail(draft: Draft, probe: Probe): void {
  draft.probes = draft.probes.filter((one) => one.n !== probe.n);
  const member = draft.members.get(probe.target);
  if (member === undefined) return;
  // A helper's response shows that our own network works. Each silent helper counts against our health,
  // unless it is distant: a lost uplink must not slow down the probes within this place.
  if (member.connected && member.status === 'alive') {
    adjustHealth(draft, probe.indirectUntil === null ? 1 : withoutDistant(draft, probe.silent).length);
  }
  accuse(draft, member);
  if (draft.now >= draft.doubtUntil) probeSilent(draft, probe);
}

/**
 * Probes silent helpers now instead of waiting for their turn. If no peer has been heard from since the probe began, we
 * may be cut off ourselves, so all peers are probed.
 */
function probeSilent(draft: Draft, { sentAt, silent }: Probe): void {
  const isSilent = (peer: PeerId): boolean => (draft.members.get(peer)?.heardAt ?? Infinity) < sentAt;
  const suspects = silent.filter(isSilent);
  if (suspects.length === 0) return;
  const connected = rosterOf(draft).companions;
  for (const peer of connected.every(isSilent) ? connected : suspects) {
    if (draft.members.get(peer)?.reachable === true) startProbe(draft, peer);
  }
}

function answer(
  draft: Draft,
  to: PeerId,
  n: number,
  target: PeerId,
  /** Null if the target did not respond. */ incarnation: number | null,
): void {
  const ok = incarnation !== null;
  const message = { t: 'indirect', n, target, ok, incarnation: incarnation ?? 0 } as const;
  draft.effects.push({ tag: 'send', to, message });
}

function drop(draft: Draft, n: number): void {
  draft.relays = draft.relays.filter((relay) => relay.n !== n);
}

function nextNumber(draft: Draft): number {
  draft.sequence += 1;
  return draft.sequence;
}
