import { phaseOf } from '../dynos/life.ts';
import type { DynoPhase } from '../facts.ts';
import { hasRival } from '../leases/electorate.ts';
import type { Bid, Round } from '../leases/lease.ts';
import { isTaken } from '../leases/voter.ts';
import { NORMAL_WAITS } from '../limits/lease-waits.ts';
import { verdictOf } from '../membership/membership.ts';
import type { WantedSlot } from '../placement/types.ts';
import { uptimeOf } from '../step.ts';
import type { PeerState } from './state.ts';
import type { Work } from './work.ts';

/** Why it is useless or unsafe to ask for a new lease now; null if the peer may ask. */
export function leaseObstacle({ state, now }: Work, bid: Bid, slot: WantedSlot): string | null {
  const { peers, majority } = state.electorate;
  const reached = peers.filter(
    (peer) =>
      peer === state.self || (state.connected.has(peer) && verdictOf(state.membership, peer) === 'alive'),
  );
  if (reached.length < majority) {
    return `A singleton needs ${majority} of the ${peers.length} peers, but "${state.identity.name}" reaches only ${reached.length}`;
  }
  if (hasRival(state.electorate, state.facts)) {
    return 'A singleton cannot start until more peers have learned which hosts joined or left';
  }
  if (hasPredecessor(state, slot)) return NORMAL_WAITS.stopping;
  return isTaken(state.voter, bid, uptimeOf(now)) ? NORMAL_WAITS.taken : null;
}

/** Explains a round that found no majority. */
export function explainDefeat({ votes }: Round): string {
  const cast = new Set(votes.values());
  if (cast.has('taken')) return NORMAL_WAITS.taken;
  return cast.has('abstain') ? NORMAL_WAITS.abstained : "Too few peers have voted for the singleton's lease";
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
