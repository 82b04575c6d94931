import { rmSync } from 'node:fs';
import { duplexPair } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Bin } from '../../../agent/lib/files/disk.ts';
import type { FileThread } from '../../../agent/data/live-copy-engine/file-thread.ts';
import { encodeChange, ROOT } from '../../../agent/data/live-copy-engine/files/changes.ts';
import { MirrorFiles } from '../../../agent/data/live-copy-engine/files/mirror-files.ts';
import { HeldRecords, type JournalPlace } from '../../../agent/data/live-copy-engine/held-records.ts';
import { Holder } from '../../../agent/data/live-copy-engine/holder.ts';
import { Journal } from '../../../agent/data/live-copy-engine/journal.ts';
import { Mirror } from '../../../agent/data/live-copy-engine/mirror.ts';
import { receiveFeed } from '../../../agent/data/live-copy-engine/receive-feed.ts';
import { RestingFeeds } from '../../../agent/data/live-copy-engine/resting-feeds.ts';
import { Wire } from '../../../agent/data/live-copy-engine/wire.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const [A, B] = ['a', 'b'] as [VolumeId, VolumeId];
const partOf = (volume: VolumeId) => ({ volume, source: 's', copy: 'm', token: 't' });
const newFile = (id: number) =>
  Buffer.concat([
    ...encodeChange({ tag: 'create', id, kind: 'file', target: '' }, []),
    ...encodeChange({ tag: 'link', id, parent: ROOT, name: `${id}` }, []),
  ]);

/** Leaves out the steps within a batch, which files-syncs.test.ts covers. */
async function stepsOf(disk: WatchedDisk, work: () => unknown) {
  const steps = await disk.steps(work);
  return steps
    .filter((step) => !/^(sync|link|unlink) \S*\/(files|stage)/.test(step))
    .map((step) => step.replaceAll('.mirrors/', '').replace('batches/Infinity.journal.0', 'journal'));
}

/** Does the file work in this thread, where its order shows. */
function partsOn(disk: WatchedDisk) {
  const open = (_: string, dir: string) => {
    const files = new MirrorFiles(dir);
    let isClosed = false;
    const call = async (method: keyof MirrorFiles, ...values: unknown[]): Promise<unknown> => {
      if (method.startsWith('apply')) await disk.syncElsewhere('applied batches');
      return Reflect.apply(Reflect.get(files, method), files, values);
    };
    const close = async () => {
      if (!isClosed) files.close();
      isClosed = true;
    };
    return { call, hand: call, close, isClosed: () => isClosed };
  };
  const bin = new Bin(disk.at('.mirrors'), signal);
  onTestFinished(() => bin.emptied());
  return {
    records: new HeldRecords(disk.at('.mirrors/held.json')),
    bin,
    log,
    thread: { open } as unknown as FileThread,
    closing: signal,
    onChange() {},
  };
}

/** A holder, and the writer's end of a feed for two volumes. */
function openFeed(disk: WatchedDisk) {
  const parts = partsOn(disk);
  const holder = new Holder(disk.at('.mirrors/held'), parts);
  const [near, far] = duplexPair();
  const wire = new Wire(near, 'holder');
  // It always ends with an error.
  receiveFeed({
    ...parts,
    wire: new Wire(far, 'writer'),
    holder,
    resting: new RestingFeeds(),
    admits: () => true,
  }).catch(() => undefined);
  onTestFinished(async () => {
    await holder[Symbol.asyncDispose]();
    wire.close();
    far.destroy();
  });
  let id = ROOT;
  const greet = async () => {
    await wire.send({ tag: 'hello', parts: [A, B].map(partOf) });
    while ((await wire.receive()).message.tag !== 'ok');
  };
  const round = async (...changed: number[]) => {
    for (const part of changed) {
      await wire.send({ tag: 'data', part }, newFile((id += 1)));
      await wire.ask({ tag: 'store', part, token: `${id}`, newNodes: 1 });
    }
    await wire.ask({ tag: 'confirm', isInstant: true });
  };
  return { holder, records: parts.records, greet, round };
}

/** Both mirrors have an instant, and a round in their journals. */
async function openFed(disk: WatchedDisk) {
  const feed = openFeed(disk);
  await disk.steps(async () => {
    await feed.greet();
    await feed.round();
    await feed.round(0, 1);
  });
  return feed;
}

test('a new mirror is durable before its first instant is recorded', async () => {
  const disk = new WatchedDisk();
  const { greet, round } = openFeed(disk);
  expect(await stepsOf(disk, greet)).toEqual([
    'mkdir held/a/batches',
    'sync held',
    'sync .',
    'replace held.json',
    'mkdir held/a/files',
    'mkdir held/b/batches',
    'sync held',
    'sync .',
    'replace held.json',
    'mkdir held/b/files',
    'mkdir held/a/index',
    'mkdir held/a/stage',
    'sync held/a',
    'mkdir held/b/index',
    'mkdir held/b/stage',
    'sync held/b',
  ]);
  expect(await stepsOf(disk, () => round(0))).toEqual(['sync applied batches', 'replace held.json']);
  expect(await stepsOf(disk, () => round(0))).toEqual([
    'sync held/a/journal',
    'sync held/a/batches',
    'replace held.json',
    'write held/a/journal',
    'replace held.json',
    'write held/a/journal',
    'sync held/a/journal',
  ]);
});

test('a round is synced before it is confirmed', async () => {
  const disk = new WatchedDisk();
  const { round } = await openFed(disk);
  expect(await stepsOf(disk, () => round(0, 1))).toEqual([
    'write held/a/journal',
    'write held/b/journal',
    'sync held/a/journal',
    'sync held/b/journal',
    'replace held.json',
  ]);
  expect(await stepsOf(disk, () => round(0))).toEqual(['write held/a/journal', 'sync held/a/journal']);
  // The other volume's last round is only in its journal.
  expect(await stepsOf(disk, () => round(1))).toEqual([
    'write held/b/journal',
    'sync held/b/journal',
    'replace held.json',
  ]);
});

test('a round whose sync fails is refused, and does not count', async () => {
  const disk = new WatchedDisk();
  const { round, records } = await openFed(disk);
  disk.failing = '.mirrors/held/a/batches/Infinity.journal.0';
  await expect(disk.steps(() => round(0))).rejects.toThrow('EIO');
  expect(records.get(A)?.through).toBe(1);
});

test('a takeover records its rounds, applies them, and syncs the move before it forgets the mirror', async () => {
  const disk = new WatchedDisk();
  const { holder, round } = await openFed(disk);
  await round(0);
  expect(await stepsOf(disk, () => holder.take(A, disk.at('live'), disk.at('index')))).toEqual([
    'replace held.json',
    'sync applied batches',
    'replace held.json',
    'rename held/a/files live',
    'sync .',
    'sync held/a',
    'rename held/a/index index',
    'rename held/a deleted-*',
    'replace held.json',
  ]);
});

test('the list of damaged files is durable before a takeover', async () => {
  const disk = new WatchedDisk();
  const { holder, records } = await openFed(disk);
  await holder.holdStill(A, async () => {});
  await records.update([[A, { isDamaged: true }]]);
  using _ = vi.spyOn(MirrorFiles.prototype, 'damagedPaths').mockReturnValue(['2']);
  const steps = await stepsOf(disk, () => holder.take(A, disk.at('live'), disk.at('index')));
  expect(steps.slice(0, 6)).toEqual([
    'mkdir .damaged',
    'write .damaged/a',
    'sync .damaged/a',
    'sync .damaged',
    'sync .',
    'rename held/a/files live',
  ]);
});

test('a folder is synced before it counts as a mirror, and is durably set aside', async () => {
  const disk = new WatchedDisk({ 'live/file': '', '.kept/': '' });
  await using holder = new Holder(disk.at('.mirrors/held'), partsOn(disk));
  expect(await stepsOf(disk, () => holder.adopt(partOf(A), disk.at('live'), null))).toEqual([
    'syncfs live',
    'mkdir held/a/batches',
    'sync held',
    'sync .',
    'replace held.json',
    'replace held.json',
    'rename live held/a/files',
    'sync held/a',
    'sync .',
  ]);
  expect(await stepsOf(disk, () => holder.setAside(A, disk.at('.kept/a')))).toEqual([
    'mkdir held/a/index',
    'rename held/a/files .kept/a',
    'sync .kept',
    'sync .',
    'rename held/a deleted-*',
    'replace held.json',
  ]);
});

test('each batch of an older agent is durably gone before the next', async () => {
  const disk = new WatchedDisk({ 'batches/1.a': '', 'batches/2.b': '' });
  const mirror = new Mirror(A, disk.dir, partsOn(disk));
  await mirror.load();
  expect(await disk.steps(() => mirror.apply())).toEqual([
    'rm batches/1.a',
    'sync batches',
    'rm batches/2.b',
    'sync batches',
  ]);
});

test('a record counts only once it is durable, also one that the last agent has left', async () => {
  const disk = new WatchedDisk({ held: '{}' });
  const records = new HeldRecords(disk.at('held'));
  expect(await disk.steps(() => records.load())).toEqual(['sync .']);
  disk.failing = '.';
  await expect(disk.steps(() => records.update([[A, { through: 1 }]]))).rejects.toThrow('EIO');
  expect(records.get(A)).toBeUndefined();
});

test('a journal syncs what it loads and what it cuts off, and forgets a batch whose sync fails', async () => {
  const disk = new WatchedDisk({ 'batches/': '' });
  let place: JournalPlace | undefined;
  const journal = new Journal(disk.at('batches'), {
    get: () => place,
    set: async (next) => void (place = next),
  });
  onTestFinished(() => journal.close());
  const add = async () => {
    await journal.append(newFile(2), 0);
    await journal.store({ number: 1, token: 't', newNodes: 1 });
  };
  await add();
  expect(await stepsOf(disk, () => journal.load(0))).toEqual(['sync journal']);
  expect(await stepsOf(disk, () => journal.discardAfter(0))).toEqual(['truncate journal', 'sync journal']);
  await add();
  disk.failing = 'batches/Infinity.journal.0';
  await expect(disk.steps(() => journal.sync(null))).rejects.toThrow('EIO');
  expect(journal.stored).toEqual([]);
});

test('a round of two volumes does not count if one sync fails', async () => {
  const disk = new WatchedDisk();
  const { round, records } = await openFed(disk);
  disk.failing = '.mirrors/held/b/batches/Infinity.journal.0';
  await expect(disk.steps(() => round(0, 1))).rejects.toThrow('EIO');
  expect([records.get(A)?.through, records.get(B)?.through]).toEqual([1, 1]);
});

test('a mirror durably records its new name, its damage, and the loss of its instant', async () => {
  const disk = new WatchedDisk();
  const { holder, records } = await openFed(disk);
  const attach = () => holder.attach({ ...partOf(A), copy: 'new' }, null as never, () => {});
  expect(await stepsOf(disk, () => attach())).toEqual(['replace held.json']);
  const mirror = await attach();
  await records.update([[A, { isDamaged: true }]]);
  expect(await stepsOf(disk, () => mirror.stop())).toEqual([
    'sync applied batches',
    'replace held.json',
    'replace held.json',
    'replace held.json',
  ]);
  rmSync(disk.at('.mirrors/held/a/files/2'));
  expect(await stepsOf(disk, () => expect(mirror.apply()).rejects.toThrow('missing'))).toEqual([
    'replace held.json',
    'replace held.json',
    'rm held/a/journal',
  ]);
});

test('a journal relies only on a place that is stored', async () => {
  const disk = new WatchedDisk();
  let place: JournalPlace | undefined;
  const journal = new Journal(disk.dir, {
    get: () => place,
    set: (next) => disk.syncElsewhere('place').then(() => void (place = next)),
  });
  for (const number of [1, 2]) {
    await journal.append(newFile(2), 0);
    await journal.store({ number, token: 't', newNodes: 1 });
  }
  expect(await disk.steps(() => journal.release(1))).toEqual(['sync place']);
  expect(await disk.steps(() => journal.clear())).toEqual(['sync place', 'rm Infinity.journal.0']);
});
