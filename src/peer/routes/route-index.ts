import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { AppId, PeerId } from '../../ids.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import { routerPlaces } from './reach.ts';
import { localCandidate, remoteCandidate, type RouteCandidate } from './route-targets.ts';
import type { PeerState } from '../state.ts';
import { isMadeFrom } from '../work.ts';
import { areNear } from '../../hosts/nearness/places.ts';
import { placesIn } from '../places-in.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';

/** Peers that receive traffic. A `restarting` peer's router and dynos keep running without its agent. */
const ROUTED_VERDICTS = new Set(['alive', 'restarting']);

type PeerDynos = {
  readonly from: readonly unknown[];
  readonly places: ReturnType<typeof routerPlaces>;
  readonly isFar: boolean;
  /** Its agent has just fallen silent, and there is no verdict on its host yet. */
  readonly isSuspect: boolean;
  readonly byApp: ReadonlyMap<AppId, readonly DynoFact[]>;
};

/** The dynos that may receive traffic, by peer and app. */
export type RouteIndex = {
  readonly dynos: PeerState['dynos'];
  readonly local: ReadonlyMap<AppId, readonly DynoLife[]>;
  readonly remote: ReadonlyMap<PeerId, PeerDynos>;
};

export const EMPTY_INDEX: RouteIndex = { dynos: new Map(), local: new Map(), remote: new Map() };

/** Reads only the dynos of the peers that changed. */
export function nextIndex(last: RouteIndex, state: PeerState): RouteIndex {
  const { dynos } = state;
  const remote = new Map<PeerId, PeerDynos>();
  const places = placesIn(state);
  for (const [peer, facts] of state.facts) {
    if (ROUTED_VERDICTS.has(verdictOf(state.membership, peer)) || isSuspected(state, peer))
      remote.set(peer, peerDynos(last.remote.get(peer), state, facts, !areNear(places, state.self, peer)));
  }
  const local =
    dynos === last.dynos
      ? last.local
      : Map.groupBy(
          dynos.values().filter(({ slot }) => !isTestDyno(slot)),
          ({ slot }) => slot.app,
        );
  return { dynos, local, remote };
}

/** The apps whose dynos may differ between two indexes. */
export function changedApps(last: RouteIndex, next: RouteIndex): Set<AppId> {
  const changed = new Set(differing(last.local, next.local));
  for (const peer of new Set([...last.remote.keys(), ...next.remote.keys()])) {
    const [before, after] = [last.remote.get(peer), next.remote.get(peer)];
    if (before === after) continue;
    const apps =
      before &&
      after &&
      before.isFar === after.isFar &&
      before.isSuspect === after.isSuspect &&
      JSON.stringify(before.places) === JSON.stringify(after.places)
        ? differing(before.byApp, after.byApp)
        : [...(before?.byApp.keys() ?? []), ...(after?.byApp.keys() ?? [])];
    for (const app of apps) changed.add(app);
  }
  return changed;
}

/**
 * The known dynos of each of `apps`, local ones first. Those of a suspected peer count only if no other can do their
 * work. Its router may well answer, and routers notice by themselves if it does not.
 */
export function candidatesOf(
  { local, remote }: RouteIndex,
  self: PeerId,
  apps: ReadonlySet<AppId>,
): ReadonlyMap<AppId, readonly RouteCandidate[]> {
  const found = new Map<AppId, RouteCandidate[]>();
  for (const app of apps) found.set(app, local.get(app)?.map((life) => localCandidate(self, life)) ?? []);
  const suspects = new Map<AppId, RouteCandidate[]>();
  for (const [peer, { byApp, places, isFar, isSuspect }] of remote) {
    for (const app of apps.intersection(byApp)) {
      if (isSuspect && !suspects.has(app)) suspects.set(app, []);
      const dynos = (isSuspect ? suspects : found).get(app);
      for (const fact of byApp.get(app) ?? []) dynos?.push(remoteCandidate(peer, places, fact, isFar));
    }
  }
  for (const [app, dynos] of suspects) {
    const others = found.get(app) ?? [];
    others.push(...dynos.filter((dyno) => isLastRoute(dyno, others)));
  }
  return found;
}

function isLastRoute(
  { phase, type, replica, target }: RouteCandidate,
  others: readonly RouteCandidate[],
): boolean {
  if (phase !== 'up' || target.canary === true) return false;
  // A follower has the same type, but takes no clients.
  if (replica?.role === 'primary') return true;
  return !others.some((other) => other.type === type && other.phase === 'up' && other.target.canary !== true);
}

function isSuspected({ membership }: PeerState, peer: PeerId): boolean {
  const member = membership.members.get(peer);
  return member?.verdict === 'unreachable' && member.heardAt > -Infinity;
}

function peerDynos(
  last: PeerDynos | undefined,
  state: PeerState,
  facts: PeerFacts,
  isFar: boolean,
): PeerDynos {
  const isSuspect = isSuspected(state, facts.peer);
  const from = [facts, isFar, isSuspect, state.linkEnds.get(facts.peer), state.identity];
  if (last !== undefined && isMadeFrom(last.from, from)) return last;
  return { from, isFar, isSuspect, places: routerPlaces(state, facts), byApp: dynosByApp(facts) };
}

type Groups = ReadonlyMap<AppId, readonly unknown[]>;

function* differing(before: Groups, after: Groups): Iterable<AppId> {
  if (before === after) return;
  for (const [app, dynos] of after) if (!isMadeFrom(before.get(app) ?? [], dynos)) yield app;
  for (const app of before.keys()) if (!after.has(app)) yield app;
}
