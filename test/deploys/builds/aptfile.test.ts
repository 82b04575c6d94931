import { expect, test } from 'vitest';
import { aptfileMiBMax } from '../../../src/deploys/builds/aptfile.ts';

const MIB = 1024 ** 2;

test('an Aptfile that was ignored gets only the room that its slug has left', () => {
  expect([500, 200].map((free) => aptfileMiBMax(false, free * MIB))).toEqual([200, 100]);
  expect(aptfileMiBMax(true, 50 * MIB)).toBe(200);
});
