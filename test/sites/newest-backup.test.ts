import { expect, test } from 'vitest';
import { fallsShort, shortfallOf, timeAfter } from '../../src/data/backup-sites/newest-backup.ts';

const OLD = 'kith-cluster-pi-20261202T030000Z-000000.tar.age';
const NEW = 'kith-cluster-ash-20261203T030000Z-000000.tar.age';
const AT = Date.UTC(2026, 11, 3, 3);
const ORDER = { backupAt: AT + 999 };

test('the next name sorts after those of every former box', () => {
  expect(timeAfter([OLD, NEW, 'kith-the-cluster-000000.restic'])).toBe(AT + 1_000);
});

test('archives fall short only if they lack the last reported one', () => {
  expect([[], [OLD], [OLD, NEW]].map((names) => fallsShort(names, ORDER))).toEqual([true, true, false]);
  expect(fallsShort([], {})).toBe(false);
  expect(shortfallOf(NEW, ORDER)).toBeNull();
  expect(shortfallOf(OLD, ORDER)).toMatch(/2026-12-03.* was missing.*2026-12-02/);
});
