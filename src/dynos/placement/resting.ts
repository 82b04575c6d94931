import type { SlotKey } from '../../ids.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';
import type { WantedSlot } from './types.ts';

const REST_MS = 600_000;

/**
 * Slots that kept crashing here. This peer ranks last for them for ten minutes, or until there is a new generation, so
 * that an app that crashes everywhere does not move from peer to peer forever.
 */
export type Resting = ReadonlyMap<SlotKey, { readonly generation: string; readonly until: number }>;

/** Remembers the slots that we avoid because of crashes, since the crash count disappears with the dyno. */
export function nextResting(resting: Resting, snapshot: ClusterSnapshot, now: number): Resting {
  const me = snapshot.byId.get(snapshot.me);
  const crashed = new Set<SlotKey>();
  for (const slot of me?.facts.shy ?? []) {
    const claims = snapshot.claims.get(slot) ?? [];
    // The crashes of a release that was just held back say nothing about its fallback.
    const release = snapshot.slots.get(slot)?.release;
    if (
      claims.some(
        ({ peer, fact }) => peer === snapshot.me && fact.phase === 'crashed' && fact.release === release,
      )
    )
      crashed.add(slot);
  }
  const next = new Map<SlotKey, { readonly generation: string; readonly until: number }>();
  for (const key of [...resting.keys(), ...crashed]) {
    const slot = snapshot.slots.get(key);
    if (slot === undefined) continue;
    const before = resting.get(slot.slot);
    if (crashed.has(slot.slot)) {
      next.set(slot.slot, { generation: slot.generation, until: now + REST_MS });
    } else if (before !== undefined && isResting(resting, slot, now)) {
      next.set(slot.slot, before);
    }
  }
  return next;
}

export function isResting(resting: Resting, slot: WantedSlot, now: number): boolean {
  const rest = resting.get(slot.slot);
  return rest !== undefined && rest.generation === slot.generation && now < rest.until;
}

export function restingSlots(resting: Resting): readonly SlotKey[] {
  return [...resting.keys()];
}
