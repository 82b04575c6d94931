import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { mendBlobs } from '../../../agent/hosts/blobs/blob-scrub.ts';
import { AppRepos } from '../../../agent/deploys/git/app-repos.ts';
import { removeIfDamaged } from '../../../agent/lib/files/remove-if-damaged.ts';
import { Collector } from '../../../agent/peer/collector.ts';
import { forgetDestroyed } from '../../../agent/peer/forget-destroyed.ts';
import type { BackupId } from '../../../src/ids.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { appId, blobId, createApp } from '../../ledger/builders.ts';
import { A, REF, testDir, volumeStage } from '../../data/volumes/volume-stage.ts';
import { FolderAges } from '../../../agent/data/lib/folder-ages.ts';
import { testChores } from '../../helpers/chores.ts';

const NAMES = ['backup', 'running', 'new', 'unused'];

async function host() {
  const [stage, blobs] = [volumeStage(), new FileBlobs(await testDir())];
  for (const name of NAMES) {
    const { id } = await blobs.write(Readable.from([Buffer.from(name)]));
    if (name !== 'new') utimesSync(blobs.path(id), 1, 1);
  }
  stage.ledger.run({
    type: 'volume.backup',
    ...REF,
    backup: '0000000a' as BackupId,
    kept: { peer: A, archive: blobId('backup'), bytes: 6 },
  });
  const dynos = new Map([['dyno', { slot: { slug: blobId('running'), layers: [] } }]]);
  const parts = {
    ...stage.parts,
    blobs,
    loop: { state: { self: A, fold: stage.ledger.fold, dynos, identity: {} } },
    runtime: { collect: vi.fn() },
    holders: () => [],
    peers: (): unknown[] => [],
    trashAges: new FolderAges(join(await testDir(), 'ages')),
    budgetBytes: 0,
    mustBeComplete: async () => {},
  };
  return {
    parts,
    ledger: stage.ledger,
    blobs,
    collector: new Collector(parts as never),
    gone: () => NAMES.filter((name) => !blobs.has(blobId(name))),
  };
}

test('a collection keeps the blobs that are needed, running or new, even after the clock jumps', async () => {
  const { parts, collector, gone } = await host();
  await collector.collect();
  const later = Date.now() + 365 * 86_400_000;
  using _ = vi.spyOn(Date, 'now').mockReturnValue(later);
  await collector.collect();
  expect(gone()).toEqual(['unused']);
  expect(parts.runtime.collect).toHaveBeenLastCalledWith(new Set([blobId('running')]));
});

test('a host keeps the stack that it runs on while the next one waits for room', async () => {
  const { parts, collector, gone } = await host();
  parts.loop.state.identity = {
    docker: { awaitsRoom: [{ image: blobId('next'), former: blobId('unused') }] },
  };
  await collector.collect();
  expect(gone()).toEqual([]);
  expect(parts.runtime.collect).toHaveBeenLastCalledWith(new Set([blobId('running'), blobId('unused')]));
});

test('the trash lasts for a week of running, whatever the date at the start', async () => {
  const { parts, ledger, collector, gone } = await host();
  ledger.run({ type: 'app.destroy', app: appId(1) });
  parts.loop.state.fold = ledger.fold;
  using date = vi.spyOn(Date, 'now');
  date.mockReturnValue(ledger.wall + 9 * 86_400_000);
  for (const days of [0, 6, 8]) {
    using _ = vi.spyOn(performance, 'now').mockReturnValue(days * 86_400_000);
    await collector.collect();
    expect(gone().includes('backup')).toBe(days === 8);
  }
});

test('nothing is collected while the ledger may lack ops', async () => {
  const { parts, collector, gone } = await host();
  parts.mustBeComplete = () => Promise.reject(new Error('Damaged'));
  await expect(collector.collect()).rejects.toThrow('Damaged');
  expect(gone()).toEqual([]);
});

test('a failed use removes only a blob that differs from its hash', async () => {
  const { blobs, gone } = await host();
  writeFileSync(blobs.path(blobId('new')), 'rot');
  for (const id of blobs.list()) await removeIfDamaged(blobs, id);
  expect(gone()).toEqual(['new']);
});

test('a damaged blob stays while it is needed', async () => {
  const { parts, blobs, gone } = await host();
  Object.assign(blobs, { damaged: new Set(['backup', 'unused'].map(blobId)) });
  await mendBlobs(parts as never, (id) => id === blobId('backup'));
  expect(gone()).toEqual(['unused']);
});

test('an app in the trash keeps its repository', async () => {
  const [{ ledger }, dir] = [volumeStage(), await testDir()];
  const repos = await AppRepos.open({
    dir,
    blobs: new FileBlobs(dir),
    gitHolders: () => [],
    localPeer: { view: () => expect.unreachable() },
  });
  await repos.ensure(ledger.app());
  ledger.run({ type: 'app.destroy', app: appId(1) });
  await repos.collect(ledger.view.apps.values(), ledger.wall);
  expect(readdirSync(join(dir, 'git'))).toContain(`${appId(1)}.git`);
});

test('only a destroyed app loses its repository and its logs', async () => {
  const [{ ledger, parts }, dir] = [volumeStage(), await testDir()];
  ledger.run(createApp(2, 'gone'));
  ledger.run({ type: 'app.destroy', app: appId(2) });
  const repos = await AppRepos.open({
    dir,
    blobs: new FileBlobs(dir),
    gitHolders: () => [],
    localPeer: { view: () => expect.unreachable() },
  });
  const packs = join(await repos.ensure(ledger.app()), 'objects/pack');
  // So many packs make the live repository due for git's own collection.
  for (let n = 0; n < 60; n += 1)
    for (const end of ['pack', 'idx']) writeFileSync(join(packs, `pack-${n}.${end}`), '');
  for (const n of [2, 3]) mkdirSync(join(dir, 'git', `${appId(n)}.git`));
  await repos.collect(ledger.view.apps.values(), Infinity);
  expect([1, 2, 3].filter((n) => readdirSync(join(dir, 'git')).includes(`${appId(n)}.git`))).toEqual([1, 3]);
  const removedLogs = async (trashTime: number) => {
    const [remove, chores] = [vi.fn(), testChores()];
    const localPeer = { view: () => parts.localPeer.view(), trashTime: () => trashTime };
    forgetDestroyed(
      localPeer as never,
      { chores, logs: { remove }, builds: { purgeCache: () => {} } } as never,
    );
    await chores.settled();
    return remove.mock.calls.flat();
  };
  expect(await removedLogs(0)).toEqual([]);
  expect(await removedLogs(Infinity)).toEqual([appId(2)]);
  ledger.run({ type: 'app.purge', apps: [appId(2)] });
  expect(await removedLogs(0)).toEqual([appId(2)]);
});
