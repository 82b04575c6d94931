import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ChunkedMap } from '../../../src/lib/collections/chunked-map.ts';
import { fromValues } from '../../../src/lib/collections/from-values.ts';
import { editList } from '../../../src/hosts/deltas/edit-list.ts';
import { listChanges } from '../../../src/lib/collections/list-changes.ts';

const entries = fc.array(fc.tuple(fc.nat(120), fc.nat()), { maxLength: 200, size: 'max' });

test('behaves like a Map, and leaves earlier versions as they were', () => {
  fc.assert(
    fc.property(entries, entries, (first, later) => {
      const before = ChunkedMap.from(first);
      const after = later.reduce(
        (map, [key, value]) => (value % 2 === 0 ? map.with(key, value) : map.without(key)),
        before,
      );
      const expected = new Map(first);
      for (const [key, value] of later) {
        if (value % 2 === 0) expected.set(key, value);
        else expected.delete(key);
      }
      expect([...after.withAll(first)]).toEqual([...new Map([...expected, ...first])]);
      expect([...after]).toEqual([...expected]);
      expect([...after.keys()].map((key) => after.get(key))).toEqual([...expected.values()]);
      expect([...before]).toEqual([...new Map(first)]);
    }),
    { seed: 1 },
  );
});

test('lists changed values, unless a key was added', () => {
  const before = ChunkedMap.from(Array.from({ length: 100 }, (_, i) => [i, i] as const));
  expect(before.with(70, -1).changesSince(before)).toEqual([[70, -1]]);
  expect(before.with(100, -1).changesSince(before)).toBeNull();
});

test('derives a list again from the changed chunk only', () => {
  let reads = 0;
  const evens = fromValues((value: number) => ((reads += 1), value % 2 === 0 ? [value] : []));
  const before = ChunkedMap.from(Array.from({ length: 1_000 }, (_, i) => [i, i] as const));
  expect(evens(before)).toHaveLength(500);
  reads = 0;
  expect(evens(before.with(1, 100).without(2)).slice(0, 3)).toEqual([0, 100, 4]);
  expect(reads).toBeLessThan(40);
});

test('finds the items that left and entered a list', () => {
  const list = fc.uniqueArray(fc.nat(60), { maxLength: 60, size: 'max' });
  fc.assert(
    fc.property(list, list, fc.boolean(), (before, after, isSorted) => {
      if (isSorted) for (const each of [before, after]) each.sort((a, b) => a - b);
      expect(listChanges(before, after)).toEqual({
        removed: before.filter((item) => !after.includes(item)),
        added: after.filter((item) => !before.includes(item)),
      });
    }),
    { seed: 1 },
  );
});

test('edits a list like a Map, whether few or many items change', () => {
  const key = fc.nat(30).map(String);
  const edit = fc.record({ put: fc.array(fc.tuple(key, fc.nat())), drop: fc.array(key) });
  fc.assert(
    fc.property(fc.array(edit), (edits) => {
      const expected = new Map<string, number>();
      let list: readonly [string, number][] = [];
      for (const each of edits) {
        for (const key of each.drop) expected.delete(key);
        for (const entry of each.put) expected.set(...entry);
        list = editList(list, each, ([key]) => key);
        expect(list).toEqual([...expected]);
      }
    }),
    { seed: 1 },
  );
});
