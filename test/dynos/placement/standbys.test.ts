import { expect, test } from 'vitest';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { RANK_DELAY_MS } from '../../../src/dynos/placement/plan-open.ts';
import type { PlacementPeer, WantedSlot } from '../../../src/dynos/placement/types.ts';
import { dynoFact, peerAt, planFor, summary, wantedSlot } from './builders.ts';

const names = Array.from({ length: 40 }, (_, at) => `p${at}`);
const slots = names.map((name) => wantedSlot(`${name}/web.1`, { slug: name as BlobId }));
const ROOMIEST = 'p1';

/** Each peer runs the app that has its name. */
function cluster(): readonly PlacementPeer[] {
  return names.map((name, at) => {
    const capacity = { memoryMiB: name === ROOMIEST ? 65_536 : 8_192, cpus: 4 };
    return peerAt(name, { capacity, dynos: [dynoFact(slots[at] as WantedSlot)], blobs: [] });
  });
}

function who(action: string, peers: readonly PlacementPeer[]): readonly string[] {
  return names.filter((me) => summary(planFor(me, slots, peers)).includes(action));
}

function afterLoss(holders: readonly string[]): readonly PlacementPeer[] {
  return cluster().map(({ facts }) => {
    const blobs = holders.includes(facts.name) ? ['p0' as BlobId] : [];
    return peerAt(facts.name, { ...facts, blobs }, facts.name === 'p0' ? 'gone' : 'alive');
  });
}

test('in a large cluster, two peers prefetch each slug and no peer prefetches many', () => {
  const peers = cluster();
  const plans = names.map((me) => summary(planFor(me, slots, peers)));
  expect(plans.flat().sort()).toEqual([...names, ...names].map((name) => `warm ${name}`).sort());
  expect(Math.max(...plans.map(({ length }) => length))).toBeLessThan(12);
});

test('a standby takes over first, and the roomiest peer follows if neither does', () => {
  const standbys = who('warm p0', cluster());
  const peers = afterLoss(standbys);
  expect(who('start web.1', peers)).toEqual([expect.toBeOneOf([...standbys])]);
  const { state } = planFor(ROOMIEST, slots, peers);
  expect(state.wakeAt).toBe(2 * RANK_DELAY_MS);
  expect(summary(planFor(ROOMIEST, slots, peers, { state, at: state.wakeAt }))).toContain('start web.1');
});

test('the roomiest peer takes a slot whose standbys lack the slug', () => {
  expect(who('start web.1', afterLoss([]))).toEqual([ROOMIEST]);
});

test('draining standbys leave the slot to one other peer', () => {
  const standbys = who('warm p0', cluster());
  const peers = afterLoss(standbys).map((peer) => ({
    ...peer,
    facts: { ...peer.facts, draining: standbys.includes(peer.facts.name) },
  }));
  expect(who('start web.1', peers)).toEqual([ROOMIEST]);
});

test('a pinned slot starts only on its peer, whoever has the slug', () => {
  const pin = { peer: 'p7' as PeerId, name: 'p7', isRemoved: false, devices: [] };
  const pinned = slots.with(0, { ...(slots[0] as WantedSlot), pin });
  const peers = afterLoss(names.filter((name) => name !== 'p7'));
  expect(names.filter((me) => summary(planFor(me, pinned, peers)).includes('start web.1'))).toEqual(['p7']);
});
