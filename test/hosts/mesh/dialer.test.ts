import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type DialerEvent,
  type DialerState,
  nextDialAt,
  RETRY,
  startDialer,
  stepDialer,
} from '../../../agent/hosts/mesh/dialer.ts';
import type { PeerId } from '../../../src/ids.ts';

const self = 'm' as PeerId;
const later = 'z' as PeerId; // Our id is lower, so we dial first.
const earlier = 'a' as PeerId;
const half = (): number => 0.5;

function members(...peers: PeerId[]): DialerEvent {
  return { tag: 'members', members: peers.map((peer) => ({ peer, addrs: [`/of/${peer}`] })) };
}

/** Applies timed events. Returns the state, and what each step dialled or cancelled. */
function play(events: readonly (readonly [number, DialerEvent])[], state: DialerState = startDialer(self)) {
  const effects: string[] = [];
  let current = state;
  for (const [now, event] of events) {
    const step = stepDialer(current, event, now, half);
    current = step.state;
    effects.push(...step.effects.map(({ tag, peer }) => `${now} ${tag} ${peer}`));
  }
  return { state: current, effects };
}

test('dials a new member with a higher id immediately, and lets one with a lower id dial first', () => {
  const { state, effects } = play([[0, members(self, later, earlier)]]);
  expect(effects).toEqual(['0 dial z']);
  expect(nextDialAt(state)).toBe(1500);
  expect(play([[1500, { tag: 'tick' }]], state).effects).toEqual(['1500 dial a']);
});

test('does not dial a member until it has an address', () => {
  const { state, effects } = play([[0, { tag: 'members', members: [{ peer: later, addrs: [] }] }]]);
  expect(effects).toEqual([]);
  expect(nextDialAt(state)).toBe(Infinity);
  const step = stepDialer(state, { tag: 'learned', peer: later, addrs: ['/new'] }, 10, half);
  expect(step.effects).toMatchObject([{ tag: 'dial', peer: later, addrs: ['/new'] }]);
});

test('redials an unreachable peer indefinitely, at most 15 s apart', () => {
  let { state } = play([[0, members(later)]]);
  let now = 0;
  const waits: number[] = [];
  for (let round = 0; round < 100; round += 1) {
    ({ state } = play([[now, { tag: 'failed', peer: later }]], state));
    const at = nextDialAt(state);
    waits.push(at - now);
    now = at;
    const { state: next, effects } = play([[now, { tag: 'tick' }]], state);
    expect(effects).toEqual([`${now} dial z`]);
    state = next;
  }
  expect(waits[0]).toBe(375);
  expect(waits[1]).toBe(750);
  expect(Math.max(...waits)).toBeLessThanOrEqual(RETRY.maxMs);
});

test('skips the backoff when an address is learned or another lost peer returns', () => {
  const other = 'y' as PeerId;
  const lost: [number, DialerEvent][] = [
    [0, members(later, other)],
    ...Array.from({ length: 8 }, (_, n): [number, DialerEvent][] => [
      [n * 20_000, { tag: 'failed', peer: later }],
      [n * 20_000, { tag: 'failed', peer: other }],
      [n * 20_000 + 15_001, { tag: 'tick' }],
    ]).flat(),
    [200_000, { tag: 'failed', peer: later }],
    [200_000, { tag: 'failed', peer: other }],
  ];
  const { state } = play(lost);
  expect(nextDialAt(state)).toBeGreaterThan(205_000);

  const moved: DialerEvent = {
    tag: 'members',
    members: [
      { peer: later, addrs: ['/of/z', '/moved'] },
      { peer: other, addrs: ['/of/y'] },
    ],
  };
  expect(nextDialAt(play([[200_001, moved]], state).state)).toBe(200_126);
  expect(nextDialAt(play([[200_001, { tag: 'up', peer: other }]], state).state)).toBe(200_126);
});

test('tries an address learned during a dial as soon as that dial fails', () => {
  const moved: DialerEvent = { tag: 'members', members: [{ peer: later, addrs: ['/of/z', '/moved'] }] };
  const { state } = play([
    [0, members(later)],
    [1_000, { tag: 'relayed', peer: later }],
    [1_001, moved],
    [4_000, { tag: 'failed', peer: later }],
  ]);
  expect(nextDialAt(state)).toBe(4_125);
  // The next failure backs off as usual.
  const next = play(
    [
      [4_125, { tag: 'tick' }],
      [8_000, { tag: 'failed', peer: later }],
    ],
    state,
  );
  expect(nextDialAt(next.state)).toBe(30_500);
});

test('stops dialling when linked, resumes when the link is lost, and forgets removed members', () => {
  const { effects } = play([
    [0, members(later)],
    [5, { tag: 'up', peer: later }],
    [6, { tag: 'failed', peer: later }],
    [7, { tag: 'tick' }],
    [100, { tag: 'down', peer: later }],
    [101, { tag: 'members', members: [] }],
    [102, { tag: 'down', peer: later }],
    [99_999, { tag: 'tick' }],
  ]);
  expect(effects).toEqual(['0 dial z', '5 cancel z', '100 dial z', '101 cancel z']);
});

test('runs at most eight dials, never dials a linked peer, and eventually dials every lost peer', () => {
  const peers = Array.from({ length: 20 }, (_, index) => `${index < 10 ? 'a' : 'z'}${index}` as PeerId);
  const peer = fc.constantFrom(...peers);
  const event = fc.oneof(
    fc.record({ tag: fc.constantFrom('up' as const, 'down' as const, 'failed' as const), peer }),
    fc.constant<DialerEvent>({ tag: 'tick' }),
    fc.subarray(peers).map((some) => members(...some)),
  );
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat({ max: 3000 }), event), { maxLength: 80 }), (script) => {
      let state = play([[0, members(...peers)]]).state;
      let now = 0;
      const check = (): void => {
        const states = [...state.targets.values()].map((target) => target.state);
        expect(states.filter((one) => one === 'dialing').length).toBeLessThanOrEqual(8);
      };
      for (const [wait, next] of script) {
        now += wait;
        const step = stepDialer(state, next, now, half);
        for (const effect of step.effects) {
          const isLost = next.tag === 'down' && next.peer === effect.peer;
          if (effect.tag === 'dial' && !isLost) expect(state.targets.get(effect.peer)?.state).not.toBe('up');
        }
        state = step.state;
        check();
      }
      // From here on every dial succeeds, so all peers should soon be linked.
      for (let round = 0; round < 60; round += 1) {
        now += 1000;
        state = stepDialer(state, { tag: 'tick' }, now, half).state;
        for (const [id, target] of state.targets)
          if (target.state === 'dialing') state = stepDialer(state, { tag: 'up', peer: id }, now, half).state;
      }
      expect([...state.targets.values()].every((target) => target.state === 'up')).toBe(true);
    }),
  );
});

test('reduces concurrency and extends the timeout after a first dial times out', () => {
  const many = Array.from({ length: 20 }, (_, at) => ({ peer: `z${at}` as PeerId, addrs: ['/a'] }));
  const start = play([[0, { tag: 'members', members: many }]]);
  expect(start.effects).toHaveLength(4);
  const slow = 'z0' as PeerId;
  const late = stepDialer(start.state, { tag: 'failed', peer: slow, isLate: true }, 4_000, half);
  expect(late.effects).toEqual([]);
  expect(late.state.width).toBe(2);
  const alone = play([[0, members(later)]]).state;
  const failed = stepDialer(alone, { tag: 'failed', peer: later, isLate: true }, 4_000, half).state;
  const again = stepDialer(failed, { tag: 'tick' }, 5_000, half);
  expect(again.effects).toMatchObject([{ tag: 'dial', peer: later, patienceMs: 8_000 }]);
});

test('dials a relayed peer less often, and immediately when the relayed link is lost', () => {
  let { state } = play([
    [0, members(later)],
    [0, { tag: 'relayed', peer: later }],
    [10, { tag: 'failed', peer: later }],
  ]);
  expect(nextDialAt(state)).toBeGreaterThan(RETRY.maxMs);
  ({ state } = play([[20, { tag: 'down', peer: later }]], state));
  expect(nextDialAt(state)).toBe(Infinity); // A dial is pending.
});

test('redials all lost peers when one responds, restarting pending dials', () => {
  const other = 'z9' as PeerId;
  let { state } = play([
    [0, { tag: 'members', members: [later, other].map((peer) => ({ peer, addrs: ['/a'] })) }],
  ]);
  let now = 2_000;
  for (let tries = 0; tries < 4; tries += 1) {
    for (const peer of [later, other]) ({ state } = stepDialer(state, { tag: 'failed', peer }, now, half));
    now += RETRY.maxMs;
    ({ state } = stepDialer(state, { tag: 'tick' }, now, half));
  }
  expect([...state.targets.values()].map((target) => target.state)).toEqual(['dialing', 'dialing']);
  const news = stepDialer(state, { tag: 'answers', peer: later }, now, half);
  expect(news.effects).toEqual([
    { tag: 'cancel', peer: later },
    { tag: 'cancel', peer: other },
  ]);
  expect(stepDialer(news.state, { tag: 'tick' }, now + 250, half).effects).toMatchObject([
    { tag: 'dial', peer: later },
    { tag: 'dial', peer: other },
  ]);
});

test('peers that start together each dial their successors first', () => {
  const { effects } = play([[0, members(...(['z', 'q', 'a', 'y', 'n', 'p', 'o'] as PeerId[]))]]);
  expect(effects).toEqual(['0 dial n', '0 dial o', '0 dial p', '0 dial q']);
});

test('dials an open port at once, even while silent hosts hold every place', () => {
  const { state } = play([[0, members(...(['n', 'o', 'p', 'q', 'z'] as PeerId[]))]]);
  expect(play([[1, { tag: 'open', peer: later }]], state).effects).toEqual(['1 dial z']);
});

test.each(['broken', 'failed'] as const)(
  'relays wait only once for an open port whose dial ends as %s',
  (tag) => {
    const { state, effects } = play([
      [0, members(later)],
      [1, { tag: 'open', peer: later }],
      [2, { tag, peer: later }],
      [3, { tag: 'open', peer: later }],
    ]);
    expect(effects).toEqual(['0 dial z', '2 detour z']);
    expect(state.targets.get(later)?.path).toBe('broken');
  },
);

test('keeps a handshake with a host that booted late when other hosts return', () => {
  let { state } = play([[0, members(later)]]);
  for (const now of [0, 20_000, 40_000, 60_000])
    ({ state } = play(
      [
        [now, { tag: 'failed', peer: later, isInconclusive: true }],
        [now + 19_000, { tag: 'tick' }],
      ],
      state,
    ));
  const { effects } = play(
    [
      [80_000, { tag: 'open', peer: later }],
      [80_001, { tag: 'answers', peer: later }],
    ],
    state,
  );
  expect(effects).toEqual([]);
});

test('after handshakes that stall, other addresses come first, and even an overloaded agent turns to relays', () => {
  let { state } = play([[0, { tag: 'members', members: [{ peer: later, addrs: ['a', 'b', 'c'] }] }]]);
  const seen: string[] = [];
  const step = (now: number, event: DialerEvent) => {
    const next = stepDialer(state, event, now, () => 0);
    state = next.state;
    seen.push(...next.effects.map((effect) => (effect.tag === 'dial' ? effect.addrs.join('') : effect.tag)));
  };
  for (const now of [0, 20_000, 40_000]) {
    step(now, { tag: 'open', peer: later });
    step(now + 16_000, { tag: 'failed', peer: later, isLate: true, isInconclusive: true });
  }
  expect(seen).toEqual(['bca', 'cab', 'detour']);
});
