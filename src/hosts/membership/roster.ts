/* Lists derived from the members. They are kept between steps, so that a usual step does not read every member. */

import type { PeerId } from '../../ids.ts';
import type { Draft, Member, Roster, Shortlist } from './state.ts';

/** About how many probes one pass over the members prepares. */
const SHORTLIST_LENGTH = 64;

export function rosterOf(draft: Draft): Roster {
  if (draft.roster !== null) return draft.roster;
  const [companions, heard, silent]: [PeerId[], PeerId[], PeerId[]] = [[], [], []];
  let [reachable, distant] = [0, 0];
  for (const member of draft.members.values()) {
    if (member.reachable) reachable += 1;
    if (member.reachable && member.distanceMs > 0) distant += 1;
    if (!member.connected || !mayLive(member)) continue;
    companions.push(member.peer);
    (member.reachable ? heard : silent).push(member.peer);
  }
  draft.roster = { companions, heard, silent, reachable, distant };
  return draft.roster;
}

/** The peers longest out of contact, among those that are connected (even if down) or are alive or suspect. */
export function stalest(draft: Draft): readonly PeerId[] {
  const listed = draft.shortlist === null ? [] : stalestIn(draft, draft.shortlist);
  if (listed.length > 0) return listed;
  const members = [...draft.members.values()].filter((member) => member.connected || mayLive(member));
  const until = new Float64Array(members.map(contactAt)).sort()[SHORTLIST_LENGTH] ?? Infinity;
  const next = members.filter((member) => contactAt(member) <= until);
  draft.shortlist = { until, members: next.sort((a, b) => contactAt(a) - contactAt(b) || 0) };
  return stalestIn(draft, draft.shortlist);
}

/** Also drops the members that were contacted since the list was made. */
function stalestIn(draft: Draft, { until, members }: Shortlist): readonly PeerId[] {
  let since = until;
  let peers: PeerId[] = [];
  const kept: Member[] = [];
  let read = 0;
  for (const past of members) {
    if (contactAt(past) > since) break;
    read += 1;
    const at = contactAt(draft.members.get(past.peer) as Member);
    if (at <= until) kept.push(past);
    if (at < since) peers = [];
    since = Math.min(since, at);
    if (at === since) peers.push(past.peer);
  }
  draft.shortlist = { until, members: kept.concat(members.slice(read)) };
  return peers.sort();
}

function contactAt({ heardAt, askedAt }: Member): number {
  return Math.max(heardAt, askedAt);
}

function mayLive({ status }: Member): boolean {
  return status === 'alive' || status === 'suspect';
}
