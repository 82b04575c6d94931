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
import { isVolumeBid, leasableVolumes, type Bidder } from '../../dynos/leases/volume-lease.ts';
import { NORMAL_VOLUME_WAITS, NORMAL_WAITS, type LeaseWait } from '../../lib/limits/lease-waits.ts';

type Words = {
  readonly subject: string;
  readonly lease: string;
  readonly wayOut: string;
  readonly waits: { readonly taken: string; readonly abstained: string };
};

/**
 * Why it is useless or unsafe to ask for a new lease now; null if the peer may ask.
 * @param slot the singleton's slot; null for a volume
 */
export function leaseObstacle({ state, now }: Work, bid: Bid, slot: WantedSlot | null): LeaseWait | null {
  const { peers, majority } = state.electorate;
  const reached = peers.filter(
    (peer) =>
      peer === state.self || (state.connected.has(peer) && verdictOf(state.membership, peer) === 'alive'),
  );
  const { subject, wayOut, waits } = wordsFor(state, bid);
  if (reached.length < majority) {
    return stuck(
      `${subject} needs ${majority} of the ${peers.length} hosts, but "${state.identity.name}" reaches only ${reached.length}${wayOut}`,
    );
  }
  if (hasRival(state.electorate, state.facts)) {
    return stuck(`${subject} cannot start until more hosts have learned who joined or left${wayOut}`);
  }
  if (slot !== null && hasPredecessor(state, slot)) return normal(NORMAL_WAITS.stopping);
  return isTaken(state.voter, bid, uptimeOf(now)) ? normal(waits.taken) : null;
}

/** Explains a round that found no majority. */
export function explainDefeat(state: PeerState, bid: Bid, { votes }: Round): LeaseWait {
  const { lease, wayOut, waits } = wordsFor(state, bid);
  const cast = new Set(votes.values());
  if (cast.has('taken')) return normal(waits.taken);
  return cast.has('abstain')
    ? normal(waits.abstained)
    : stuck(`Too few hosts have voted for ${lease}${wayOut}`);
}

export function explainEnd(state: PeerState, bidder: Bidder, isTakenOver: boolean = false): string {
  const { lease } = wordsFor(state, bidder);
  return isTakenOver ? `Another copy takes over ${lease}` : `Too few hosts renewed ${lease}`;
}

function normal(text: string): LeaseWait {
  return { text, isNormal: true };
}

function stuck(text: string): LeaseWait {
  return { text, isNormal: false };
}

function wordsFor({ fold }: PeerState, bidder: Bidder): Words {
  if (!isVolumeBid(bidder))
    return { subject: 'A singleton', lease: "the singleton's lease", wayOut: '', waits: NORMAL_WAITS };
  const owned = leasableVolumes(fold.view.apps).get(bidder.slot);
  const name = owned === undefined ? 'a volume' : `volume "${owned.volume.name}"`;
  const wayOut =
    owned === undefined
      ? ''
      : `. If the other hosts are off, run \`kith volumes:replicate ${owned.volume.name} --failover manual -a ${owned.app.name}\``;
  const subject = `With automatic failover, a dyno on ${name}`;
  return { subject, lease: `the lease of ${name}`, wayOut, waits: NORMAL_VOLUME_WAITS };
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
