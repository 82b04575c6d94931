import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  makeFolderDurably,
  moveDurably,
  replaceFile,
  replaceFileSync,
  replaceFolder,
  syncFolder,
} from '../../../outside/replace.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const REPLACERS = Object.entries({ replaceFile, replaceFileSync });

test.for(REPLACERS)('%s syncs the draft, renames it, and syncs the folder', async ([, replace]) => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => replace(disk.at('file'), 'new'))).toEqual(['replace file']);
});

test.for(REPLACERS)('%s reports a failed sync', async ([, replace]) => {
  const disk = new WatchedDisk({ file: 'old' });
  disk.failing = 'file.new';
  await expect(disk.steps(() => replace(disk.at('file'), 'new'))).rejects.toThrow('EIO');
  expect(readFileSync(disk.at('file'), 'utf8')).toBe('old');
  disk.failing = '.';
  await expect(disk.steps(() => replace(disk.at('file'), 'new'))).rejects.toThrow('EIO');
});

test('a move syncs the folder with the new name', async () => {
  const disk = new WatchedDisk({ file: '', 'to/': '' });
  expect(await disk.steps(() => moveDurably(disk.at('file'), disk.at('to/file')))).toEqual([
    'rename file to/file',
    'sync to',
  ]);
});

test('each new folder is synced in its parent', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => makeFolderDurably(disk.at('a/b')))).toEqual([
    'mkdir a/b',
    'sync a',
    'sync .',
  ]);
});

test('a folder is on the disk before the one that it replaces is deleted', async () => {
  const disk = new WatchedDisk({ 'draft/sub/file': '', 'live/old': '' });
  expect(await disk.steps(() => replaceFolder(disk.at('live'), disk.at('draft')))).toEqual([
    'sync draft/sub/file',
    'sync draft',
    'sync draft/sub',
    'rename draft live',
    'rename live live.replaced',
    'rename draft live',
    'sync .',
    'rm live.replaced',
  ]);
});

test('a large folder is synced with its file system', async () => {
  const disk = new WatchedDisk(Object.fromEntries(Array.from({ length: 101 }, (_, n) => [`draft/${n}`, ''])));
  expect(await disk.steps(() => replaceFolder(disk.at('live'), disk.at('draft')))).toEqual([
    'syncfs draft',
    'rename draft live',
    'sync .',
  ]);
});

test('a folder with a name that is not UTF-8 is synced with its file system', async () => {
  const disk = new WatchedDisk({ 'draft/': '' });
  writeFileSync(Buffer.concat([Buffer.from(disk.at('draft/')), Buffer.of(255)]), '');
  expect(await disk.steps(() => replaceFolder(disk.at('live'), disk.at('draft')))).toEqual([
    'syncfs draft',
    'rename draft live',
    'sync .',
  ]);
});

test.for(REPLACERS)(
  '%s works on a share that answers the sync of a folder with ENOENT',
  async ([, replace]) => {
    const disk = new WatchedDisk();
    disk.failing = '.';
    disk.errorCode = 'ENOENT';
    await disk.steps(() => replace(disk.at('file'), 'new'));
    expect(readFileSync(disk.at('file'), 'utf8')).toBe('new');
  },
);

test('the sync of a missing folder fails', async () => {
  await expect(syncFolder(new WatchedDisk().at('gone'))).rejects.toThrow('ENOENT');
});
