import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { FileHost } from '../../../agent/data/backups/browsing/file-host.ts';
import { addMissing } from '../../../agent/data/backups/browsing/write-file.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import { setAsideFolders } from '../../../agent/lib/files/disk-copies.ts';
import { sourceIdOf } from '../../../src/api/files/file-sources.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { swapped } from '../../../src/data/roles/changes.ts';
import { whyUnwritable } from '../../../src/data/volumes/why-unwritable.ts';
import {
  A,
  AT_A,
  AT_B,
  B,
  IN_SYNC,
  mirrorWith,
  REF,
  testDir,
  VOLUME,
  volumeStage,
} from '../volumes/volume-stage.ts';

async function fileHost() {
  const [{ parts, show }, path] = [volumeStage(), await testDir()];
  const folders = await VolumeFolders.open(join(path, 'volumes'));
  const root = folders.path(VOLUME, AT_A.copy);
  mkdirSync(root);
  writeFileSync(join(root, 'file'), 'old');
  show({ mirror: mirrorWith() });
  const world = { hasLease: true, beforeThaw: (): unknown => null, atLastMoment: (): unknown => null };
  const volumeAccess = {
    hasLease: (volume: string, copy: string) => world.hasLease && volume === VOLUME && copy === AT_A.copy,
    replacedPath: () => folders.replacedPath(VOLUME),
    whileThawed: (_root: string, work: () => Promise<void>) => {
      world.beforeThaw();
      const done = work();
      world.atLastMoment();
      return done;
    },
  };
  const more = {
    dir: { path },
    volumeAccess,
    volumes: { restores: folders },
    mirrors: { refresh: async () => {} },
  };
  const host = new FileHost({ ...parts, ...more } as never, () =>
    Promise.reject(new Error('Nothing to pack')),
  );
  const upload = async () => {
    const { both } = await host.answer({
      do: 'write',
      source: `volume.${VOLUME}`,
      path: 'file',
      replaces: 'any',
      bytes: 3,
    });
    await text(both!.end('new'));
    return readFileSync(join(root, 'file'), 'utf8');
  };
  return { host, parts, root, world, show, upload };
}

test('a host accepts an upload only while it has the lease', async () => {
  const { world, upload } = await fileHost();
  expect(await upload()).toBe('new');
  world.hasLease = false;
  await expect(upload()).rejects.toThrow('too few hosts confirm');
});

test('an upload waits for a lease that is on its way', async () => {
  const { parts, world, upload } = await fileHost();
  world.hasLease = false;
  vi.spyOn(parts.localPeer, 'when').mockImplementation(async (isSo) => {
    if (!isSo()) world.hasLease = true;
    return isSo();
  });
  expect(await upload()).toBe('new');
});

test('an upload during a move is refused without a wait for the lease', async () => {
  const { parts, world, show, upload } = await fileHost();
  world.hasLease = false;
  show({ mirror: mirrorWith(), hold: 'move' });
  vi.spyOn(parts.localPeer, 'when').mockImplementation(async (isSo) => {
    if (!isSo()) throw new Error('The upload waits');
    return true;
  });
  await expect(upload()).rejects.toThrow('a move is in progress');
});

test('an upload changes nothing if the lease ends at the last moment', async () => {
  const { world, upload } = await fileHost();
  world.atLastMoment = () => (world.hasLease = false);
  expect(await upload()).toBe('old');
});

test('an upload keeps what the app writes at the last moment', async () => {
  const { root, world, upload } = await fileHost();
  world.atLastMoment = () => writeFileSync(join(root, 'file'), 'by the app');
  expect(await upload()).toBe('by the app');
});

test.for<[string, Partial<Volume>, Partial<App>?]>([
  ['moves', { place: { ...AT_A, peer: B } }],
  ['is restored', { place: { ...AT_B, peer: A } }],
  ['loses the vote to its live copy', { mirror: mirrorWith(swapped(IN_SYNC, 'failover')!) }],
  ['is held', { hold: 'backup' }],
  ['is not ready', { ready: false }],
  ['loses its app', {}, { destroyed: true }],
  ['goes back after an update', {}, { imageTrial: { state: 'restoring' } as never }],
  ['is saved in a restore point', {}, { restorePoints: { job: { holds: true, stage: 'saving' } } as never }],
])('an upload changes nothing if its volume %s at the last moment', async ([, change, appChange]) => {
  const { world, show, upload } = await fileHost();
  world.atLastMoment = () => show(change, appChange);
  expect(await upload()).toBe('old');
  const app = show(change, appChange).apps.get(REF.app)!;
  const writer = { self: A, copy: AT_A.copy, hasLease: true };
  expect(whyUnwritable({ app, volume: app.volumes.get(VOLUME)! }, writer)).not.toBeNull();
});

test('only the writer restores a missing file beside the running app', async () => {
  const [root, staged] = [await testDir(), await testDir()];
  writeFileSync(join(staged, 'file'), '');
  const mustBeWriter = () => {
    throw new Error('No lease');
  };
  await expect(
    addMissing({ root, trash: String, mustBeWriter, whileThawed: (work) => work() }, staged, ['file']),
  ).rejects.toThrow('No lease');
  expect(readdirSync(root)).toEqual([]);
});

test('no restore replaces one file of a database, or a folder with only its replaced files', async () => {
  const { host, root, upload } = await fileHost();
  await upload();
  const [folder = ''] = await setAsideFolders(join(root, '../..'));
  const source = sourceIdOf({ peer: AT_A.peer, folder });
  await expect(host.answer({ do: 'pack', source, path: '' })).rejects.toThrow(
    'only the files that were replaced',
  );
  writeFileSync(join(root, 'PG_VERSION'), '');
  await expect(host.answer({ do: 'restore', source, path: 'file', into: REF })).rejects.toThrow(
    'damage its database',
  );
});

test.for(['delete', 'rename'] as const)(
  'a host does not %s a file if its lease ends at the last moment',
  async (verb) => {
    const { host, root, world } = await fileHost();
    world.beforeThaw = () => (world.hasLease = false);
    const request = { do: verb, source: `volume.${VOLUME}`, path: 'file', to: 'new' };
    await expect(host.answer(request)).rejects.toThrow('too few hosts confirm');
    expect(readdirSync(root)).toEqual(['file']);
  },
);

test('a deleted private folder is found and comes back, but the folder above it does not', async () => {
  const { host, root } = await fileHost();
  const path = 'keys/old-keys';
  mkdirSync(join(root, path), { recursive: true, mode: 0o700 });
  const { reply } = await host.answer({ do: 'delete', source: `volume.${VOLUME}`, path });
  const source = (reply as { trash: string }).trash;
  expect(await host.answer({ do: 'find', source, name: 'keys', withinMs: 60_000 })).toMatchObject({
    reply: { entries: [{ name: path }], gap: null },
  });
  await expect(host.answer({ do: 'pack', source, path: 'keys' })).rejects.toThrow('only the files');
  await host.answer({ do: 'undelete', source, path });
  expect(readdirSync(join(root, 'keys'))).toEqual(['old-keys']);
});
