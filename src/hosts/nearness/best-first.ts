/*
 * The one way to choose a peer. The caller keeps the peers that can do the job, and lists what it prefers.
 * Only the slots of dynos have another ranking, which all peers compute in each plan: `src/dynos/placement/rank.ts`.
 */

import type { PeerId } from '../../ids.ts';
import type { Places } from './places.ts';

type Candidate = { readonly peer: PeerId };

/** True, or a higher number, is better. */
export type Preference<Host = Candidate> = (host: Host) => number | boolean;

/** A peer whose place is not known yet ranks between near and far ones. */
const UNPLACED_SCORE = 0.5;

/** Each preference breaks the ties of the one before. The lowest id breaks the last tie, so all peers agree. */
export function bestFirst<Host extends Candidate>(
  hosts: readonly Host[],
  preferences: readonly Preference<NoInfer<Host>>[],
): readonly PeerId[] {
  return hosts
    .map((host) => ({ peer: host.peer, scores: preferences.map((scoreOf) => Number(scoreOf(host))) }))
    .sort((a, b) => compareScores(a.scores, b.scores) || (a.peer < b.peer ? -1 : 1))
    .map(({ peer }) => peer);
}

/** Prefers the place that has the most of `anchors`. It has no effect in a cluster in one place. */
export function nearTo(places: Places, anchors: readonly PeerId[]): Preference {
  const placed = anchors.filter((peer) => places.has(peer));
  if (placed.length === 0) return () => 0;
  const byPlace = Map.groupBy(placed, (peer) => places.get(peer));
  return ({ peer }) => (places.has(peer) ? (byPlace.get(places.get(peer))?.length ?? 0) : UNPLACED_SCORE);
}

function compareScores(a: readonly number[], b: readonly number[]): number {
  const at = a.findIndex((score, i) => score !== b[i]);
  return (b[at] ?? 0) - (a[at] ?? 0);
}
