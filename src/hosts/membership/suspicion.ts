import type { PeerId } from '../../ids.ts';
import { silenceEvidence, spreadRumour } from './gossip.ts';
import { rosterOf } from './roster.ts';
import { change, clusterSize, isLinking, watchedMembers, type Draft, type Member } from './state.ts';
import { CONFIRMATIONS, HELPERS, suspicionMs, travelMs } from './timing.ts';

/** Suspects a peer after our probe failed. Does nothing just after a local stall, when a failure proves nothing. */
export function accuse(draft: Draft, member: Member): void {
  if (draft.now < draft.doubtUntil || isLinking(draft, member)) return;
  // While a large cluster starts, handshakes delay the first ack, and helpers without a link send their nacks at once.
  const isNew = member.connected && member.roundTripsMs.length === 0 && member.status === 'alive';
  if (isNew && watchedMembers(draft).filter((each) => isLinking(draft, each)).length > HELPERS) return;
  change(draft, member.peer, { reachable: false });
  if (member.status === 'alive' || member.status === 'suspect') {
    suspect(draft, member.peer, member.incarnation, draft.self);
  }
}

/** Records that `by` suspects the peer in this incarnation. Starts a suspicion or confirms the existing one. */
export function suspect(draft: Draft, peer: PeerId, incarnation: number, by: PeerId): void {
  const member = draft.members.get(peer);
  if (member === undefined || incarnation < member.incarnation) return;
  const isNewer = incarnation > member.incarnation;
  if (!isNewer && (member.status === 'down' || member.status === 'left')) return;
  const suspicion = isNewer ? null : member.suspicion;
  const voices = suspicion?.by ?? [];
  if (voices.includes(by) || voices.length > CONFIRMATIONS) return;
  if (isNewer) beginIncarnation(draft, peer, incarnation);
  change(draft, peer, {
    status: 'suspect',
    suspicion: { since: suspicion?.since ?? draft.now, by: [...voices, by] },
  });
  spreadRumour(draft, { peer, incarnation, state: 'suspect', by });
}

/** Marks a peer as down or left, as reported by `by` (which may be this peer). Returns false if nothing changed. */
export function bury(
  draft: Draft,
  peer: PeerId,
  end: { readonly state: 'down' | 'left'; readonly incarnation: number; readonly by: PeerId },
): boolean {
  const member = draft.members.get(peer);
  if (member === undefined || end.incarnation < member.incarnation) return false;
  const isNewer = end.incarnation > member.incarnation;
  // Within an incarnation the more severe state wins: an announced `left` overrides an inferred `down`.
  if (!isNewer && (member.status === 'left' || member.status === end.state)) return false;
  if (isNewer) beginIncarnation(draft, peer, end.incarnation);
  change(draft, peer, { status: end.state, suspicion: null });
  spreadRumour(draft, { peer, ...end });
  return true;
}

/** Marks a peer as alive in a higher incarnation, which cancels all rumours and evidence about earlier ones. */
export function revive(draft: Draft, peer: PeerId, incarnation: number): void {
  const member = draft.members.get(peer);
  if (member === undefined || incarnation <= member.incarnation) return;
  // A probe from before the first word of it would accuse it while we still check its port.
  if (member.incarnation === 0 && !member.connected)
    draft.probes = draft.probes.filter(({ target }) => target !== peer);
  beginIncarnation(draft, peer, incarnation);
  spreadRumour(draft, { peer, incarnation, state: 'alive', by: peer });
}

/**
 * Resets a member that other peers have heard from but we never have. We may have declared it down only because we were
 * cut off since startup. Normal failure detection applies from now on.
 */
export function onHearsay(draft: Draft, peer: PeerId, incarnation: number): void {
  if (draft.members.get(peer)?.incarnation === 0) beginIncarnation(draft, peer, incarnation);
}

/** Turns suspicions that have run out into `down`. */
export function expireSuspicions(draft: Draft): void {
  for (const member of watchedMembers(draft)) {
    const deadline = suspicionDeadline(draft, member);
    if (deadline === null || draft.now < deadline) continue;
    const since = member.suspicion?.since ?? draft.now;
    // We have heard from the peer since, so its refutation must be on the way. Do not declare it down.
    if (member.reachable && member.heardAt > since) {
      change(draft, member.peer, { status: 'alive', suspicion: null });
    } else {
      bury(draft, member.peer, { state: 'down', incarnation: member.incarnation, by: draft.self });
    }
  }
}

/** When a suspect becomes down unless it refutes the rumour. A local stall or its agent's restart postpones this. */
export function suspicionDeadline(state: Draft, member: Member): number | null {
  if (member.suspicion === null) return null;
  const { since, by } = member.suspicion;
  return Math.max(
    since + patienceMs(state, member, by.length - 1),
    state.doubtUntil,
    member.restartingUntil ?? 0,
  );
}

function patienceMs(draft: Draft, accused: Member, confirmations: number): number {
  const { reachable, distant } = rosterOf(draft);
  const witnesses = reachable - (accused.reachable ? 1 : 0);
  const usualMs = suspicionMs(clusterSize(draft), witnesses, confirmations);
  if (accused.distanceMs > 0) return usualMs + travelMs(accused.distanceMs, 1);
  // Distant peers are slow to confirm, so a place relies on its own witnesses.
  return Math.min(usualMs, suspicionMs(clusterSize(draft), witnesses - distant, confirmations));
}

function beginIncarnation(draft: Draft, peer: PeerId, incarnation: number): void {
  const router = draft.members.get(peer)?.router ?? null;
  change(draft, peer, {
    router: router && { ...router, since: draft.now, onAt: draft.now },
    incarnation,
    status: 'alive',
    isBehind: false,
    proven: false,
    suspicion: null,
    findings: new Map(),
    restartingUntil: null,
  });
  silenceEvidence(draft, peer);
}
