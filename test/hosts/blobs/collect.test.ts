import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cautiousTime } from '../../../src/hosts/blobs/cautious-clock.ts';
import { blobsToRemove, type CollectInput } from '../../../src/hosts/blobs/collect.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';

const DAY_MS = 24 * 3_600_000;
const PEERS = Array.from({ length: 6 }, (_, n) => `peer-${n}` as PeerId);

function input(more: Partial<CollectInput>): CollectInput {
  return {
    me: 'peer-0' as PeerId,
    held: [],
    inReach: new Set(),
    inUse: new Set(),
    holders: () => [],
    budgetBytes: 1_000_000,
    now: 10 * DAY_MS,
    ...more,
  };
}

function blob(id: string, since = 0, bytes = 100): CollectInput['held'][number] {
  return { id: id as BlobId, bytes, since };
}

test('keeps an unreferenced blob for a day, because its release may still arrive', () => {
  const held = [blob('old', 8 * DAY_MS), blob('new', 10 * DAY_MS - 1_000)];
  expect(blobsToRemove(input({ held }))).toEqual(['old']);
});

test('keeps a needed blob while under budget, however many peers have it', () => {
  const held = [blob('slug')];
  expect(blobsToRemove(input({ held, inReach: new Set(['slug']), holders: () => PEERS }))).toEqual([]);
});

test('keeps the slug of a running dyno regardless of the budget', () => {
  const held = [blob('slug')];
  const found = blobsToRemove(
    input({ held, inUse: new Set(['slug']), holders: () => PEERS, budgetBytes: 0 }),
  );
  expect(found).toEqual([]);
});

test('three holders keep a blob regardless of their budgets', () => {
  const names = fc.uniqueArray(fc.string({ minLength: 1 }), { minLength: 1, maxLength: 10 });
  fc.assert(
    fc.property(names, fc.subarray(PEERS, { minLength: 1 }), (blobs, peers) => {
      const kept = new Map(blobs.map((id) => [id, 0]));
      for (const me of peers) {
        const gone = new Set<string>(
          blobsToRemove(
            input({
              me,
              held: blobs.map((id) => blob(id)),
              inReach: new Set(blobs),
              holders: () => peers.filter((peer) => peer !== me),
              budgetBytes: 0,
            }),
          ),
        );
        for (const id of blobs) if (!gone.has(id)) kept.set(id, (kept.get(id) ?? 0) + 1);
      }
      for (const copies of kept.values()) expect(copies).toBe(Math.min(3, peers.length));
    }),
    { seed: 1 },
  );
});

test('removes a superseded slug at once, unless it was built again or is needed', () => {
  const at = 10 * DAY_MS;
  const held = [blob('old', at - 3), blob('needed', at - 3), blob('newest', at - 2), blob('again', at - 1)];
  const successors = new Map(held.map(({ id }) => [id, 'newest' as BlobId]));
  expect(blobsToRemove(input({ held, successors, inReach: new Set(['needed', 'newest']) }))).toEqual(['old']);
});

test('expiry follows a jump of the clock only after a week', () => {
  const day = 24 * 3_600_000;
  const { readings } = cautiousTime([], { mono: 0, wall: 0 });
  expect(cautiousTime(readings, { mono: day, wall: 400 * day }).wall).toBe(day);
  expect(cautiousTime(readings, { mono: 8 * day, wall: 407 * day }).wall).toBe(407 * day);
});
