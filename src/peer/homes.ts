import type { AppId, PeerId } from '../ids.ts';
import type { Command } from '../ledger/command.ts';
import { homeKey, rendezvousOrder } from '../ledger/home.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { ownFacts } from './facts/facts-part.ts';
import { memberIdsIn } from './peer-statuses.ts';
import type { Work } from './work.ts';

/** The command's home peer, which serialises concurrent writes: the first live peer in rendezvous order. */
export function homeOf(work: Work, command: Command): PeerId {
  const { state } = work;
  const key = homeKey(state.fold.view, command);
  return key === null ? state.self : homeOfKey(work, key);
}

/** Whether this peer writes the app's release attempts and merges. A home whose disk takes no data could store none. */
export function tendsReleases(work: Work, app: AppId): boolean {
  const troubled = [ownFacts(work), ...work.state.facts.values()].filter(
    ({ disk }) => disk?.trouble !== undefined,
  );
  return homeOfKey(work, app, new Set(troubled.map(({ peer }) => peer))) === work.state.self;
}

/** @param without peers to skip, unless there are no others */
export function homeOfKey(work: Work, key: string, without: ReadonlySet<PeerId> = new Set()): PeerId {
  const { state } = work;
  const live = memberIdsIn(state).filter((peer) => peer === state.self || isReachable(work, peer));
  const able = live.filter((peer) => !without.has(peer));
  return rendezvousOrder(key, able.length > 0 ? able : live)[0] ?? state.self;
}

export function isReachable({ state }: Work, peer: PeerId): boolean {
  return state.connected.has(peer) && verdictOf(state.membership, peer) === 'alive';
}
