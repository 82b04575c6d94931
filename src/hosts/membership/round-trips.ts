/*
 * Measures each link's round trip from pings. A busy host or a lost packet only ever adds time, so the least of the
 * recent samples describes the link itself. One end may do all the probing, so it passes each sample on to the other.
 */
import type { PeerId } from '../../ids.ts';
import { sendPing } from './gossip.ts';
import { onSlowAck } from './self-doubt.ts';
import { change, type Draft, type MembershipState } from './state.ts';
import { DISTANCE_MS_MAX, DISTANCE_MS_MIN, STALL_MS } from './timing.ts';

const SAMPLES_MAX = 8;
/** The first samples are taken while both agents are busy with the new link. */
const SAMPLES_MIN = 3;
/** A timed ping without an ack is given up after this long. */
const TIMED_MS_MAX = 5_000;
/** Smaller changes of a distance are ignored, because each change reaches the router. */
const DRIFT = 0.2;

/** The round trip that timeouts must allow for; see `travelMs`. It is 0 for a link that the usual timeouts cover. */
export function distanceMs(state: Pick<MembershipState, 'members'>, peer: PeerId): number {
  return state.members.get(peer)?.distanceMs ?? 0;
}

/** Sends a ping whose ack is measured even if it comes too late for its probe. Returns the ping's number. */
export function sendTimedPing(draft: Draft, peer: PeerId): number {
  const { timed = null, untoldMs = null } = draft.members.get(peer) ?? {};
  const n = sendPing(draft, peer, untoldMs);
  const isTiming = timed !== null && draft.now - timed.sentAt < TIMED_MS_MAX;
  change(draft, peer, { timed: isTiming ? timed : { n, sentAt: draft.now }, untoldMs: null });
  return n;
}

export function measureAck(draft: Draft, peer: PeerId, n: number): void {
  const member = draft.members.get(peer);
  if (member?.timed?.n !== n) return;
  const sampleMs = draft.now - member.timed.sentAt;
  change(draft, peer, { timed: null, untoldMs: sampleMs });
  addRoundTrip(draft, peer, sampleMs);
  if (sampleMs >= STALL_MS) onSlowAck(draft);
  // Find out at once whether the link is slow, or only this ack was.
  const isSurprise =
    member.roundTripsMs.length < SAMPLES_MAX || sampleMs > 2 * Math.min(...member.roundTripsMs);
  if (sampleMs >= DISTANCE_MS_MIN && isSurprise && !member.isOnLan && !draft.left) sendTimedPing(draft, peer);
}

export function addRoundTrip(draft: Draft, peer: PeerId, sampleMs: number): void {
  const member = draft.members.get(peer);
  if (member === undefined) return;
  const roundTripsMs = [...member.roundTripsMs.slice(1 - SAMPLES_MAX), sampleMs];
  const leastRttMs = Math.min(sampleMs, member.leastRttMs ?? Infinity);
  change(draft, peer, { roundTripsMs, leastRttMs, rttSamples: member.rttSamples + 1 });
  const leastMs = Math.round(Math.min(DISTANCE_MS_MAX, ...roundTripsMs));
  const isDistant = !member.isOnLan && roundTripsMs.length >= SAMPLES_MIN && leastMs >= DISTANCE_MS_MIN;
  setDistance(draft, peer, isDistant ? leastMs : 0);
}

export function onLan(draft: Draft, peer: PeerId): void {
  change(draft, peer, { isOnLan: true });
  setDistance(draft, peer, 0);
}

function setDistance(draft: Draft, peer: PeerId, ms: number): void {
  const beforeMs = distanceMs(draft, peer);
  if (Math.abs(ms - beforeMs) <= DRIFT * beforeMs) return;
  change(draft, peer, { distanceMs: ms });
  draft.roster = null;
  draft.effects.push({ tag: 'distance', peer, ms });
}
