import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import { chooseTarget } from '../../../src/network/routing/choose.ts';
import { decide, type RequestProgress, type RouterView } from '../../../src/network/routing/decide.ts';
import { ResponseTime } from '../../../src/network/routing/response-time.ts';
import type { RouteApp, RouteTarget } from '../../../src/network/routing/table.ts';

function target(id: string, fields: Partial<RouteTarget> = {}): RouteTarget {
  return {
    dyno: id as DynoId,
    name: 'web.1',
    peer: 'p' as PeerId,
    local: false,
    host: 'h',
    port: 1,
    ...fields,
  };
}

function app(up: readonly RouteTarget[], fields: Partial<RouteApp> = {}): RouteApp {
  return {
    app: 'a' as AppId,
    name: 'a',
    maintenance: false,
    blank: false,
    webQuantity: 1,
    starting: false,
    crashed: false,
    up,
    ...fields,
  };
}

const IDLE: RouterView = {
  inFlight: () => 0,
  recentMs: () => 0,
  isEjected: () => false,
  inFlightMax: 2,
  isBrief: true,
};
const FRESH: RequestProgress = {
  attempts: 0,
  attemptsMax: 10,
  avoid: new Set(),
  lastCode: null,
  ofClient: 0,
  isOverdue: false,
};
const DRAW = [0, 0] as const;

test('chooses the less loaded of two random targets, and the local one on a tie', () => {
  const [a, b, c] = [target('a'), target('b'), target('c', { local: true })];
  const load = (target: RouteTarget): number => (target === a ? 2 : 1);
  expect(chooseTarget([a, b], load, [0, 0])).toBe(b);
  expect(chooseTarget([b, c], load, [0, 0])).toBe(c);
  expect(chooseTarget([c, b], load, [0, 0])).toBe(c);
  expect(chooseTarget([], load, [0, 0])).toBe(null);
});

test.for([
  [2_000, 5, 'remote'],
  [90, 5, 'local'],
  [25_000, 20_000, 'local'],
] as const)('with %i ms here and %i ms there, a tie goes to the %s dyno', ([hereMs, thereMs, dyno]) => {
  const view = { ...IDLE, recentMs: ({ local }: RouteTarget) => (local ? hereMs : thereMs) };
  const both = app([target('local', { local: true }), target('remote')]);
  for (const first of [0, 0.5])
    expect(decide(both, view, FRESH, [first, 0])).toMatchObject({ target: { dyno } });
});

test('a dyno counts as slow after two slow requests, until it is due for another try or answers quickly', () => {
  const time = new ResponseTime();
  time.note(2_000, 0);
  expect(time.recentMs(0)).toBe(0);
  time.noteUnanswered(2_000, 0);
  time.noteUnanswered(1, 0);
  expect([time.recentMs(19_000), time.recentMs(20_000)]).toEqual([2_000, 0]);
  time.note(2_000, 22_000);
  expect(time.recentMs(22_000)).toBe(2_000);
  time.note(5, 23_000);
  expect(time.recentMs(23_000)).toBe(5);
});

test('always compares two different targets and never chooses the busier one', () => {
  const draw = fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true });
  fc.assert(
    fc.property(fc.array(fc.nat({ max: 9 }), { minLength: 2, maxLength: 8 }), draw, draw, (loads, x, y) => {
      const targets = loads.map((_, index) => target(String(index)));
      const load = (each: RouteTarget): number => loads[Number(each.dyno)] ?? 0;
      const chosen = chooseTarget(targets, load, [x, y]);
      expect(chosen).not.toBe(null);
      if (chosen !== null && loads.filter((each) => each >= load(chosen)).length < 2) {
        throw new Error('the only fullest target was chosen over another');
      }
    }),
  );
});

test.for([
  ['maintenance', app([target('a')], { maintenance: true }), 'H80'],
  ['no release', app([target('a')], { blank: true }), 'H81'],
  ['no web dynos wanted', app([], { webQuantity: 0 }), 'H14'],
  ['crashed', app([], { crashed: true }), 'H10'],
] as const)('an app with %s is not served', ([, each, code]) => {
  expect(decide(each, IDLE, FRESH, DRAW)).toEqual({ tag: 'fail', code });
});

test('holds a request until the timeout while a dyno starts or another peer takes over', () => {
  for (const each of [app([], { starting: true, crashed: true }), app([])]) {
    expect(decide(each, IDLE, FRESH, DRAW)).toEqual({ tag: 'hold' });
    expect(decide(each, IDLE, { ...FRESH, isOverdue: true }, DRAW)).toEqual({ tag: 'fail', code: 'H20' });
  }
});

test('waits for ejected or full dynos, but not for one that closed without responding', () => {
  const each = app([target('a')]);
  const ejected = { ...IDLE, isEjected: () => true };
  const full = { ...IDLE, inFlight: () => 2 };
  const overdue = { ...FRESH, isOverdue: true };
  expect(decide(each, ejected, FRESH, DRAW)).toEqual({ tag: 'hold' });
  expect(decide(each, ejected, overdue, DRAW)).toEqual({ tag: 'fail', code: 'H34' });
  expect(decide(each, ejected, { ...overdue, lastCode: 'H21' }, DRAW)).toEqual({ tag: 'fail', code: 'H21' });
  expect(decide(each, full, FRESH, DRAW)).toEqual({ tag: 'hold' });
  expect(decide(each, full, overdue, DRAW)).toEqual({ tag: 'fail', code: 'H11' });
  const avoid = new Set(['a' as DynoId]);
  expect(decide(each, IDLE, { ...FRESH, avoid }, DRAW)).toEqual({ tag: 'fail', code: 'H13' });
  expect(decide(each, IDLE, { ...FRESH, attempts: 10, lastCode: 'H19' }, DRAW)).toEqual({
    tag: 'fail',
    code: 'H19',
  });
});

test('queues a client that uses half the capacity, while serving others', () => {
  const each = app([target('a'), target('b')]);
  const greedy = { ...FRESH, ofClient: 2 };
  expect(decide(each, IDLE, { ...FRESH, ofClient: 1 }, DRAW)).toMatchObject({ tag: 'try' });
  expect(decide(each, IDLE, greedy, DRAW)).toEqual({ tag: 'queue' });
  expect(decide(each, IDLE, { ...greedy, isOverdue: true }, DRAW)).toEqual({ tag: 'fail', code: 'H11' });
});

test('an upgrade waits for a dyno to start, but not for capacity', () => {
  const view = { ...IDLE, isBrief: false };
  expect(decide(app([target('a')]), { ...view, inFlight: () => 2 }, FRESH, DRAW)).toEqual({
    tag: 'fail',
    code: 'H11',
  });
  expect(decide(app([target('a')]), { ...view, isEjected: () => true }, FRESH, DRAW)).toEqual({
    tag: 'hold',
  });
  expect(decide(app([]), view, FRESH, DRAW)).toEqual({ tag: 'hold' });
});
