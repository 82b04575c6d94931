/* Connects floating addresses to the peer. `src/network/floating/seat.ts` explains the protocol. */

import { dequal } from 'dequal';
import type { FloatingFact, PeerFacts } from '../facts.ts';
import { factOn } from '../network/floating/holders.ts';
import {
  hearSeat,
  isWanted,
  NEW_SEAT,
  seatFact,
  tendSeat,
  type Scene,
  type Seat,
  type SeatEvent,
} from '../network/floating/seat.ts';
import { successionOf, type Succession } from '../network/floating/succession.ts';
import type { PeerId } from '../ids.ts';
import type { FloatingAddress } from '../ledger/addresses/address-types.ts';
import { isRehearsal } from '../ledger/settings/standing.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import type { Place } from '../place.ts';
import { mayBelong } from './boot-part.ts';
import { dynoFacts } from './facts/dyno-facts.ts';
import { detect, isOut } from './membership-part.ts';
import { portTarget } from './routes/reach.ts';
import type { PeerState } from './state.ts';
import { isMadeFrom, withEntry, type Work } from './work.ts';
import { areDistant, isDivided } from '../network/floating/networks.ts';
import { placesIn } from './places-in.ts';

/** The first standby probes a holder that has been silent this long. The usual round takes longer as a cluster grows. */
const SILENCE_MS = 1_000;

export function onFloating(work: Work, address: string, event: SeatEvent): void {
  const { state, now } = work;
  const { seats } = state.floating;
  const [seat, floating] = [seats.get(address), state.fold.view.addresses.get(address)];
  if (seat === undefined || floating === undefined) return;
  const scene = sceneOf(work, floating, successionIn(state, floating));
  const next = hearSeat(seat, event, scene, now.mono);
  if (!dequal(next, seat))
    state.floating = { ...state.floating, seats: withEntry(seats, address, next), from: [] };
}

/** Runs after every event. */
export function tendFloating(work: Work): void {
  const { state, now } = work;
  const { view } = state.fold;
  const isUnused = view.addresses.size === 0 && state.floating.seats.size === 0;
  // The removal of the last address asks for one more pass, which clears the timer.
  if (isUnused && state.floating.dueAt === Infinity) return;
  watchHolders(work);
  const { facts: others, dynos, draining, stopping, verdictChanges } = state;
  const from = [
    view,
    others,
    dynos,
    draining,
    stopping,
    verdictChanges,
    state.own.portTally,
    state.own.disk,
    state.own.near,
    state.relayed,
    mayBelong(work),
  ];
  if (now.mono < state.floating.dueAt && isMadeFrom(state.floating.from, from)) return;
  const seats = new Map<string, Seat>();
  const watched = new Set<PeerId>();
  const facts: Record<string, FloatingFact> = {};
  const formerHolders: Record<string, readonly string[]> = {};
  let dueAt = Infinity;
  for (const floating of isOut(state) || isRehearsal(view) ? [] : view.addresses.values()) {
    const { address } = floating;
    const succession = successionIn(state, floating);
    const seat = state.floating.seats.get(address) ?? NEW_SEAT;
    const scene = sceneOf(work, floating, succession);
    const next = tendSeat(seat, scene, now.mono);
    const fact = seatFact(next.state, scene.isStopping);
    seats.set(address, next.state);
    if (fact !== null) facts[address] = fact;
    if (next.state.role.tag === 'taking' && succession.holder !== null)
      formerHolders[address] = others.get(succession.holder)?.hosts ?? [];
    dueAt = Math.min(dueAt, next.dueAt);
    for (const action of next.effects) work.effects.push({ tag: 'address', action, address });
    if (succession.holder !== null && succession.standbys[0] === state.self) watched.add(succession.holder);
  }
  const wanted = [...seats].filter(([, seat]) => isWanted(seat)).map(([address]) => address);
  if (!dequal(wanted, state.floating.wanted))
    work.effects.push({ tag: 'holdAddresses', addresses: wanted, formerHolders });
  const isNews = !dequal(facts, state.floating.facts);
  state.floating = {
    ...state.floating,
    seats,
    facts: isNews ? facts : state.floating.facts,
    wanted,
    watched: [...watched],
    watchAt: watched.size === 0 ? Infinity : Math.min(state.floating.watchAt, now.mono + SILENCE_MS),
    from,
    // Our own facts are an input too.
    dueAt: isNews ? now.mono : dueAt,
  };
}

function watchHolders(work: Work): void {
  const { state, now } = work;
  if (now.mono < state.floating.watchAt) return;
  let watchAt = now.mono + SILENCE_MS;
  for (const peer of state.floating.watched) {
    const dueAt = (state.membership.members.get(peer)?.heardAt ?? -Infinity) + SILENCE_MS;
    if (now.mono >= dueAt) detect(work, { tag: 'probe', peer });
    else watchAt = Math.min(watchAt, dueAt);
  }
  state.floating = { ...state.floating, watchAt };
}

/** `distant` are the live peers that might be on other networks. `ignored` are the same, once that is proven. */
type LocalSuccession = Succession & {
  readonly distant: ReadonlySet<PeerId>;
  readonly ignored: ReadonlySet<PeerId>;
};

function successionIn(state: PeerState, floating: FloatingAddress): LocalSuccession {
  const { address } = floating;
  const live = [...state.facts.values()].filter(({ peer }) => verdictOf(state.membership, peer) === 'alive');
  const { dynos, draining, relayed } = state;
  const own = { ...state.own, ...dynoFacts(dynos), draining, relayed, floating: state.floating.facts };
  const places = placesIn(state);
  const distant = new Set(
    live.filter((facts) => areDistant(places, address, own, facts)).map(({ peer }) => peer),
  );
  const isApart = state.floating.seats.get(address)?.isApart === true || isDivided(live, address);
  const ignored = isApart ? distant : new Set<PeerId>();
  const here = live.filter(({ peer }) => !ignored.has(peer));
  return { ...successionOf(state.fold.view, floating, [own, ...here]), distant, ignored };
}

function sceneOf(
  work: Work,
  { address, app }: FloatingAddress,
  { takers, distant, ignored }: LocalSuccession,
): Scene {
  const { self, facts, membership, stopping, floating } = work.state;
  const near = [...facts.values()].filter((each) => factOn(each, address)?.obstacle !== 'other-network');
  const termOf = (each: PeerFacts): number => factOn(each, address)?.term ?? -1;
  const isAlive = ({ peer }: PeerFacts): boolean => verdictOf(membership, peer) === 'alive';
  const dead = near.filter(({ peer }) => ['down', 'gone'].includes(verdictOf(membership, peer)));
  const claims = near
    .filter((each) => isAlive(each) && termOf(each) >= 0)
    .map((each) => ({ peer: each.peer, term: termOf(each) }));
  const turn = takers.indexOf(self);
  return {
    self,
    isStopping: stopping || (floating.isYielding && app === null),
    turn: turn < 0 || !mayBelong(work) ? null : turn,
    rivals: claims.filter(({ peer }) => !ignored.has(peer)),
    distant: claims.filter(({ peer }) => distant.has(peer)),
    termMax: Math.max(0, ...near.map(termOf)),
    deadTermMax: Math.max(-1, ...dead.map(termOf)),
    unsettled: near.filter((each) => !isAlive(each) || termOf(each) >= 0).map(({ peer }) => peer),
  };
}

/** Whether this peer holds an address that another is about to take, or has yet to say that it let go. */
export function isHandingOver(state: PeerState): boolean {
  return [...state.fold.view.addresses.values()].some((floating) => {
    const { address } = floating;
    if (!state.floating.wanted.includes(address)) return factOn(state.own, address)?.term !== undefined;
    return successionIn(state, floating).takers.length > 0;
  });
}

/** Where the agents listen that could take the address from this peer, best first. */
export function standbyPlaces(state: PeerState, address: string): readonly Place[] {
  const floating = state.fold.view.addresses.get(address);
  const standbys = floating === undefined ? [] : successionIn(state, floating).standbys;
  return standbys.flatMap((peer) => portTarget(state, peer)?.agent ?? []);
}
