import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Ticket } from '../../../src/network/routing/backlog.ts';
import { DynoQueue } from '../../../src/network/routing/dyno-queue.ts';

const TICK_MS = 10;

type Visit = {
  readonly at: number;
  readonly ms: number;
  /** It needs one of the dyno's workers. Otherwise it only waits, as a long poll does. */
  readonly works?: true;
  readonly callsItself?: true;
  readonly patienceMs?: number;
  sentAt?: number;
  answeredAt?: number;
  hasLeft?: true;
  onAnswer?: () => void;
};

function visits(count: number, from: number, gapMs: number, fields: Omit<Visit, 'at'>): Visit[] {
  return Array.from({ length: count }, (_, n) => ({ at: from + n * gapMs, ...fields }));
}

/** Plays the visits in simulated time, against a dyno that does not notice when a visitor leaves. */
function play(all: readonly Visit[], workers = 2): void {
  const queue = new DynoQueue<Visit>();
  const tickets = new Map<Visit, Ticket>();
  const freeAt = Array.from({ length: workers }, () => 0);
  const events: (() => void)[][] = [];
  let now = 0;
  const on = (at: number, event: () => void) => (events[Math.ceil(at / TICK_MS)] ??= []).push(event);
  const answer = (visit: Visit): void => {
    if (visit.hasLeft) return;
    visit.answeredAt = now;
    queue.answer(tickets.get(visit)!, now - visit.sentAt!, now);
    visit.onAnswer?.();
  };
  const send = (visit: Visit): void => {
    visit.sentAt = now;
    tickets.set(visit, queue.send());
    const worker = freeAt.indexOf(Math.min(...freeAt));
    const end = visit.works ? (freeAt[worker] = Math.max(now, freeAt[worker]!) + visit.ms) : now + visit.ms;
    on(end, () =>
      visit.callsItself ? arrive({ at: now, ms: 20, onAnswer: () => answer(visit) }) : answer(visit),
    );
  };
  const leave = (visit: Visit): void => {
    if (visit.answeredAt !== undefined) return;
    visit.hasLeft = true;
    if (visit.sentAt === undefined) queue.remove(visit);
    else queue.abandon(tickets.get(visit)!, now - visit.sentAt, now);
  };
  const arrive = (visit: Visit): void => {
    if (visit.patienceMs !== undefined) on(now + visit.patienceMs, () => leave(visit));
    if (queue.isOpen(now)) send(visit);
    else queue.add(visit);
  };
  for (const visit of all) on(visit.at, () => arrive(visit));
  for (; now / TICK_MS < events.length || queue.waiting.length > 0; now += TICK_MS) {
    for (const event of events[now / TICK_MS] ?? []) event();
    for (let next = queue.next(now); next !== null; next = queue.next(now)) send(next);
  }
}

const heldMs = (all: readonly Visit[]) => Math.max(...all.map(({ at, sentAt = Infinity }) => sentAt - at));
const tookMs = (all: readonly Visit[]) =>
  Math.max(...all.map(({ at, answeredAt = Infinity }) => answeredAt - at));
const PAGE = { ms: 200, works: true } as const;
const SEEDS = Array.from({ length: 20 }, (_, seed) => seed);

function varied(all: readonly Visit[], min: number, max: number, seed: number): Visit[] {
  const times = fc.sample(fc.noBias(fc.integer({ min, max })), { numRuns: all.length, seed });
  return all.map((visit, n) => ({ ...visit, ms: times[n]! }));
}

test.for([15, 120])('new visitors are served right after a tenfold spike of %i s', (seconds) => {
  const after = visits(60, seconds * 1_000, 330, PAGE);
  play([...visits(seconds * 100, 0, 10, { ...PAGE, patienceMs: 10_000 }), ...after]);
  expect(tookMs(after)).toBeLessThan(2_500);
});

test('the app is back 15 s after a spike of pages that differ in cost', () => {
  for (const seed of SEEDS) {
    const after = visits(20, 30_000, 330, PAGE);
    play([...varied(visits(1_500, 0, 10, { ...PAGE, patienceMs: 10_000 }), 20, 380, seed), ...after]);
    expect.soft(tookMs(after), `seed ${seed}`).toBeLessThan(2_500);
  }
});

test.for([
  [2, 200],
  [16, 500],
  [64, 2_000],
] as const)('a limit keeps %i workers busy', ([workers, ms]) => {
  const all = visits(workers * 40, 0, ms / workers / 3, { ms, works: true });
  play(all, workers);
  expect(heldMs(all)).toBeGreaterThan(ms);
  expect(Math.max(...all.map(({ answeredAt }) => answeredAt!))).toBeLessThanOrEqual(41 * ms);
});

test.for<[string, Visit[]]>([
  ['a burst of long polls', visits(1_000, 1_000, 0, { ms: 25_000 })],
  ['an app that takes 25 s', visits(2_000, 1_000, 30, { ms: 25_000 })],
  [
    'polls that one event ends',
    visits(900, 0, 10, { ms: 0 }).map(({ at }) => ({ at, ms: 3_000 - (at % 3_000) })),
  ],
  ['an app that calls itself', visits(1_000, 1_000, 10, { ms: 600, callsItself: true })],
])('holds nothing back for %s', ([, slow]) => {
  const all = [...visits(100, 0, 10, { ms: 150 }), ...slow, ...visits(9, 5_000, 5_000, { ms: 10 })];
  play(all);
  expect(heldMs(all)).toBe(0);
});

test.for([
  [100, 25_000],
  [200, 2_000],
  [3_000, 4_000],
] as const)('holds nothing back if answers take %i to %i ms by nature', ([min, max]) => {
  for (const seed of SEEDS) {
    const all = varied(
      [...visits(seed * 20, 0, 0, { ms: 0 }), ...visits(1_500, 0, 20, { ms: 0 })],
      min,
      max,
      seed,
    );
    play(all);
    expect.soft(heldMs(all), `seed ${seed}`).toBe(0);
  }
});

test.for<[string, Omit<Visit, 'at'>]>([
  ['long polls', { ms: 25_000 }],
  ['slow requests', { ms: 3_000 }],
  ['calls to the app itself', { ms: 20, callsItself: true }],
])('hundreds of %s get through a limit that a spike has left', ([, fields]) => {
  const late = visits(500, 3_500, 0, fields);
  play([...visits(40, 0, 10, PAGE), ...late]);
  expect(heldMs(late)).toBeGreaterThan(0);
  expect(tookMs(late) - fields.ms).toBeLessThan(3_500);
});

test('a limit ends if more requests at once take no longer', () => {
  const steady = visits(3_000, 2_000, 10, { ms: 700 });
  play([...visits(40, 0, 10, PAGE), ...steady]);
  expect(heldMs(steady.slice(1_500))).toBe(0);
});
