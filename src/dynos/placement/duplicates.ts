import type { DynoFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { compareHlc, type Hlc } from '../../ledger/hlc.ts';
import { isLeaving, type ClusterSnapshot, isWilling, runsAsWanted } from './cluster-snapshot.ts';
import { misfitOf } from './eligible.ts';
import type { Claim, WantedSlot } from './types.ts';
import { compareText } from './wanted.ts';
import { hasFallback, standsBy } from './renew-unproven.ts';

/** One peer's claim on a slot, represented by its best dyno in that slot. */
type Hold = {
  readonly peer: PeerId;
  readonly isWilling: boolean;
  readonly standing: number;
  readonly isPrepared: boolean;
  /** A singleton leaves a drained host even for a peer that avoids it after failed downloads. */
  readonly mustLeave: boolean;
  readonly claimedAt: Hlc;
};

const UP_AS_WANTED = 3;
const UP = 2;
const BOOTING = 1;
const CRASHED = 0;

/**
 * Decides whether another live peer's claim on the slot outranks ours, and which of our dynos to stop. Claims rank by
 * willingness (see `isWilling`), then by state (up as wanted, up, booting, crashed), then oldest first.
 *
 * The loser stops only when that is harmless: the winner is up as wanted, the winner is up and the loser is not, or the
 * loser has crashed. Two peers with stale facts may therefore both keep running briefly, but do not both stop.
 */
export function settleDuplicate(
  snapshot: ClusterSnapshot,
  slot: WantedSlot,
): { readonly isBelow: boolean; readonly stop: readonly DynoFact[] } {
  const claims = (snapshot.claims.get(slot.slot) ?? []).filter(
    ({ peer }) => peer === snapshot.me || snapshot.byId.get(peer)?.verdict === 'alive',
  );
  const holds = holdsOf(snapshot, slot, claims);
  const [first] = [...holds].sort(compareHolds);
  const own = holds.find(({ peer }) => peer === snapshot.me);
  if (first === undefined || own === undefined || first === own) return { isBelow: false, stop: [] };
  // A singleton's winner cannot start until the loser has stopped, but it can fetch its slug.
  const mayGo =
    (slot.singleton === true && (first.isPrepared || own.standing < UP)) ||
    first.standing === UP_AS_WANTED ||
    (first.standing === UP && own.standing < UP) ||
    own.standing === CRASHED;
  const ours = claims.filter(({ peer }) => peer === snapshot.me).map(({ fact }) => fact);
  return { isBelow: true, stop: mayGo ? ours : [] };
}

function holdsOf(snapshot: ClusterSnapshot, slot: WantedSlot, claims: readonly Claim[]): readonly Hold[] {
  return [...new Set(claims.map(({ peer }) => peer))].map((peer) => {
    const facts = claims.filter((claim) => claim.peer === peer).map(({ fact }) => fact);
    const known = snapshot.byId.get(peer);
    return {
      peer,
      isWilling:
        known !== undefined &&
        // An unproven release may crash on every host, and the ranks must not swing with that.
        ((hasFallback(slot) ? !isLeaving(known) : isWilling(known, slot.slot)) || slot.pin?.peer === peer) &&
        misfitOf(known, slot) === null,
      isPrepared: facts.some(({ dyno, phase }) =>
        phase === 'fetching' ? known?.facts.slugWaits?.[dyno] === undefined : phase !== 'crashed',
      ),
      mustLeave: slot.singleton === true && known !== undefined && isLeaving(known),
      standing: Math.max(...facts.map((fact) => standingOf(fact, slot))),
      claimedAt: facts.map((fact) => fact.claimedAt).reduce((a, b) => (compareHlc(b, a) < 0 ? b : a)),
    };
  });
}

function compareHolds(a: Hold, b: Hold): number {
  return (
    Number(b.isWilling) - Number(a.isWilling) ||
    Number(a.mustLeave) - Number(b.mustLeave) ||
    b.standing - a.standing ||
    compareHlc(a.claimedAt, b.claimedAt) ||
    compareText(a.peer, b.peer)
  );
}

/** While a release is unproven, only a host whose fallback is up can relieve another. */
function standingOf(fact: DynoFact, slot: WantedSlot): number {
  const isWanted = hasFallback(slot) ? standsBy(slot, fact) : runsAsWanted(fact, slot);
  if (fact.phase === 'up') return isWanted ? UP_AS_WANTED : UP;
  return fact.phase === 'crashed' ? CRASHED : BOOTING;
}
