import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import type { PeerId } from '../../ids.ts';
import { judge } from './evidence.ts';
import { silence, silenceEvidence } from './gossip.ts';
import { startProbe } from './probe.ts';
import { change, newMember, type Draft } from './state.ts';
import { revive } from './suspicion.ts';

// Frames can arrive after their connection has closed. For this long, a message does not prove that the peer is back.
const LATE_FRAME_MS = 1_000;

/** Probes a newly connected peer, because a connection alone does not prove that it is alive. */
export function onConnected(draft: Draft, peer: PeerId): void {
  change(draft, peer, {
    connected: true,
    isOnLan: false,
    timed: null,
    untoldMs: null,
    leastRttMs: null,
    rttSamples: 0,
  });
  draft.probes = draft.probes.filter((probe) => probe.target !== peer);
  startProbe(draft, peer);
}

/** Handles the loss of the last connection: marks the peer unreachable at once, and probes it through other peers. */
export function onDisconnected(draft: Draft, peer: PeerId): void {
  const member = draft.members.get(peer);
  if (member === undefined || (!member.connected && !member.reachable)) return;
  change(draft, peer, { connected: false, reachable: false, lostAt: draft.now });
  draft.probes = draft.probes.filter((probe) => probe.target !== peer);
  judge(draft, peer);
  const { status } = member;
  if (status === 'alive' || status === 'suspect') startProbe(draft, peer);
}

/** Records a direct message as proof that a member is alive. `incarnation` is null if the message has none. */
export function onWord(draft: Draft, peer: PeerId, incarnation: number | null): void {
  const member = draft.members.get(peer);
  if (member === undefined) return;
  if (incarnation !== null) {
    revive(draft, peer, incarnation);
    const isBehind = incarnation < (draft.members.get(peer)?.incarnation ?? 0);
    if (isBehind !== member.isBehind) change(draft, peer, { isBehind });
  }
  if (!member.connected && draft.now - member.lostAt < LATE_FRAME_MS) return;
  change(draft, peer, { connected: true, reachable: true, heardAt: draft.now, restartingUntil: null });
  if (member.findings.size > 0) {
    change(draft, peer, { findings: new Map() });
    silenceEvidence(draft, peer);
  }
}

/** Applies the ledger's member list. New members are unreachable until we hear from them; removed ones are dropped. */
export function onMembers(draft: Draft, peers: readonly PeerId[]): void {
  const listed = new Set(peers);
  for (const peer of draft.members.keys()) {
    if (!listed.has(peer)) forget(draft, peer);
  }
  const members = [...draft.members].filter(([peer]) => listed.has(peer));
  for (const peer of listed) {
    if (peer === draft.self || draft.members.has(peer)) continue;
    members.push([peer, newMember(peer, draft.now)]);
    draft.effects.push({ tag: 'verdict', peer, verdict: 'unreachable' });
  }
  draft.members = ChunkedMap.from(members);
  draft.roster = null;
  draft.shortlist = null;
}

function forget(draft: Draft, peer: PeerId): void {
  draft.probes = draft.probes.filter((probe) => probe.target !== peer);
  draft.relays = draft.relays.filter((relay) => relay.target !== peer && relay.origin !== peer);
  silence(draft, peer);
}
