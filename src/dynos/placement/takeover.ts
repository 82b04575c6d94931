import type { ProcessType, SlotKey } from '../../ids.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';
import type { PlacementPeer } from './types.ts';
import { compareSlots } from './wanted.ts';

export const WEB_GRACE_MS = 2_000;
export const OTHER_GRACE_MS = 10_000;
export const BRAKE_WINDOW_MS = 30_000;
const BRAKE_GRACE_FACTOR = 3;
const BRAKE_SHARE = 0.25;

/** Slows takeovers after half of the members went down at once (at `since`, mono ms). We may be the isolated side. */
export type Brake = { readonly since: number };

/**
 * The brake engages when at least half of the members go down within 30 s, and holds while that many are down. `gone`
 * peers do not count, because they are known to run nothing. At least two peers must be down: losing one is routine,
 * even in a cluster of two.
 */
export function nextBrake(brake: Brake | null, snapshot: ClusterSnapshot, now: number): Brake | null {
  const down = snapshot.peers.filter(({ verdict }) => verdict === 'down');
  const lately = down.filter(({ verdictAt }) => now - verdictAt < BRAKE_WINDOW_MS);
  const isMany = (count: number) => count >= 2 && count * 2 >= snapshot.members;
  if (brake !== null) return isMany(down.length) ? brake : null;
  return isMany(lately.length) ? { since: now } : null;
}

/** Until when an unresponsive peer keeps its slots of this process type, in mono ms. */
export function heldUntil(peer: PlacementPeer, type: ProcessType, brake: Brake | null): number {
  if (peer.verdict === 'gone') return -Infinity;
  return peer.verdict === 'down' ? peer.verdictAt + graceMs(type, brake) : Infinity;
}

/**
 * Slots whose takeover the brake is delaying. A quarter of the down peers' slots may be taken over every 30 s,
 * including those that live peers already run.
 */
export function brakedSlots(
  snapshot: ClusterSnapshot,
  brake: Brake | null,
  now: number,
): { readonly slots: ReadonlySet<SlotKey>; readonly releaseAt: number } {
  if (brake === null) return { slots: new Set(), releaseAt: Infinity };
  const missing = [...snapshot.slots.values()].filter(({ slot }) =>
    isHeldBy(snapshot, slot, ({ verdict }) => verdict === 'down'),
  );
  const free = missing
    .filter(({ slot }) => !isHeldBy(snapshot, slot, ({ verdict }) => verdict === 'alive'))
    .sort(compareSlots);
  const windows = 1 + Math.floor((now - brake.since) / BRAKE_WINDOW_MS);
  const allowed = Math.ceil(BRAKE_SHARE * missing.length) * windows;
  const budget = Math.max(0, allowed - (missing.length - free.length));
  return {
    slots: new Set(free.slice(budget).map(({ slot }) => slot)),
    releaseAt: free.length > budget ? brake.since + windows * BRAKE_WINDOW_MS : Infinity,
  };
}

function graceMs(type: ProcessType, brake: Brake | null): number {
  const usual = type === 'web' ? WEB_GRACE_MS : OTHER_GRACE_MS;
  return brake === null ? usual : usual * BRAKE_GRACE_FACTOR;
}

function isHeldBy(snapshot: ClusterSnapshot, slot: SlotKey, test: (peer: PlacementPeer) => boolean): boolean {
  return (snapshot.claims.get(slot) ?? []).some(({ peer }) => {
    const known = snapshot.byId.get(peer);
    return known !== undefined && test(known);
  });
}
