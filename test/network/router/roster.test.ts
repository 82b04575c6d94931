import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Roster, type Listed } from '../../../agent/network/router/io/roster.ts';

test('holds the same members as a Set after any additions and deletions', () => {
  const step = fc.tuple(fc.constantFrom('add', 'delete'), fc.nat(5));
  const law = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    const items = Array.from({ length: 6 }, (): Listed => ({}));
    const [roster, model] = [new Roster<Listed>(), new Set<Listed>()];
    for (const [verb, at] of steps) for (const set of [roster, model]) set[verb](items[at] ?? {});
    expect(items.map((item) => roster.has(item))).toEqual(items.map((item) => model.has(item)));
    expect(roster.size).toBe(model.size);
  });
  fc.assert(law, { seed: 7 });
});

test('skips members that an earlier visit deleted', () => {
  const roster = new Roster<Listed>();
  const items = [{}, {}, {}];
  for (const item of items) roster.add(item);
  let visits = 0;
  roster.each(() => {
    visits += 1;
    for (const item of items) roster.delete(item);
  });
  expect(visits).toBe(1);
});
