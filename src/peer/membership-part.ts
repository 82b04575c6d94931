import type { PeerId } from '../ids.ts';
import { shortened } from '../hosts/membership/gossip.ts';
import { stepMembership } from '../hosts/membership/membership.ts';
import { isRouterOn } from '../hosts/membership/router-watch.ts';
import type { MembershipEvent, RouterState } from '../hosts/membership/types.ts';
import { mirroredIn } from '../data/live-copies/plan-feeds.ts';
import { holdersOf } from '../ledger/volumes/holders.ts';
import { setAsking, stopAnswering } from './facts/ask-facts.ts';
import { greet } from './greeting.ts';
import { syncAlongProbe } from './ledger-part.ts';
import { isLongOutdated, memberIdsIn } from './peer-statuses.ts';
import { portTarget } from './routes/reach.ts';
import type { PeerState } from './state.ts';
import { withoutEntry, type Work } from './work.ts';

/** Passes an event to the failure detector and translates its effects into peer effects. */
export function detect(work: Work, event: MembershipEvent): void {
  const { state, now } = work;
  const next = stepMembership(state.membership, event, now, (peer) => holdsCopyOf(state, peer));
  const isNewPeriod = next.state.nextProbeAt !== state.membership.nextProbeAt;
  state.membership = next.state;
  for (const effect of next.effects) {
    switch (effect.tag) {
      case 'send': {
        // A site's old hosts would not learn from a short ping that this peer is back.
        const message = isLongOutdated(state, effect.to) ? effect.message : shortened(effect.message);
        work.effects.push({ tag: 'send', to: effect.to, message: { t: 'swim', message } });
        break;
      }
      case 'probePorts': {
        const target = portTarget(state, effect.peer);
        if (target !== null) work.effects.push({ tag: 'probePorts', target });
        break;
      }
      case 'askRouter':
      case 'challenge':
        work.effects.push(effect);
        break;
      case 'distance':
        // The route table follows this counter, and carries the distances.
        state.verdictChanges += 1;
        break;
      case 'verdict':
        state.verdictChanges += 1;
        work.replan = true;
        // A stalled connection recovers long after the network does. Reconnecting is faster.
        if (effect.verdict === 'down' && state.connected.has(effect.peer))
          work.effects.push({ tag: 'challenge', peer: effect.peer });
        break;
      case 'incarnation':
        work.effects.push({ tag: 'persist', ops: [], records: { incarnation: effect.incarnation } });
        state.own = { ...state.own, incarnation: effect.incarnation };
        state.ownFrom = [];
        break;
    }
  }
  if (isNewPeriod) syncAlongProbe(work);
}

/** A live copy does not take over while its writer's router is on, however long that lasts. */
function holdsCopyOf({ fold, self }: PeerState, writer: PeerId): boolean {
  return mirroredIn(fold.view.apps).some(
    ({ volume }) => volume.place.peer === writer && holdersOf(volume).some(({ peer }) => peer === self),
  );
}

/** A host whose last news was a broken disk gets no time to recover from a stall. */
export function onRouterAnswer(work: Work, peer: PeerId, found: RouterState): void {
  const isBroken = (work.state.facts.get(peer)?.disk?.trouble ?? 'full') !== 'full';
  const wasOn = isRouterOn(work.state.membership, peer);
  detect(work, { tag: 'router', peer, found: isBroken && found === 'serving' ? 'on' : found });
  if (wasOn !== isRouterOn(work.state.membership, peer)) work.state.verdictChanges += 1;
}

export function onConnected(work: Work, peer: PeerId): void {
  work.state.connected = new Set(work.state.connected).add(peer);
  detect(work, { tag: 'connected', peer });
  greet(work, peer);
}

export function onDisconnected(work: Work, peer: PeerId): void {
  const connected = new Set(work.state.connected);
  connected.delete(peer);
  work.state.connected = connected;
  setAsking(work, peer, null);
  stopAnswering(work, peer);
  detect(work, { tag: 'disconnected', peer });
}

/** Passes the ledger's member changes to the failure detector and the mesh, and drops the facts of removed peers. */
export function followMembers(work: Work): void {
  const { state } = work;
  const members = state.fold.view.members;
  if (members === state.membersTold && (state.copyOf === null || state.stopping)) return;
  state.membersTold = members;
  detect(work, { tag: 'members', peers: companionsOf(state) });
  for (const member of members.values()) {
    if (member.state === 'member' || member.peer === state.self) continue;
    if (state.facts.has(member.peer)) state.facts = withoutEntry(state.facts, member.peer);
  }
  pushMembers(work);
}

/** Tells the mesh which peers to stay connected to. */
export function pushMembers(work: Work): void {
  const { state } = work;
  const members = companionsOf(state)
    .filter((peer) => peer !== state.self)
    .map((peer) => ({ peer, addrs: (state.addresses.get(peer) ?? []).map(({ addr }) => addr) }));
  work.effects.push({ tag: 'members', members });
}

/** All members, including this peer. Empty once this peer is out of the cluster, since no member would accept it. */
function companionsOf(state: PeerState): readonly PeerId[] {
  return isOut(state) ? [] : memberIdsIn(state);
}

/** Whether this peer was removed from the cluster. It then runs and writes nothing, but keeps its data. */
export function isRemoved({ fold, self }: Pick<PeerState, 'fold' | 'self'>): boolean {
  return fold.view.members.get(self)?.state === 'removed';
}

/** Whether this peer is out of the cluster, because it was removed or is a copy of a running member. */
export function isOut(state: Pick<PeerState, 'fold' | 'self' | 'copyOf'>): boolean {
  return state.copyOf !== null || isRemoved(state);
}

export function isMember(work: Work, peer: PeerId): boolean {
  return work.state.fold.view.members.get(peer)?.state === 'member';
}
