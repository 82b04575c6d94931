import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { timeOfKept } from '../../../src/api/data/kept-copy.ts';
import { answerKept, listReply } from '../../../agent/data/backups/kept/kept-service.ts';
import { idOfFolder } from '../../../agent/lib/files/disk-copies.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const AT = Date.UTC(2026, 0, 2, 3, 4, 5);

test.each([
  [`${AT}-a.b`, AT],
  ['20260102T030405-a.b', AT],
  ['by-hand', null],
])('reads the time of the kept folder %s', (name, at) => {
  expect(timeOfKept({ folder: `.kept/${name}` })).toBe(at);
});

test('a host lists and deletes all that it has set aside, but never a volume or a mirror', async () => {
  await using dir = await tempDir();
  for (const file of [
    'v.live/a',
    '.mirrors/v/a',
    '.kept/1-v.b/a',
    '.trash/2-v.replaced/etc/db',
    '.trash/2-v.replaced/etc/db-wal',
    ...['a', 'b', 'c', 'c-journal'].map((name) => `.unclear/v/round/${name}`),
    '../volumes.copied-x/v.c/a',
    '../volumes.copied-x/.trash/a',
  ]) {
    mkdirSync(dirname(join(dir.path, 'volumes', file)), { recursive: true, mode: 0o700 });
    writeFileSync(
      join(dir.path, 'volumes', file),
      file.endsWith('db') ? 'SQLite format 3\0' : file.endsWith('-wal') ? '' : 'text',
    );
  }
  const list = async (query: object) =>
    Object.fromEntries(
      listReply
        .parse((await answerKept(dir.path, { do: 'list', ...query })).reply)
        .map(({ folder, files }) => [folder, files ?? null]),
    );
  const destroy = (folder: string) => answerKept(dir.path, { do: 'destroy', id: idOfFolder(folder) });
  expect(await list({})).toEqual({ '.kept/1-v.b': null });
  const all = await list({ all: true });
  expect(all).toEqual({
    '.kept/1-v.b': null,
    '.trash/2-v.replaced': { paths: ['etc/db'], hasMore: false },
    '.unclear/v/round': { paths: ['a', 'b', 'c'], hasMore: true },
    '../volumes.copied-x/v.c': null,
  });
  expect(await list({ all: true, id: idOfFolder('.unclear/v/round') })).toEqual({
    '.unclear/v/round': { paths: ['a', 'b', 'c', 'c-journal'], hasMore: false },
  });
  for (const folder of ['v.live', '.mirrors/v']) await expect(destroy(folder)).rejects.toThrow('is gone');
  for (const folder of Object.keys(all)) await destroy(folder);
  expect(await list({ all: true })).toEqual({ '../volumes.copied-x': null });
});
