import { expect, test } from 'vitest';
import type { PeerId } from '../../../src/ids.ts';
import type { Roles } from '../../../src/ledger/volumes/roles-types.ts';
import { firstRoles, isNewer } from '../../../src/ledger/volumes/roles.ts';
import {
  beginBallot,
  freshVotes,
  requestOf,
  vote,
  votersOf,
  type VoteMessage,
} from '../../../src/data/roles/ballot.ts';
import { forced, inSync, outOfSync, swapped, withFollower } from '../../../src/data/roles/changes.ts';
import { Random } from '../../sim/random.ts';

const [A, B, C] = ['a', 'b', 'c'] as [PeerId, PeerId, PeerId];
const ROLES = inSync(withFollower(firstRoles({ peer: A, copy: '1' }), { peer: B, copy: '2' }), C);
const WISHES = new Map([
  [A, outOfSync(ROLES)],
  [B, swapped(ROLES, 'failover')],
]);

/** Primary and follower compete, while messages are lost, doubled and reordered. Returns the primaries that were chosen. */
function duel(seed: number, isForgetful = false): ReadonlySet<PeerId> {
  const random = new Random(seed);
  const voters = [A, B, C].map((peer) => ({ peer, votes: freshVotes(ROLES) }));
  const sent: { from: PeerId; message: VoteMessage }[] = [];
  for (let step = 0; step < 80; step += 1) {
    const voter = random.pick(voters.filter(({ votes }) => votes.roles === ROLES));
    if (voter === undefined) break;
    const { peer } = voter;
    const heard = random.pick(sent.filter(({ from }) => from !== peer).slice(-random.int(1, 12)));
    if (isForgetful && random.chance(0.1)) voter.votes = freshVotes(ROLES);
    if (peer !== C && random.chance(0.15)) voter.votes = beginBallot(voter.votes, peer);
    else if (heard) voter.votes = vote(voter.votes, peer, heard.message, WISHES.get(peer) ?? null);
    const { votes } = voter;
    if (votes.roles === ROLES)
      sent.push({ from: peer, message: { kind: requestOf(votes, peer) ?? 'tell', votes } });
  }
  return new Set(voters.flatMap(({ votes: { roles } }) => (roles === ROLES ? [] : roles.primary.peer)));
}

const SEEDS = Array.from({ length: 5_000 }, (_, at) => at + 1);

test('either the primary or the follower wins, never both', () => {
  const outcomes = new Set(SEEDS.map((seed) => [...duel(seed)].join()));
  expect([...outcomes].filter(Boolean).sort()).toEqual(['a', 'b']);
});

test('both can win if voters do not store their votes', () => {
  expect(SEEDS.some((seed) => duel(seed, true).size === 2)).toBe(true);
});

test('a follower that is out of sync has no vote and cannot be promoted', () => {
  expect([votersOf(outOfSync(ROLES)), swapped(outOfSync(ROLES), 'failover')]).toEqual([[A], null]);
});

test('a forced promotion beats later versions, and the same one of two always wins', () => {
  const later = (roles: Roles): Roles => outOfSync(outOfSync(roles));
  const [first, second] = [forced(ROLES, ROLES.primary), forced(ROLES, { peer: B, copy: '2', slot: 2 })];
  expect([isNewer(first, later(ROLES)), isNewer(second, later(first)), second.overruled]).toEqual([
    true,
    true,
    ['1'],
  ]);
});
