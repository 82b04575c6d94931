import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { tarOutput, unpackFolder } from '../../../agent/lib/archives/folder-tar.ts';
import { finishSwaps, swapEntries } from '../../../agent/data/volumes/swap-entries.ts';
import { recordSwap } from '../../../agent/data/volumes/swap-record.ts';
import { KeepOrders } from '../../../agent/data/volumes/unkept/keep-orders.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import type { OpenOrder } from '../../../src/data/volumes/open-orders.ts';
import type { LeftDynos } from '../../../agent/data/volumes/unkept/left-dynos.ts';
import type { DynoTrash } from '../../../agent/data/volumes/unkept/dyno-trash.ts';
import { database, dynoTrashStage } from './dyno-trash-stage.ts';

const [VOLUME, COPY] = ['00000000-0000-4000-8000-000000000000' as VolumeId, '0'.repeat(16)];
const treesOn = (disk: WatchedDisk) => ({
  staged: disk.at('staged'),
  live: disk.at('live'),
  trash: disk.at('trash'),
});

test('the folders of volumes are durable before their first use', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => VolumeFolders.open(disk.at('volumes')))).toEqual([
    'mkdir volumes/.partial',
    'sync volumes',
    'sync .',
    'mkdir volumes/.arrived',
    'sync volumes',
    'mkdir volumes/.trash',
    'sync volumes',
  ]);
});

test('a received copy is durable at each stage', async () => {
  const disk = new WatchedDisk({ 'sent/file': 'data' });
  const folders = await VolumeFolders.open(disk.dir);
  const fill = (dir: string) => unpackFolder([Readable.from(tarOutput(disk.at('sent')))], dir);
  expect(await disk.steps(() => folders.receive(VOLUME, COPY, fill))).toEqual([
    'mkdir .partial/*.*',
    'syncfs .partial/*.*',
    'rename .partial/*.* .arrived/*.*',
    'sync .arrived',
    'sync .',
  ]);
  expect(await disk.steps(() => folders.take(VOLUME, COPY, false))).toEqual([
    'rename .arrived/*.* *.*',
    'sync .',
  ]);
  expect(await disk.steps(() => folders.discard(VOLUME, COPY))).toEqual([
    'rename *.* .trash/*-*.*',
    'sync .trash',
  ]);
});

test('a new folder is durable, and so is one that is set aside', async () => {
  const disk = new WatchedDisk();
  const folders = await VolumeFolders.open(disk.dir);
  expect(await disk.steps(() => folders.take(VOLUME, COPY, true))).toEqual(['mkdir *.*', 'sync .']);
  expect(await disk.steps(() => folders.setAside(VOLUME, COPY))).toEqual([
    'mkdir .kept',
    'sync .',
    'rename *.* .kept/*-*.*',
    'sync .kept',
  ]);
  expect(await disk.steps(() => folders.replaceVanished(VOLUME, COPY))).toEqual(['mkdir *.*', 'sync .']);
});

test('a swap syncs the new files, its record, the moves and the end of the record, in that order', async () => {
  const disk = new WatchedDisk({ 'staged/file': 'new', 'live/file': 'old' });
  expect(await disk.steps(() => swapEntries(treesOn(disk), ['file']))).toEqual([
    'syncfs staged',
    'write staged.swap',
    'sync staged.swap',
    'sync .',
    'mkdir trash',
    'rename live/file trash/file',
    'rename staged/file live/file',
    'syncfs live',
    'rm staged.swap',
    'sync .',
  ]);
});

test('a failed swap is durably undone before its record goes', async () => {
  const disk = new WatchedDisk({ 'staged/': '', 'live/a': '', 'live/b/c': '', 'trash/b': 'in the way' });
  await recordSwap({ ...treesOn(disk), paths: ['a', 'b/c'], incoming: [] });
  expect(await disk.steps(() => finishSwaps(disk.dir, () => disk.note('failed')))).toEqual([
    'rename live/a trash/a',
    'rename trash/a live/a',
    'syncfs live',
    'failed',
    'rm staged.swap',
    'sync .',
  ]);
});

test("an order to keep a dyno's data is durable before it counts, and so is its end", async () => {
  const disk = new WatchedDisk({ 'keeping/': '' });
  const orders = await KeepOrders.open(disk.dir, () => disk.note('changed'));
  const order = { dyno: 'web', isMounted: false, isSaved: false } as OpenOrder;
  expect((await disk.steps(() => orders.set(order))).slice(-2)).toEqual(['replace keeping/web', 'changed']);
  const finished = { ...order, isMounted: true, isSaved: true };
  expect((await disk.steps(() => orders.set(finished))).slice(-2)).toEqual(['sync keeping', 'changed']);
});

test("a dyno's data is durable in the trash before it is called kept, and before its record goes", async () => {
  const disk = new WatchedDisk();
  const { open, ran } = await dynoTrashStage(disk.dir);
  const trash: DynoTrash = await open({ logs: { append: () => disk.note('say') } });
  const dyno = ran(trash, 'old', { 'a.db': database() });
  const steps = await disk.steps(() => trash.take(dyno));
  expect(steps.slice(steps.findLastIndex((step) => step.startsWith('syncfs')) - 1)).toEqual([
    'write volumes/.partial/scratch-*/note.json',
    'syncfs volumes/.partial/scratch-*',
    expect.stringMatching(/^rename .* volumes\/\.trash\/.*dyno$/),
    'sync volumes/.trash',
    'say',
    'say',
    'rm unsearched/old',
  ]);
});

test('a left dyno is marked before it is called kept, and its files go only after a durable copy', async () => {
  const disk = new WatchedDisk();
  const { open, ran, runtime } = await dynoTrashStage(disk.dir);
  let room = -1;
  const trash = await open({
    logs: { append: () => disk.note('say') },
    roomIn: async () => room,
    runtime: { ...runtime, removeLeft: async () => disk.note('remove dyno') },
  });
  const dyno = ran(trash, 'old', { 'a.db': database().repeat(17 * 1024) });
  const leaving = (await disk.steps(() => trash.take(dyno))).join('\n');
  expect(leaving).toMatch(
    /old\.left\nsync unsearched\n[^]*sync volumes\/\.trash\n[^]*replace unsearched\/old\.left\nsay/,
  );
  room = 2 ** 30;
  const left: LeftDynos = trash.left;
  const copying = (await disk.steps(() => left.settle(dyno))).join('\n');
  expect(copying).toMatch(
    /syncfs [^]*\nrename .*files\nsync .*\nreplace .*note\.json\n[^]*remove dyno\nrm unsearched\/old\.left$/,
  );
});
