import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { updateChoice } from '../../../agent/hosts/upgrades/choice.ts';
import { pruneVersions, storeVersion } from '../../../agent/hosts/upgrades/stored-versions.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const stored = { version: '1.0.0', blob: 'c5'.repeat(32) };

test('the choice of a version is durable', async () => {
  const disk = new WatchedDisk({ 'versions/': '' });
  expect(await disk.steps(() => updateChoice(disk.dir, { current: stored }))).toEqual([
    'replace versions/choice.json',
  ]);
});

test('a version has its name only while all of it is on the disk', async () => {
  const disk = new WatchedDisk({ 'dist/package.json': JSON.stringify(stored) });
  writeFileSync(
    disk.at('bundle'),
    zstdCompressSync(execFileSync('tar', ['-cf', '-', 'dist'], { cwd: disk.dir })),
  );
  expect(await disk.steps(() => storeVersion(disk.dir, stored, disk.at('bundle')))).toEqual([
    'mkdir versions/unfinished',
    'sync versions/unfinished/dist/package.json',
    'sync versions/unfinished',
    'sync versions/unfinished/dist',
    'rename versions/unfinished versions/*',
    'sync versions',
  ]);
  expect(await disk.steps(() => pruneVersions(disk.dir, 'another'))).toEqual([
    'rename versions/* versions/unfinished',
    'sync versions',
    'rm versions/unfinished',
  ]);
});
