import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Lineages } from '../../../agent/data/live-copies/lineages.ts';
import { LostFolders } from '../../../agent/data/live-copies/lost-folders.ts';
import { RollbackGuard } from '../../../agent/data/live-copies/rollback-guard.ts';
import { writeSmall } from '../../../agent/data/live-copies/small-files.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { MirrorFeed } from '../../../src/interfaces/mirrors.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const [volume, self, other] = ['data' as VolumeId, 'a' as PeerId, 'b' as PeerId];

function partsOn(disk: WatchedDisk): ConstructorParameters<typeof RollbackGuard>[0] {
  const feed = {
    async round({ onProgress }: Parameters<MirrorFeed['round']>[0]) {
      disk.note('round');
      onProgress?.(1);
    },
  } as unknown as MirrorFeed;
  return {
    dir: disk.dir,
    self,
    lostFolders: new LostFolders({ dir: disk.at('folders'), folderOf: () => disk.at('live'), log }),
    inherits: () => false,
    isFrozen: () => false,
    engine: { feed: () => feed, held: () => [] },
    tell: async (_, [first]) => disk.note(`tell ${first?.count}`),
    async setAside() {},
    closing: signal,
    log,
  };
}

test('a small file is durable with its folder', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => writeSmall(disk.at('counts/file'), '1'))).toEqual([
    'mkdir counts',
    'replace counts/file',
    'sync .',
  ]);
});

test('a writer tells its holder only counts that are synced', async () => {
  const disk = new WatchedDisk({ 'live/file': '' });
  const feed = new RollbackGuard(partsOn(disk)).feed(other, [
    { volume, source: 's', copy: 'm', folder: disk.at('live') },
  ]);
  expect(await disk.steps(() => feed.round({ signal }))).toEqual([
    'replace data.lineage',
    'mkdir folders',
    'replace folders/data.to.b',
    'sync .',
    'tell 0',
    'replace data.to.b',
    'tell 1',
    'round',
    'write data.to.b',
    'sync data.to.b',
    'tell 2',
  ]);
});

test('a holder accepts a count only once it is synced', async () => {
  const disk = new WatchedDisk();
  const guard = new RollbackGuard(partsOn(disk));
  const hear = (count: number) => guard.findRollback(other, [{ volume, source: 's', count, lineage: [] }]);
  expect(await disk.steps(() => hear(9))).toEqual(['replace data.from.b', 'replace data.lineage']);
  disk.failing = 'data.from.b.new';
  await disk.steps(() => hear(10));
  expect(guard.heldPosition(volume, other)).toBe(9);
});

test('a lineage whose sync has failed is written again', async () => {
  const disk = new WatchedDisk();
  const lineages = new Lineages(partsOn(disk), async () => 0);
  const receive = () => lineages.receive(volume, 's', other, []);
  disk.failing = 'data.lineage.new';
  await disk.steps(receive);
  disk.failing = null;
  expect(await disk.steps(receive)).toEqual(['replace data.lineage']);
});

test('a holder durably forgets the lineage of other files before their first round', async () => {
  const disk = new WatchedDisk();
  const guard = new RollbackGuard(partsOn(disk));
  await guard.lineages.receive(volume, 'former', other, []);
  expect(
    await disk.steps(() =>
      guard.findRollback(other, [{ volume, source: 's', count: 0, isBeforeRound: true }]),
    ),
  ).toEqual(['replace data.lineage']);
});

test('the loss of a folder and its acceptance are durable', async () => {
  const disk = new WatchedDisk({ 'live/file': '' });
  const parts = partsOn(disk);
  await parts.lostFolders.isLost({ volume, source: 's', to: other });
  rmSync(disk.at('live'), { recursive: true });
  const folder = { volume, source: 's', to: other };
  expect(await disk.steps(() => parts.lostFolders.isLost(folder))).toEqual([
    'replace folders/data.to.b',
    'sync .',
  ]);
  expect(await disk.steps(() => parts.lostFolders.accept(folder))).toEqual([
    'replace folders/data.to.b',
    'sync .',
  ]);
});

test("a writer durably gives up a lost folder's rounds before it accepts the loss and sends a round", async () => {
  const disk = new WatchedDisk({ 'live/file': '' });
  const parts = partsOn(disk);
  const guard = new RollbackGuard(parts);
  await parts.lostFolders.isLost({ volume, source: 's', to: other });
  renameSync(disk.at('live'), disk.at('away'));
  mkdirSync(disk.at('live'));
  guard.lineages.forgetPast = () => disk.syncElsewhere('lineage');
  const feed = guard.feed(other, [{ volume, source: 's', copy: 'm', folder: disk.at('live') }]);
  const steps = await disk.steps(() => feed.round({ signal }));
  expect(steps.slice(steps.indexOf('tell 0') + 1, steps.indexOf('round'))).toEqual([
    'sync lineage',
    'replace folders/data.to.b',
    'sync .',
    'replace data.to.b',
    'tell 1',
  ]);
});
