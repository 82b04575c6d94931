import { expect, test } from 'vitest';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import { nextPlacementWake } from '../../../src/dynos/placement/plan.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import { dynoFact, peerAt, planFor, summary, wantedSlot } from '../../dynos/placement/builders.ts';

function volumeOn(peer: string, patch: Partial<SlotVolume> = {}): SlotVolume {
  return {
    volume: 'v1' as VolumeId,
    name: 'data',
    peer: peer as PeerId,
    copy: 'c1',
    path: '/app/data',
    stopped: null,
    ...patch,
  };
}

const pinned = wantedSlot('blog/web.1', { volumes: [volumeOn('pi')] });

test('only the peer that has a slot’s volume starts the slot', () => {
  const peers = [peerAt('ash'), peerAt('pi', { capacity: { memoryMiB: 1_024, cpus: 1 } })];
  const state = planFor('pi', [pinned], peers).state;
  expect(summary(planFor('pi', [pinned], peers, { at: 10_000, state }))).toEqual(['start web.1']);
  expect(summary(planFor('ash', [pinned], peers, { at: 60_000 }))).toEqual([]);
});

test('a draining peer still starts dynos whose volumes it has', () => {
  const peers = [peerAt('ash'), peerAt('pi', { draining: true })];
  const state = planFor('pi', [pinned], peers).state;
  expect(summary(planFor('pi', [pinned], peers, { at: 10_000, state }))).toEqual(['start web.1']);
});

test('no peer takes over a slot whose volume’s peer is down, and the reason names the volume and peer', () => {
  const pi = peerAt('pi', { dynos: [dynoFact(pinned)] }, 'down', 0);
  const plan = planFor('ash', [pinned], [peerAt('ash'), pi], { at: 600_000, members: 2 });
  expect(summary(plan)).toEqual([]);
  expect(plan.unplaced).toEqual([
    {
      tag: 'volume',
      peers: [expect.any(String)],
      slot: pinned.slot,
      reason:
        'Waiting for its volume "data" on "pi", which is not reachable. For the next step, run `kith doctor`',
    },
  ]);
  expect(nextPlacementWake(plan.state)).toBe(Infinity);
});

test('dynos stop and stay stopped while their volume is being copied', () => {
  const held = { ...pinned, volumes: [volumeOn('pi', { stopped: 'is being moved' })] };
  const running = dynoFact(pinned);
  const plan = planFor('pi', [held], [peerAt('ash'), peerAt('pi', { dynos: [running] })]);
  expect(summary(plan)).toEqual([`stop ${running.dyno} unwanted`]);
  const stopped = planFor('pi', [held], [peerAt('ash'), peerAt('pi')]);
  expect(summary(stopped)).toEqual([]);
  expect(stopped.unplaced.map(({ reason }) => reason)).toEqual(['Its volume "data" is being moved']);
});

test('the old dyno exits before its replacement starts', () => {
  const old = dynoFact(pinned, { generation: 'g0' });
  expect(summary(planFor('pi', [pinned], [peerAt('pi', { dynos: [old] })]))).toEqual([
    `stop ${old.dyno} replaced`,
  ]);
  const leaving = { ...old, phase: 'stopping' as const };
  expect(summary(planFor('pi', [pinned], [peerAt('pi', { dynos: [leaving] })]))).toEqual([]);
  expect(summary(planFor('pi', [pinned], [peerAt('pi')]))).toEqual(['start web.1']);
});

test('one of three dynos that share a volume keeps serving while the others are replaced', () => {
  const slots = [1, 2, 3].map((n) => wantedSlot(`blog/web.${n}`, { volumes: [volumeOn('pi')] }));
  const olds = slots.map((slot) => dynoFact(slot, { generation: 'g0' }));
  const [first, second] = olds;
  expect(summary(planFor('pi', slots, [peerAt('pi', { dynos: olds })]))).toEqual([
    `stop ${first?.dyno} replaced`,
    `stop ${second?.dyno} replaced`,
  ]);
});

test('mounting a volume moves the slot to its peer, starting the new dyno before stopping the old one', () => {
  const before = dynoFact(pinned, { generation: 'g0' });
  const peers = [peerAt('ash', { dynos: [before] }), peerAt('pi')];
  expect(summary(planFor('pi', [pinned], peers))).toEqual(['start web.1']);
  expect(summary(planFor('ash', [pinned], peers))).toEqual([]);
  const after = [peerAt('ash', { dynos: [before] }), peerAt('pi', { dynos: [dynoFact(pinned)] })];
  expect(summary(planFor('ash', [pinned], after))).toEqual([`stop ${before.dyno} moved`]);
});

test('a slot with volumes on two peers does not run, and the reason explains why', () => {
  const torn = wantedSlot('blog/web.1', { volumes: [volumeOn('pi'), volumeOn('ash', { name: 'more' })] });
  const { unplaced } = planFor('pi', [torn], [peerAt('ash'), peerAt('pi')]);
  expect(unplaced[0]?.reason).toContain('"data" and "more" are on different hosts');
});
