import { phaseOf } from '../../dynos/life/life.ts';
import type { DynoPhase } from '../../facts.ts';
import { hasRival } from '../../dynos/leases/electorate.ts';
import type { Bid, Round } from '../../dynos/leases/lease.ts';
import { isTaken } from '../../dynos/leases/voter.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { uptimeOf } from '../../step.ts';
import type { PeerState } from '../state.ts';
import type { Work } from '../work.ts';
import { NORMAL_WAITS, type LeaseWait } from '../../lib/limits/lease-waits.ts';

/** Why it is useless or unsafe to ask for a singleton's lease now; null if the peer may ask. */
export function leaseObstacle({ state, now }: Work, bid: Bid, slot: WantedSlot): LeaseWait | null {
  const { peers, majority } = state.electorate;
  const reached = peers.filter(
    (peer) =>
      peer === state.self || (state.connected.has(peer) && verdictOf(state.membership, peer) === 'alive'),
  );
  if (reached.length < majority) {
    return stuck(
      `A singleton needs ${majority} of the ${peers.length} hosts, but "${state.identity.name}" reaches only ${reached.length}`,
    );
  }
  if (hasRival(state.electorate, state.facts)) {
    return stuck('A singleton cannot start until more hosts have learned who joined or left');
  }
  if (hasPredecessor(state, slot)) return normal(NORMAL_WAITS.stopping);
  return isTaken(state.voter, bid, uptimeOf(now)) ? normal(NORMAL_WAITS.taken) : null;
}

/** Explains a round that found no majority. */
export function explainDefeat({ votes }: Round): LeaseWait {
  const cast = new Set(votes.values());
  if (cast.has('taken')) return normal(NORMAL_WAITS.taken);
  return cast.has('abstain')
    ? normal(NORMAL_WAITS.abstained)
    : stuck("Too few hosts have voted for the singleton's lease");
}

function normal(text: string): LeaseWait {
  return { text, isNormal: true };
}

function stuck(text: string): LeaseWait {
  return { text, isNormal: false };
}

/** Dynos from before the type became a singleton hold no lease, so only facts reveal them. */
function hasPredecessor(state: PeerState, { app, type }: WantedSlot): boolean {
  const own = [...state.dynos.values()].map((life) => ({ ...life.slot, phase: phaseOf(life) }));
  const others = [...state.facts.values()]
    .filter(
      ({ peer, dynosLost }) =>
        dynosLost !== true && !['down', 'gone'].includes(verdictOf(state.membership, peer)),
    )
    .flatMap(({ dynos }) => dynos);
  return [...own, ...others].some((dyno) => dyno.app === app && dyno.type === type && hasProcess(dyno.phase));
}

function hasProcess(phase: DynoPhase): boolean {
  return phase !== 'fetching' && phase !== 'crashed';
}
