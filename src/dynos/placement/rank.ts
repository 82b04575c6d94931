/*
 * Peers rank for a slot in this order: peers that do not avoid it, then those that need no variant of its slug,
 * then those that are not tight (`src/dynos/placement/room.ts`),
 * then its standbys (`src/dynos/placement/standbys.ts`), then the fewest dynos of the same app and type, then the host of
 * the app's database (`src/dynos/placement/near-database.ts`), then the most free memory.
 * Weighted rendezvous hashing breaks ties the same way on every peer. Free memory is the host's total minus what
 * its dynos reserve, and what unsized ones use beyond that.
 */

import type { PeerId } from '../../ids.ts';
import { isTight } from './room.ts';
import { nextRandom, seedOf } from '../../prng.ts';
import { kindOf, loadAt } from './cluster-snapshot.ts';
import { hostNearDatabase } from './near-database.ts';
import { avoidsSlot, type Context } from './plan-context.ts';
import { readyStandbys } from './standbys.ts';
import type { PlacementPeer, WantedSlot } from './types.ts';
import { needsVariant } from './slot-on.ts';

export type Merit = {
  readonly peer: PeerId;
  readonly avoids: number;
  readonly variant: number;
  readonly tight: number;
  readonly alike: number;
  readonly far: number;
  readonly spareMiB: number;
  readonly weight: number;
  readonly slotSeed: number;
  /** Computed at the first tie. */
  score: number | null;
};

type Ranks = { readonly first: PeerId; readonly rank: number };

/**
 * The best candidate, and this peer's rank from 0 (Infinity if it is not a candidate). Null without candidates.
 * @param isDue whether a rank may claim by now. A rank that is not due may be only a lower bound.
 */
export function rankPeers(
  context: Context,
  slot: WantedSlot,
  isCandidate: (peer: PlacementPeer) => boolean,
  isDue: (rank: number) => boolean,
): Ranks | null {
  const { snapshot } = context;
  const standbys = readyStandbys(snapshot, slot).filter(
    (peer) =>
      isCandidate(peer) &&
      !needsVariant(peer, slot) &&
      !avoidsSlot(context, peer, slot) &&
      !isTight(snapshot, peer, slot),
  );
  const ahead = rankAmong(context, slot, standbys);
  if (ahead !== null && ahead.rank < Infinity) return ahead;
  if (ahead !== null && !isDue(standbys.length)) return { first: ahead.first, rank: standbys.length };
  const others = snapshot.peers.filter((peer) => !standbys.includes(peer) && isCandidate(peer));
  const behind = rankAmong(context, slot, others);
  return ahead === null ? behind : { first: ahead.first, rank: standbys.length + (behind?.rank ?? Infinity) };
}

function rankAmong(context: Context, slot: WantedSlot, peers: readonly PlacementPeer[]): Ranks | null {
  if (peers.length === 0) return null;
  const merits = peers.map(meritsFor(context, slot));
  const own = merits.find(({ peer }) => peer === context.snapshot.me);
  return {
    first: merits.reduce((best, each) => (outranks(each, best) ? each : best)).peer,
    rank: own === undefined ? Infinity : merits.filter((each) => outranks(each, own)).length,
  };
}

export function meritsFor(context: Context, slot: WantedSlot): (peer: PlacementPeer) => Merit {
  const { snapshot } = context;
  const kind = kindOf(slot);
  const slotSeed = seedOf(`${slot.slot} `);
  const near = hostNearDatabase(snapshot, slot);
  return (peer) => {
    const load = loadAt(snapshot, peer.facts.peer);
    const weight = peer.facts.capacity.memoryMiB;
    return {
      peer: peer.facts.peer,
      avoids: avoidsSlot(context, peer, slot) ? 1 : 0,
      variant: needsVariant(peer, slot) ? 1 : 0,
      tight: isTight(snapshot, peer, slot) ? 1 : 0,
      alike: load.byKind.get(kind) ?? 0,
      far: peer.facts.peer === near ? 0 : 1,
      // A peer sees its own dynos exit before the others do, so two peers that counted them could both rank first.
      spareMiB: weight - load.reservedMiB - load.unreservedMiB + load.exitingMiB,
      weight,
      slotSeed,
      score: null,
    };
  };
}

export function outranks(a: Merit, b: Merit): boolean {
  const order =
    a.avoids - b.avoids ||
    a.variant - b.variant ||
    a.tight - b.tight ||
    a.alike - b.alike ||
    a.far - b.far ||
    b.spareMiB - a.spareMiB ||
    scoreOf(b) - scoreOf(a);
  return order === 0 ? a.peer < b.peer : order < 0;
}

/** The higher, the better; a peer of twice the weight wins twice as often. @see Thaler & Ravishankar 1998 */
function scoreOf(merit: Merit): number {
  if (merit.score === null) {
    const unit = Math.max(nextRandom(seedOf(merit.peer, merit.slotSeed)).value, Number.EPSILON);
    merit.score = -Math.max(1, merit.weight) / Math.log(unit);
  }
  return merit.score;
}
