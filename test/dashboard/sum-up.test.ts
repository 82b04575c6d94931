import { expect, test } from 'vitest';
import { copyName, dataName, subjectName } from '../../dashboard/data/data-names.ts';
import { sumUp } from '../../dashboard/data/sum-up.ts';
import type { DataResource } from '../../src/api/inventory/inventory-types.ts';

const volume = (name: string, verdict: string, text: string) =>
  ({ type: 'volume', name, app: { name: 'shop' }, deletion: { verdict, text } }) as DataResource;
const SAFE = [
  volume('a', 'yes', 'backup on birch, 5s old'),
  volume('b', 'yes', 'backup on birch, 1h 5m old'),
];

test('gives the worst answer first, and each reason once, whatever the age of its backups', () => {
  expect(sumUp([...SAFE, volume('c', 'no', 'no backup')], 'deletion')).toMatchObject({
    headline: '1 of 3 would be lost',
    reasons: [
      { answer: { text: 'no backup' }, data: [{ name: 'c' }] },
      { answer: { text: 'backup on birch' }, data: [{ name: 'a' }, { name: 'b' }] },
    ],
  });
});

test('says that all data survives only if every answer is yes', () => {
  const headline = (...more: DataResource[]) => sumUp([...SAFE, ...more], 'deletion')?.headline;
  expect(headline()).toBe('All data survives');
  expect(headline(volume('c', 'unknown', '?'))).toBe('1 of 3 might be lost');
  expect(headline(volume('c', 'partly', '?'))).toBe('1 of 3 is only partly safe');
  expect(sumUp([], 'deletion')).toBeNull();
});

test('a host folder counts once, also without backups', () => {
  const folder = { ...volume('films', 'no', 'its backups are off'), type: 'folder', backups: false } as const;
  expect(sumUp([...SAFE, folder, { ...folder }], 'deletion')?.headline).toBe('1 of 3 would be lost');
});

test('data and its backups have the same name', () => {
  expect(subjectName('volume a of shop')).toBe(dataName(volume('a', 'no', '')));
  const trashed = (kind: string, name: string) =>
    copyName({ kind, name, apps: [{ name: 'shop' }], subject: `shop/${name}` } as never);
  expect([trashed('disk', 'a'), trashed('dump', 'kith-redis-flat-11111')]).toEqual([
    `shop's volume "a"`,
    "shop's Redis",
  ]);
  const database = { ...volume('kith-postgresql-flat-11111', 'no', ''), type: 'postgresql' } as const;
  expect([dataName(database), subjectName(`database ${database.name} of shop`)]).toEqual([
    "shop's database",
    "shop's database",
  ]);
});
