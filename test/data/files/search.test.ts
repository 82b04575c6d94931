import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { archiveEntries } from '../../../agent/data/backups/browsing/backup-listings.ts';
import {
  collectMatches,
  findOnDisk,
  lookUp,
  MATCHES_MAX,
} from '../../../agent/data/backups/browsing/find-entries.ts';
import { type Searchable, searchFiles } from '../../../agent/data/backups/browsing/search-files.ts';
import { packedFolder } from '../../../agent/data/lib/volume-tar.ts';
import type { FileSourceResource } from '../../../src/api/files/file-types.ts';
import { fileVersions } from '../../../src/api/files/file-versions.ts';
import { nameMatcher } from '../../../src/api/files/name-matcher.ts';
import { rawOf } from '../../../src/api/files/raw-path.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const { signal } = new AbortController();
const file = (name: string, modifiedAt = 1) => ({ name, type: 'file', bytes: 1, modifiedAt }) as const;
const sourceOf = (id: string) =>
  ({
    id,
    kind: id === 'live' ? 'volume' : 'backup',
    app: { name: 'blog' },
    volume: 'data',
    created_at: id,
  }) as FileSourceResource;

function onDisk(id: string, { dir }: WatchedDisk, deadline = signal): Searchable {
  return {
    source: sourceOf(id),
    find: () =>
      collectMatches(
        (onFound, over) => findOnDisk(dir, nameMatcher('.jpg'), onFound, over),
        deadline,
        String,
      ),
    lookUp: (paths) => lookUp(dir, paths),
  };
}

test.for([
  ['CAFÉ', 'cafe\u0301.jpg', true],
  ['cafe\u0301', 'CAFÉ.jpg', true],
  ['strasse', 'Straße.pdf', true],
  ['img*.jpg', 'IMG_1.JPG', true],
  ['photos/cat', 'cat.jpg', true],
  ['other/cat', 'cat.jpg', false],
  ['photos', 'cat.jpg', false],
  ['c.t', 'cat.jpg', false],
] as const)('"%s" matches photos/%s: %s', ([wanted, name, isMatch]) => {
  expect(nameMatcher(rawOf(wanted))('photos', rawOf(name))).toBe(isMatch);
});

test('shows each version once from its newest copy, and missing files first', () => {
  const found = fileVersions([
    { source: sourceOf('2025'), entries: [file('a'), file('z')], checked: 'all' },
    { source: sourceOf('2026'), entries: [file('a', 2), file('z')], checked: 'all' },
    { source: sourceOf('live'), entries: [file('a', 2)], checked: 'all' },
  ]);
  expect(found.map(({ name, state, source }) => `${name} ${state} ${source.id}`)).toEqual([
    'z missing 2026',
    'a current live',
    'a changed 2025',
  ]);
});

test('a file has the same time on the disk and in an archive', async () => {
  const disk = new WatchedDisk({ a: 'x' });
  execFileSync('touch', ['-d', '@1700000000.123999999', disk.at('a')]);
  const wanted = file('a', 1_700_000_000_123);
  expect(await lookUp(disk.dir, ['a'])).toEqual([wanted]);
  expect((await Array.fromAsync(archiveEntries(packedFolder(disk.dir), signal))).at(-1)).toMatchObject(
    wanted,
  );
});

test('a search follows no links, and admits a folder that it left out', async () => {
  const disk = new WatchedDisk({ 'b/c/cat.jpg': '', ['a/'.repeat(110)]: '' });
  symlinkSync('b', disk.at('link'));
  expect(await onDisk('live', disk).find(1)).toMatchObject({
    entries: [{ name: 'b/c/cat.jpg' }],
    gap: { cause: 'failed' },
  });
  expect(await lookUp(disk.dir, ['link/c/cat.jpg'])).toEqual([]);
});

test('a host answers at the deadline with what it has, even if its disk hangs', async () => {
  const late = new AbortController();
  const reply = collectMatches((onFound) => new Promise(() => onFound(file('a'))), late.signal, String);
  late.abort();
  expect(await reply).toEqual({ entries: [file('a')], gap: { cause: 'timeout' } });
});

test('too many matches end the search of a source', async () => {
  const names = Array.from({ length: MATCHES_MAX + 1 }, (_, at) => [`${at}.jpg`, ''] as const);
  const found = await searchFiles(
    [onDisk('live', new WatchedDisk(Object.fromEntries(names)))],
    60_000,
    signal,
  );
  expect(found).toMatchObject({ total: MATCHES_MAX, unsearched: [{ cause: 'too_many' }] });
  expect(found.files).toHaveLength(200);
});

test('a file is missing only if its volume was checked for it', async () => {
  const backup = onDisk('2026', new WatchedDisk({ 'a.jpg': '', 'b.jpg': '' }));
  const huge = onDisk('live', new WatchedDisk({ 'b.jpg': 'new' }), AbortSignal.abort());
  expect(await searchFiles([huge, backup], 60_000, signal)).toMatchObject({
    files: [{ name: 'a.jpg', state: 'missing' }, { state: 'current' }, { state: 'changed' }],
    unsearched: [{ source: { id: 'live' }, cause: 'timeout' }],
  });
  const off = { ...huge, find: () => Promise.reject(new Error('Off')) };
  expect(await searchFiles([off, backup], 60_000, signal)).toMatchObject({
    files: [{ state: 'unknown' }, { state: 'unknown' }],
    unsearched: [{ source: { id: 'live' }, message: 'Off' }],
  });
  expect((await searchFiles([huge, backup], 0, signal)).unsearched).toHaveLength(2);
});
