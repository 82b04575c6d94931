import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { Level } from 'level';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { opKey } from '../../../agent/hosts/store/codec.ts';
import { noteLoss, notePartial, noteRefilled } from '../../../agent/hosts/store/damage-notes.ts';
import { openLevel, reopenLevel } from '../../../agent/hosts/store/level.ts';
import { forgetSpareRecords, withSpareRecords } from '../../../agent/hosts/store/spare-records.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { storedOp } from './ops.ts';

const log = pino({ level: 'silent' });

const pathsOn = (disk: WatchedDisk) => ({ store: disk.at('store'), spareRecords: disk.at('spare') });

async function damageFirstWrite(disk: WatchedDisk) {
  const store = await openStore(disk.dir, log);
  for (const seq of [0, 1]) await store.append([storedOp(seq)]);
  await store[Symbol.asyncDispose]();
  const path = globSync(disk.at('*.log'))[0]!;
  writeFileSync(path, readFileSync(path).fill('x', 30, 40));
}

test('ops and records are synced together before the answer', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  expect(await disk.steps(() => store.append([storedOp(0)], { epoch: 'a' }))).toEqual([
    'sync store: ops epoch',
  ]);
  expect(await disk.steps(() => store.append([storedOp(1)]))).toEqual(['sync store: ops']);
  expect(await disk.steps(() => store.putRecord('epoch', 'b'))).toEqual(['sync store: epoch']);
});

test('a write that arrives during a sync waits for its own', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  const write = (key: string) => store.putRecord(key, 1);
  expect(await disk.steps(() => Promise.all([write('first'), setImmediate('second').then(write)]))).toEqual([
    'sync store: first',
    'sync store: second',
  ]);
});

test('a failed sync fails the write', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  disk.failing = 'store';
  await expect(disk.steps(() => store.append([storedOp(0)]))).rejects.toThrow('EIO');
});

test.for([
  'votes/a',
  'jobs',
  'jobs/a/ballot',
  'fences',
  'cluster',
  'addresses',
  'ports',
  'copyOf',
  'draining',
])('"%s" is synced to the store and then to its spare file before the answer', async (key) => {
  const disk = new WatchedDisk();
  await using store = await withSpareRecords(await openStore(disk.at('store'), log), pathsOn(disk), log);
  expect(await disk.steps(() => store.putRecord(key, 1))).toEqual([
    `sync store: ${key}`,
    'mkdir spare',
    'sync .',
    `replace spare/${key.replaceAll('/', '+')}`,
  ]);
});

test('a later vote overwrites its spare file, and either copy alone restores it', async () => {
  const disk = new WatchedDisk();
  const open = async (name: string) =>
    withSpareRecords(await openStore(disk.at(name), log), pathsOn(disk), log);
  const read = async (name: string) => {
    await using store = await open(name);
    return await store.getRecord('votes/a');
  };
  {
    await using store = await open('store');
    await store.putRecord('votes/a', 'the first and longer vote');
    expect(await disk.steps(() => store.putRecord('votes/a', 'second'))).toEqual([
      'sync store: votes/a',
      'write spare/votes+a',
      'truncate spare/votes+a',
      'sync spare/votes+a',
    ]);
  }
  expect(await read('empty')).toBe('second');
  writeFileSync(disk.at('spare/votes+a'), 'the old tail', { flag: 'a' });
  expect(await read('store')).toBe('second');
});

test('a spare file that cannot be renewed is durably removed before the answer', async () => {
  const disk = new WatchedDisk();
  await using store = await withSpareRecords(await openStore(disk.at('store'), log), pathsOn(disk), log);
  await store.putRecord('fences', 1);
  disk.failing = 'spare/fences.new';
  expect(await disk.steps(() => store.putRecord('fences', 2))).toEqual([
    'sync store: fences',
    'write spare/fences.new',
    'rm spare/fences.new',
    'rm spare/fences',
    'sync spare',
  ]);
  expect(await disk.steps(() => forgetSpareRecords(pathsOn(disk)))).toEqual(['rm spare', 'sync .']);
});

test('a loss is noted before the spare records hide it', async () => {
  const disk = new WatchedDisk();
  await using level = await openStore(disk.at('store'), log);
  await (await withSpareRecords(level, pathsOn(disk), log)).putRecord('incarnation', 2);
  await level.putRecord('incarnation', 1);
  expect(await disk.steps(() => withSpareRecords(level, pathsOn(disk), log))).toEqual([
    'replace store/INCOMPLETE',
    'sync store: incarnation snapshotIncarnation',
  ]);
});

test('notes of damage are durable', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => noteLoss(disk.dir, 'why'))).toEqual(['replace INCOMPLETE']);
  expect(await disk.steps(() => notePartial(disk.dir))).toEqual(['replace PARTIAL']);
  expect(await disk.steps(() => noteRefilled(disk.dir))).toEqual([
    'mkdir lost',
    'sync .',
    'rename INCOMPLETE lost/INCOMPLETE',
    'sync lost',
  ]);
});

test('a repair first syncs its note and the damaged file, and durably drops the snapshot', async () => {
  const disk = new WatchedDisk();
  await damageFirstWrite(disk);
  expect(await disk.steps(() => openLevel(disk.dir, log).then((database) => database.close()))).toEqual([
    'mkdir lost',
    'sync .',
    'replace INCOMPLETE',
    'copyFile 000003.log lost/000003.log.found',
    'sync lost/000003.log.found',
    'sync lost',
    'replace 000003.log',
    'sync store: snapshot',
  ]);
});

test('the snapshot is durably dropped if LevelDB has skipped writes', async () => {
  const disk = new WatchedDisk();
  await damageFirstWrite(disk);
  expect(await disk.steps(() => reopenLevel(disk.dir, log).then((database) => database.close()))).toEqual([
    'sync store: snapshot',
  ]);
});

test('a file that cannot be mended is durably set aside', async () => {
  const disk = new WatchedDisk();
  await (await openLevel(disk.dir, log)).close();
  const reopen = async (reason?: string) => (await openLevel(disk.dir, log, reason)).close();
  expect(await disk.steps(() => reopen('reported by LevelDB'))).toEqual([
    'replace INCOMPLETE',
    'sync store: snapshot',
  ]);
  writeFileSync(disk.at('CURRENT'), 'damaged');
  expect(await disk.steps(() => reopen())).toEqual([
    'rename CURRENT lost/CURRENT.found',
    'sync lost',
    'sync store: snapshot',
  ]);
});

test.for(['store', '000003.log.new'])('a repair fails if "%s" cannot be synced', async (name) => {
  const disk = new WatchedDisk();
  await damageFirstWrite(disk);
  disk.failing = name;
  await expect(
    disk.steps(() => openLevel(disk.dir, log).then((database) => database.close())),
  ).rejects.toThrow('EIO');
});

test('the snapshot is durably dropped after an older agent has used the store', async () => {
  const disk = new WatchedDisk();
  const store = await openStore(disk.dir, log);
  await store.putRecord('snapshotIncarnation', 1);
  await store[Symbol.asyncDispose]();
  const start = async () => {
    await using _ = await openStore(disk.dir, log);
    disk.note('open');
  };
  expect(await disk.steps(start)).toEqual(['sync store: snapshot', 'open']);
});

test('a damaged op counts as known only once its loss is durably noted', async () => {
  const disk = new WatchedDisk();
  const { id, op } = storedOp(0);
  const database = await openLevel(disk.dir, log);
  await database.put(opKey(op.author, op.epoch, op.seq, id), Buffer.from('damaged bytes'));
  await database.close();
  await using store = await openStore(disk.dir, log);
  const steps = await disk.steps(() => Array.fromAsync(store.all(() => {})));
  // The snapshot is dropped meanwhile, so the earlier steps have no fixed order.
  expect(steps.slice(0, -1).join()).toContain('INCOMPLETE');
  expect(steps.at(-1)).toBe('sync store: damaged/*');
});

test('reading goes on after corruption only once the snapshot is durably dropped', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  const databases: { iterator(): unknown } = Level.prototype;
  using _ = vi.spyOn(databases, 'iterator').mockImplementationOnce(() => {
    throw Object.assign(new Error('A bad block'), { code: 'LEVEL_CORRUPTION' });
  });
  const steps = await disk.steps(() => Array.fromAsync(store.all(() => {})));
  expect(steps).toContain('replace INCOMPLETE');
  expect(steps.at(-1)).toBe('sync store: snapshot');
});
