import { expect, test } from 'vitest';
import { familyOf } from '../../../agent/lib/processes/process-tree.ts';

test("signals a dyno's first process before its children", () => {
  const all = [
    { pid: 40, parent: 31, group: 30, session: 30 },
    { pid: 31, parent: 30, group: 30, session: 30 },
    { pid: 30, parent: 1, group: 30, session: 30 },
    { pid: 99, parent: 1, group: 99, session: 99 },
  ];
  expect(familyOf(30, all)).toEqual([30, 31, 40]);
  expect(familyOf(30, all.slice(0, 2))).toEqual([31, 40]);
});
