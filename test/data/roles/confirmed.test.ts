import { expect, test } from 'vitest';
import type { PeerId } from '../../../src/ids.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import { freshVotes } from '../../../src/data/roles/ballot.ts';
import { inSync } from '../../../src/data/roles/changes.ts';
import { confirmedOf } from '../../../src/data/roles/confirmed.ts';
import {
  beginTurn,
  learnConfirmed,
  type VoterState,
  type VoterTurn,
  type VoterWorld,
} from '../../../src/data/roles/voting.ts';

const ROLES = inSync(firstRoles({ peer: 'a' as PeerId, copy: '1' }), null);

test.each([
  ['once a minute while it rises', (second: number) => second, 10],
  ['only once while it stands still', () => 7, 1],
])('a voter stores the confirmed position %s', (_, positionAt, writes) => {
  let state: VoterState = { votes: freshVotes(ROLES), spans: new Map(), steppedAt: 0 };
  const stored = new Set();
  for (let second = 1; second <= 600; second += 1) {
    const turn: VoterTurn = beginTurn(state, { now: second * 1_000, canPersist: true } as VoterWorld);
    learnConfirmed(turn, null, positionAt(second));
    ({ state } = turn);
    stored.add(state.votes);
  }
  expect([stored.size, confirmedOf(state)]).toEqual([writes, positionAt(600)]);
});
