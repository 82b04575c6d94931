import type { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import type { PeerId } from '../../ids.ts';
import type { Verdict } from '../../facts.ts';
import { nextRandom } from '../../prng.ts';
import type { Now } from '../../step.ts';
import { CONFIRMATIONS } from './timing.ts';
import type { Evidence, MembershipEffect, Rumour } from './types.ts';

/** What we know and believe of one other peer. Times are mono ms. */
export type Member = {
  readonly peer: PeerId;
  /** The highest incarnation seen; 0 until we first hear of the peer. */
  readonly incarnation: number;
  readonly status: Rumour['state'];
  /** The peer reported a lower incarnation than we have seen, so its disk was rolled back. */
  readonly isBehind: boolean;
  /** The peer is proven `down`: its ports refused connections. */
  readonly proven: boolean;
  readonly connected: boolean;
  /** We have heard from the peer since it last connected and since our last failed probe. */
  readonly reachable: boolean;
  readonly heardAt: number;
  /** When our last probe of it began. */
  readonly askedAt: number;
  readonly lostAt: number;
  readonly rttMs: number | null;
  /** The least round trip on the current connection, and how many were measured. */
  readonly leastRttMs: number | null;
  readonly rttSamples: number;
  /** The latest samples, and the distance that follows from them; see `round-trips.ts`. */
  readonly roundTripsMs: readonly number[];
  readonly distanceMs: number;
  readonly isOnLan: boolean;
  /** The ping that is being measured. */
  readonly timed: { readonly n: number; readonly sentAt: number } | null;
  /** Our latest sample, until a ping has passed it on. */
  readonly untoldMs: number | null;
  readonly suspicion: Suspicion | null;
  /** Each observer's port check in this incarnation, including our own. */
  readonly findings: ReadonlyMap<PeerId, Evidence['found']>;
  /** The end of the grace period for an agent restart. Set once per restart; no dynos move until then. */
  readonly restartingUntil: number | null;
  /** Set once, when we find the agent listening before our first link to it; see `isLinking`. */
  readonly linkingUntil: number | null;
  /** When to check the peer's ports next; null while it is connected, down or gone. */
  readonly portsDueAt: number | null;
  /** Null while the agent answers; see `router-watch.ts`. */
  readonly router: RouterWatch | null;
  readonly verdict: Verdict;
  readonly verdictAt: number;
};

type RouterWatch = {
  /** When the agent fell silent. */
  readonly since: number;
  /** When to ask next; null once no answer matters. */
  readonly dueAt: number | null;
  readonly isOn: boolean;
  /** When it last answered, or `since`. */
  readonly onAt: number;
  readonly servesUntil: number;
};

export type Suspicion = { readonly since: number; readonly by: readonly PeerId[] };

/** A ping that is waiting for its ack and, after `directUntil`, also for the helpers' responses. */
export type Probe = {
  readonly n: number;
  readonly target: PeerId;
  readonly sentAt: number;
  readonly directUntil: number;
  /** Null until the helpers were asked. */
  readonly indirectUntil: number | null;
  /** Helpers that were asked and have not answered. */
  readonly silent: readonly PeerId[];
};

/** A ping that we sent for another peer. */
export type Relay = {
  readonly n: number;
  readonly origin: PeerId;
  readonly originN: number;
  readonly target: PeerId;
  readonly until: number;
};

/** A queued gossip item and its remaining number of transmissions. */
export type Outgoing<T> = { readonly news: T; readonly left: number };

export type Roster = {
  /** Connected members that are alive or suspect. These can act as helpers and receive gossip. */
  readonly companions: readonly PeerId[];
  /** The companions that are reachable, and the rest. */
  readonly heard: readonly PeerId[];
  readonly silent: readonly PeerId[];
  readonly reachable: number;
  /** How many of the reachable members are at a distance. */
  readonly distant: number;
};

/** Past records of all members whose last contact was at `until` or earlier, stalest first. Contact times only rise. */
export type Shortlist = { readonly until: number; readonly members: readonly Member[] };

export type MembershipState = {
  readonly self: PeerId;
  readonly incarnation: number;
  /** This peer has announced that it is leaving. It no longer probes or refutes rumours. */
  readonly left: boolean;
  readonly random: number;
  readonly sequence: number;
  /** All members except this peer. */
  readonly members: ChunkedMap<PeerId, Member>;
  /** Members with a running timer. Time alone changes no other member. */
  readonly watched: readonly PeerId[];
  /** Null until needed, and again after a change that affects them; see `roster.ts`. */
  readonly roster: Roster | null;
  readonly shortlist: Shortlist | null;
  /** Null before the first event. */
  readonly nextProbeAt: number | null;
  readonly probes: readonly Probe[];
  readonly relays: readonly Relay[];
  readonly rumours: ReadonlyMap<PeerId, Outgoing<Rumour>>;
  /** By observer and peer. */
  readonly evidence: ReadonlyMap<string, Outgoing<Evidence>>;
  readonly nextGossipAt: number;
  /** Lifeguard's local health score; 0 is healthy. */
  readonly health: number;
  /** We accuse no peer before this time, because our own stall may explain its silence. */
  readonly doubtUntil: number;
  /** When the next tick is due. */
  readonly wakeAt: number;
};

/**
 * A mutable copy of the state, plus the effects so far. `draftOf` creates one for each step, so that the rules can be
 * written as plain assignments. Members and messages inside it are replaced, never mutated.
 */
export type Draft = {
  readonly now: number;
  readonly isOverloaded: boolean;
  readonly self: PeerId;
  incarnation: number;
  left: boolean;
  random: number;
  sequence: number;
  members: ChunkedMap<PeerId, Member>;
  /** Also holds the members that this step has changed. */
  readonly watched: PeerId[];
  roster: Roster | null;
  shortlist: Shortlist | null;
  nextProbeAt: number | null;
  probes: readonly Probe[];
  relays: readonly Relay[];
  readonly rumours: Map<PeerId, Outgoing<Rumour>>;
  readonly evidence: Map<string, Outgoing<Evidence>>;
  nextGossipAt: number;
  health: number;
  doubtUntil: number;
  readonly effects: MembershipEffect[];
};

// Both copies name their fields: a spread that adds or omits fields costs more than the rest of a step.
export function draftOf(state: MembershipState, now: Now): Draft {
  return {
    now: now.mono,
    isOverloaded: now.isOverloaded === true,
    self: state.self,
    incarnation: state.incarnation,
    left: state.left,
    random: state.random,
    sequence: state.sequence,
    members: state.members,
    roster: state.roster,
    shortlist: state.shortlist,
    nextProbeAt: state.nextProbeAt,
    probes: state.probes,
    relays: state.relays,
    nextGossipAt: state.nextGossipAt,
    health: state.health,
    doubtUntil: state.doubtUntil,
    watched: [...state.watched],
    rumours: new Map(state.rumours),
    evidence: new Map(state.evidence),
    effects: [],
  };
}

export function stateOf(draft: Draft, wakeAt: number): MembershipState {
  return {
    self: draft.self,
    incarnation: draft.incarnation,
    left: draft.left,
    random: draft.random,
    sequence: draft.sequence,
    members: draft.members,
    roster: draft.roster,
    shortlist: draft.shortlist,
    nextProbeAt: draft.nextProbeAt,
    probes: draft.probes,
    relays: draft.relays,
    rumours: draft.rumours,
    evidence: draft.evidence,
    nextGossipAt: draft.nextGossipAt,
    health: draft.health,
    doubtUntil: draft.doubtUntil,
    watched: watchedMembers(draft)
      .filter(hasTimer)
      .map(({ peer }) => peer),
    wakeAt,
  };
}

/** The members that have a timer or have changed in this step, in the order of the member list. */
export function watchedMembers({ watched, members }: Draft): readonly Member[] {
  if (watched.length > 1) watched.sort((a, b) => members.indexOf(a) - members.indexOf(b));
  return watched.map((peer) => members.get(peer)).filter((member) => member !== undefined);
}

function hasTimer({ suspicion, portsDueAt, router, verdict }: Member): boolean {
  return suspicion !== null || portsDueAt !== null || router?.dueAt != null || verdict === 'restarting';
}

const NO_SAMPLES: readonly number[] = [];

/** A member we have not heard from yet. It starts unreachable, and becomes suspect if no peer can reach it. */
export function newMember(peer: PeerId, now: number): Member {
  return {
    peer,
    incarnation: 0,
    status: 'alive',
    isBehind: false,
    proven: false,
    connected: false,
    reachable: false,
    heardAt: -Infinity,
    askedAt: -Infinity,
    lostAt: -Infinity,
    rttMs: null,
    leastRttMs: null,
    rttSamples: 0,
    roundTripsMs: NO_SAMPLES,
    distanceMs: 0,
    isOnLan: false,
    timed: null,
    untoldMs: null,
    suspicion: null,
    findings: new Map(),
    restartingUntil: null,
    linkingUntil: null,
    portsDueAt: null,
    router: null,
    verdict: 'unreachable',
    verdictAt: now,
  };
}

/** Updates a member's record. Does nothing for a non-member. */
export function change(draft: Draft, peer: PeerId, patch: Partial<Omit<Member, 'peer'>>): void {
  const member = draft.members.get(peer);
  if (member === undefined) return;
  const next = { ...member, ...patch };
  draft.members = draft.members.with(peer, next);
  if (!draft.watched.includes(peer)) draft.watched.push(peer);
  const standsAsBefore = next.connected === member.connected && next.status === member.status;
  if (!standsAsBefore) draft.shortlist = null;
  if (!standsAsBefore || next.reachable !== member.reachable) draft.roster = null;
}

/** Picks up to `count` distinct peers at random. */
export function draw(draft: Draft, peers: readonly PeerId[], count: number): readonly PeerId[] {
  const pool = [...peers];
  const drawn: PeerId[] = [];
  while (drawn.length < count && pool.length > 0) {
    const random = nextRandom(draft.random);
    draft.random = random.state;
    drawn.push(...pool.splice(Math.floor(random.value * pool.length), 1));
  }
  return drawn;
}

/** The number of members, including this peer. */
export function clusterSize(state: { readonly members: ReadonlyMap<PeerId, Member> }): number {
  return state.members.size + 1;
}

/** Whether we never had a link to the member, and enough other peers are alive to suspect it and confirm that. */
function isLeftToOthers(draft: Draft, { peer, connected, lostAt }: Member): boolean {
  if (connected || lostAt !== -Infinity) return false;
  let others = 0;
  for (const other of draft.members.values()) {
    const isRunning = other.connected || (other.linkingUntil ?? -Infinity) > -Infinity;
    if (other.peer !== peer && other.status === 'alive' && isRunning) others += 1;
    if (others > CONFIRMATIONS) return true;
  }
  return false;
}

/**
 * Whether our first link to a running agent is still to come. Until then we only confirm what other peers suspect. After
 * a power cut our helpers lack links too, so a probe would fail, and the rumours would take the time that handshakes need.
 */
export function isLinking(draft: Draft, member: Member): boolean {
  const isExpected = member.status === 'alive' && draft.now < (member.linkingUntil ?? -Infinity);
  return isExpected && isLeftToOthers(draft, member);
}
