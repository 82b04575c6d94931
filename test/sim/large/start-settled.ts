import { ChunkedMap } from '../../../src/lib/collections/chunked-map.ts';
import { beginLife } from '../../../src/dynos/life/life.ts';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import { electorateOf } from '../../../src/dynos/leases/electorate.ts';
import { type Member, type MembershipState, newMember } from '../../../src/hosts/membership/state.ts';
import { periodMs } from '../../../src/hosts/membership/timing.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { createPlacement, type PlacementState, planPlacement } from '../../../src/dynos/placement/plan.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { meshAt, type SimPeer } from '../sim-peer.ts';
import type { Sim } from '../sim.ts';
import { sharedLedger } from './shared-ledger.ts';

/** Long enough for each agent to publish its facts twice. */
const INTRODUCTION_MS = 200;
/** Peers must differ in when they last heard from a member, or all would probe the same one at once. */
const CONTACT_AGES = 32;

/**
 * Starts a cluster in which all peers are connected, know each other's facts and run an equal share of the dynos.
 * Getting there by messages would take several steps for each pair of peers. The peers begin with the same immutable
 * fold, facts and address book. Each applies later changes by itself. They also share one `SlotIndex`, which is a cache.
 */
export function startSettled(sim: Sim, dynos: number): void {
  const { peers, network } = sim;
  const ledger = sharedLedger(peers, dynos);
  const { logs, fold, hlc } = ledger.state;
  const addresses = new Map(
    peers.map(({ peer, address }) => [peer, [{ addr: meshAt(address ?? ''), workedAt: hlc.ms }]]),
  );
  const { members } = fold.view;
  const shared = {
    logs,
    fold,
    hlc,
    addresses,
    membersTold: members,
    electorate: electorateOf(members),
    placement: createPlacement(),
  };
  const records = peers.map(liveRecords);
  spreadDynos(peers, ledger.state);
  for (const peer of peers) {
    peer.standing = 'member';
    peer.disk.records.delete('incarnation');
    peer.start((state) => ({ ...state, ...shared, membership: acquainted(sim, state.membership, records) }));
    peer.disk.base = ledger.disk;
  }
  sim.run(INTRODUCTION_MS / 2);
  prefetch(peers, ledger.state, shared.placement);
  sim.run(INTRODUCTION_MS / 2);
  for (const peer of peers) network.add(peer);
  network.connectAll();
  const published = peers.map(({ peer, state }) => [peer, state.own] as const);
  for (const peer of peers) {
    const facts = ChunkedMap.from(published.filter(([other]) => other !== peer.peer));
    peer.assume({ facts, connected: new Set(facts.keys()), placeFrom: 0, firstLinkAt: 0 });
  }
}

function spreadDynos(peers: readonly SimPeer[], { fold, hlc }: PeerState): void {
  for (const [i, slot] of wantedSlots(fold.view).entries()) {
    const peer = peers[i % peers.length] as SimPeer;
    const dyno = uuidOf('dyno', slot.slot) as DynoId;
    const life = beginLife({ dyno, slot, claimedAt: hlc, crashes: 0 }, peer.now()).state;
    const { processes } = peer.runtime;
    processes.set(dyno, {
      life,
      port: 30_000 + processes.size,
      isUp: true,
      isEnding: false,
      isUnheardOf: false,
    });
    peer.disk.blobs.add(slot.slug);
  }
}

/** Gives each peer the slugs that its first plan would prefetch. */
function prefetch(hosts: readonly SimPeer[], { fold }: PeerState, placement: PlacementState): void {
  const peers = hosts.map(({ state }) => ({ facts: state.own, verdict: 'alive' as const, verdictAt: 0 }));
  const input = { wanted: wantedSlots(fold.view), peers, members: peers.length };
  for (const host of hosts) {
    const { actions } = planPlacement(placement, { ...input, me: host.peer }, host.now());
    for (const action of actions) if (action.tag === 'warm') host.disk.blobs.add(action.slot.slug);
    host.dispatch({ tag: 'blobs', held: [...host.disk.blobs].sort() });
  }
}

function liveRecords({ peer }: SimPeer): readonly Member[] {
  const live = { incarnation: 1, connected: true, reachable: true, verdict: 'alive' } as const;
  const member = { ...newMember(peer, 0), ...live };
  return Array.from({ length: CONTACT_AGES }, (_, age) => ({ ...member, heardAt: -1_000 * age }));
}

function acquainted(
  { random }: Sim,
  state: MembershipState,
  records: readonly (readonly Member[])[],
): MembershipState {
  const others = records
    .map((ages) => random.pick(ages) as Member)
    .filter(({ peer }) => peer !== state.self)
    .map((member): [PeerId, Member] => [member.peer, member]);
  const nextProbeAt = INTRODUCTION_MS + random.between(1, periodMs(records.length));
  return { ...state, members: ChunkedMap.from(others), nextProbeAt, wakeAt: nextProbeAt };
}
