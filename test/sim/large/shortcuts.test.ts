import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { PeerFacts } from '../../../src/facts.ts';
import { vectorOf } from '../../../src/ledger/author-logs.ts';
import { factVersions } from '../../../src/peer/ledger-part.ts';
import { mayConcernUs } from '../../../src/peer/dynos/routine-news.ts';
import { digestOf } from '../../../src/peer/sync-digest.ts';
import { beginWork } from '../../../src/peer/work.ts';
import type { SimPeer } from '../sim-peer.ts';
import { Sim } from '../sim.ts';
import { startSettled } from './start-settled.ts';

const sim = new Sim({ seed: 1, peers: 5, kinds: [] });
startSettled(sim, 10);
const [us, other] = sim.peers as [SimPeer, SimPeer];

test('the digest hashes the text that every version hashes', () => {
  const { state } = us;
  const parts = [vectorOf(state.logs), factVersions(beginWork(state, us.now()))];
  const text = JSON.stringify(parts.map((part) => Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))));
  const expected = createHash('sha256').update(text).digest('base64').slice(0, 22);
  expect(digestOf(state)).toBe(expected);
  expect(digestOf({ ...state, electorate: { ...state.electorate, peers: [] } })).toBe(expected);
});

test('news waits only if it frees no slot and contests none of ours', () => {
  const { own } = other.state;
  const concerns = (change: Partial<PeerFacts>): boolean =>
    mayConcernUs(us.state, own, { ...own, ...change });
  expect(concerns({ load: 3, blobs: [] })).toBe(false);
  expect(concerns({ dynos: own.dynos.map((dyno) => ({ ...dyno, phase: 'starting' })) })).toBe(false);
  expect(concerns({ dynos: own.dynos.map((dyno) => ({ ...dyno, phase: 'stopping' })) })).toBe(true);
  expect(concerns({ dynos: [...own.dynos, ...us.state.own.dynos] })).toBe(true);
  expect(concerns({ shy: own.dynos.map(({ slot }) => slot) })).toBe(true);
  expect(concerns({ draining: true })).toBe(true);
  expect(concerns({ dynosLost: true })).toBe(true);
});
