import { expect, test } from 'vitest';
import {
  type DetoursEvent,
  type DetoursState,
  nextAskAt,
  RETRY,
  startDetours,
  stepDetours,
} from '../../../agent/hosts/mesh/detours.ts';
import type { PeerId } from '../../../src/ids.ts';

const [self, lost, r1, r2, r3] = ['a', 'z', 'r1', 'r2', 'r3'] as unknown as readonly [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];

/** Applies timed events. Returns the state, and which peers were dialled through which relays. */
function play(
  events: readonly (readonly [number, DetoursEvent])[],
  state: DetoursState = startDetours(self),
) {
  const asked: { readonly at: number; readonly peer: PeerId; readonly relays: readonly PeerId[] }[] = [];
  let current = state;
  for (const [at, event] of events) {
    const step = stepDetours(current, event, at, () => 0.5);
    current = step.state;
    asked.push(...step.effects.map(({ peer, relays }) => ({ at, peer, relays })));
  }
  return { state: current, asked };
}

/** A fully linked cluster in which every other peer can relay. */
function linked(): DetoursState {
  const peers = [lost, r1, r2, r3];
  return play([
    [0, { tag: 'members', peers: [self, ...peers] }],
    ...peers.map((peer) => [1, { tag: 'up', peer }] as const),
    ...[r1, r2, r3].map((peer) => [2, { tag: 'relay', peer }] as const),
  ]).state;
}

test('dials a lost member through two relays per round, rotating them and backing off', () => {
  let { state } = play([[1_000, { tag: 'down', peer: lost, relay: null }]], linked());
  const relays: PeerId[] = [];
  let waitMs = 0;
  for (let round = 0; round < 12; round += 1) {
    const at = nextAskAt(state);
    const next = play([[at, { tag: 'tick' }]], state);
    expect(next.asked).toHaveLength(1);
    expect(next.asked[0]?.relays).toHaveLength(2);
    if (round < 2) relays.push(...(next.asked[0]?.relays ?? []));
    ({ state } = next);
    waitMs = nextAskAt(state) - at;
  }
  expect(new Set(relays)).toEqual(new Set([r1, r2, r3]));
  expect(waitMs).toBeGreaterThanOrEqual(0.8 * RETRY.maxMs);
  expect(waitMs).toBeLessThanOrEqual(RETRY.maxMs);
});

test('stops trying relays once there is a link or no relay is left', () => {
  const down = play([[1_000, { tag: 'down', peer: lost, relay: null }]], linked()).state;
  expect(nextAskAt(play([[1_100, { tag: 'up', peer: lost }]], down).state)).toBe(Infinity);
  const alone = [r1, r2, r3].map((peer) => [1_100, { tag: 'down', peer, relay: null }] as const);
  expect(nextAskAt(play(alone, down).state)).toBe(Infinity);
  expect(nextAskAt(play([[1_100, { tag: 'members', peers: [self, r1] }]], down).state)).toBe(Infinity);
});

test('tries the relay of a lost link last', () => {
  for (const broken of [r1, r2, r3]) {
    const { state } = play([[1_000, { tag: 'down', peer: lost, relay: broken }]], linked());
    const { asked } = play([[nextAskAt(state), { tag: 'tick' }]], state);
    expect(asked[0]?.relays).not.toContain(broken);
  }
});

test('tries a returning relay soon, regardless of the backoff', () => {
  let { state } = play([[1_000, { tag: 'down', peer: lost, relay: null }]], linked());
  for (let round = 0; round < 10; round += 1)
    ({ state } = play([[nextAskAt(state), { tag: 'tick' }]], state));
  const now = nextAskAt(state) - RETRY.maxMs + 1;
  const back = play(
    [
      [now, { tag: 'down', peer: r1, relay: null }],
      [now, { tag: 'up', peer: r1 }],
      [now, { tag: 'relay', peer: r1 }],
    ],
    state,
  );
  expect(nextAskAt(back.state) - now).toBeLessThan(3_000);
});
