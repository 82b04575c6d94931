import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { BlobId, PeerId, VolumeId } from '../../../src/ids.ts';
import { planOpen } from '../../../src/dynos/placement/plan-open.ts';
import { planOwn } from '../../../src/dynos/placement/plan-own.ts';
import { SlotIndex } from '../../../src/dynos/placement/slot-index.ts';
import type { PlacementInput, WantedSlot } from '../../../src/dynos/placement/types.ts';
import { dynoFact, peerAt, planFor, summary, wantedSlot, wantedSlots } from './builders.ts';

const ME = 'a' as PeerId;
const SLOTS = [...wantedSlots('blog', 'web', 3), ...wantedSlots('shop', 'worker', 2)];
const VOLUME = { volume: 'v' as VolumeId, name: 'data', peer: ME, copy: '1', path: '/data', stopped: null };
const VARIANTS: readonly Partial<WantedSlot>[] = [
  { generation: 'g2' },
  { arch: 'arm64' },
  { singleton: true },
  { slug: 'slug-2' as BlobId },
  { volumes: [VOLUME] },
  { volumes: [VOLUME], generation: 'g2' },
  { volumes: [{ ...VOLUME, stopped: 'is being moved' }] },
];
const PHASES = ['up', 'up', 'fetching', 'starting', 'crashed', 'stopping'] as const;
const DYNOS = SLOTS.flatMap((slot) => PHASES.map((phase) => dynoFact(slot, { phase })));

/** Each edit changes one slot, or one thing about one peer. All other objects stay the same. */
const edits = fc.oneof(
  fc.record({ slot: fc.constantFrom(...SLOTS), variant: fc.constantFrom(null, {}, ...VARIANTS) }),
  ...[
    fc.record({ dyno: fc.constantFrom(...DYNOS) }),
    fc.record({ facts: fc.record({ dynos: fc.shuffledSubarray(DYNOS, { maxLength: 4 }) }) }),
    fc.record({ verdict: fc.constantFrom('alive', 'unreachable', 'down', 'gone', null) }),
    fc.record({
      facts: fc.constantFrom(
        { draining: true },
        { arch: 'arm64' },
        { shy: SLOTS.map(({ slot }) => slot) },
        { draining: false, arch: 'x64', shy: [] },
      ),
    }),
  ].map((change) => fc.record({ peer: fc.constantFrom('a', 'b', 'c', 'd'), change: fc.oneof(change) })),
);
type Edit = typeof edits extends fc.Arbitrary<infer Value> ? Value : never;

function edited(input: PlacementInput, edit: Edit): PlacementInput {
  if ('slot' in edit) {
    const wanted = input.wanted.filter(({ slot }) => slot !== edit.slot.slot);
    if (edit.variant !== null) wanted.push({ ...edit.slot, ...edit.variant });
    return { ...input, wanted: wanted.sort((a, b) => (a.slot < b.slot ? -1 : 1)) };
  }
  const { change } = edit;
  const peer = input.peers.find(({ facts }) => facts.peer === edit.peer) ?? peerAt(edit.peer);
  const peers = input.peers.filter((each) => each !== peer);
  if ('facts' in change) peers.push({ ...peer, facts: { ...peer.facts, ...change.facts } });
  else if ('dyno' in change) {
    const dynos = [...new Set(peer.facts.dynos).symmetricDifference(new Set([change.dyno]))];
    peers.push({ ...peer, facts: { ...peer.facts, dynos } });
  } else if (edit.peer === ME) return input;
  else if (change.verdict !== null) peers.push({ ...peer, verdict: change.verdict });
  return { ...input, peers };
}

function forHistories(check: (inputs: readonly PlacementInput[]) => void): void {
  const property = fc.property(fc.array(edits, { minLength: 20, maxLength: 40 }), (history) => {
    let input: PlacementInput = { me: ME, members: 4, wanted: SLOTS, peers: [peerAt(ME)] };
    check(history.map((edit) => (input = edited(input, edit))));
  });
  fc.assert(property, { seed: 14, numRuns: 40 });
}

test('an index that followed any history equals one built from scratch', () => {
  forHistories((inputs) => {
    const index = new SlotIndex();
    for (const input of inputs) deepStrictEqual(index.snapshot(input), new SlotIndex().snapshot(input));
  });
});

test('planning the unsettled slots gives the same result as planning all', () => {
  const plan = (input: PlacementInput, isAll: boolean): unknown => {
    const snapshot = new SlotIndex().snapshot(input);
    const unsettled = isAll ? new Set(SLOTS.map(({ slot }) => slot)) : snapshot.unsettled;
    const wanted = input.wanted.filter(({ slot }) => unsettled.has(slot));
    const context = {
      snapshot: { ...snapshot, unsettled },
      wanted,
      brake: null,
      resting: new Map(),
      now: 5_000,
    };
    return [planOwn(context, input), planOpen(context, new Map())];
  };
  forHistories((inputs) => {
    for (const input of inputs) deepStrictEqual(plan(input, false), plan(input, true));
  });
});

test('only the slot that lacks a dyno is unsettled', () => {
  const peers = [peerAt(ME, { dynos: SLOTS.slice(1).map((slot) => dynoFact(slot)) })];
  const { unsettled } = new SlotIndex().snapshot({ me: ME, members: 1, wanted: SLOTS, peers });
  expect([...unsettled]).toEqual(['blog/web.1']);
});

test('peers that have seen only their own dynos exit agree on the best peer', () => {
  const slot = wantedSlot('blog/web.1');
  const dynos = [dynoFact(slot, { phase: 'stopping' })];
  const plan = (me: string, other: string): readonly string[] =>
    summary(planFor(me, [slot], [peerAt(me), peerAt(other, { dynos })]));
  expect([...plan('a', 'b'), ...plan('b', 'a')]).toHaveLength(1);
});

test('with many cold slugs, a new one is prefetched after a pause', () => {
  const slots = wantedSlots('blog', 'web', 200, { slug: 'old' as BlobId });
  const fresh = wantedSlot('shop/web.1', { slug: 'new' as BlobId });
  const peers = [peerAt(ME), peerAt('b', { dynos: [...slots, fresh].map((slot) => dynoFact(slot)) })];
  const first = planFor(ME, slots, peers);
  const paused = planFor(ME, [...slots, fresh], peers, { state: first.state, at: 1 });
  const later = planFor(ME, [...slots, fresh], peers, { state: paused.state, at: paused.state.wakeAt });
  expect([first, paused, later].map(summary)).toEqual([['warm old'], [], ['warm new']]);
});
