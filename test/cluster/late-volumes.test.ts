// @module-tag restic
import { randomBytes } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource, RecoveryResource } from '../../src/api/data/backup.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { inviteOf, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const SLOW = { timeout: 280_000 };
const PATIENT = { timeout: 45_000, interval: 500 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples' } };
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];
const PHOTO = randomBytes(40 * 1024 ** 2);

const cluster = useCluster(1);
const ash = cluster.peer('ash');
const [heir, second] = [cluster.stranger('heir'), cluster.stranger('second')];
const nas = join(cluster.dir, 'nas');
const ids = new Map<string, string>();

function folderOn({ dir }: Peer, volume: string): string {
  return globSync(join(dir, 'volumes', `${ids.get(volume)}.*`))[0] ?? '';
}

async function addVolume(app: string, name: string, content: Buffer | string): Promise<void> {
  ids.set(name, (await ash.json<VolumeResource>(['volumes:create', name, '-a', app])).id);
  writeFileSync(join(folderOn(ash, name), 'file'), content);
}

async function backUp(peer: Peer, ...words: readonly string[]): Promise<BackupResource> {
  const known = (await peer.call<BackupResource[]>('/kith/backups')).map(({ id }) => id);
  const schedule = await peer.json<BackupScheduleResource>(
    ['backups:schedule', ...words, '--to', nas, '--engine', 'restic', ...LATER],
    SEALED,
  );
  const first = async (): Promise<BackupResource | undefined> =>
    (await peer.call<BackupResource[]>('/kith/backups')).find(
      (each) => each.schedule === schedule.id && !known.includes(each.id),
    );
  await expect.poll(first, PATIENT).toBeDefined();
  return (await first()) as BackupResource;
}

async function states(app: string): Promise<readonly string[]> {
  return (await heir.call<VolumeResource[]>(`/kith/apps/${app}/volumes`)).map(({ state }) => state);
}

/** Without its index, a repository has snapshots that cannot be read. */
function moveIndex(volume: string, from: string, to: string): void {
  const [repository = ''] = globSync(join(nas, `kith-volume-${volume}-*.restic`));
  renameSync(join(repository, from), join(repository, to));
}

test(
  'an app whose library has not arrived gets none of its data, while a small app has all of it',
  SLOW,
  async () => {
    mkdirSync(nas);
    for (const app of ['vault', 'photos', 'films']) await ash.kith(['apps:create', app, '--no-remote']);
    await addVolume('vault', 'secrets', 'secret');
    await addVolume('photos', 'index', 'index');
    await addVolume('photos', 'library', PHOTO);
    await addVolume('films', 'reels', 'first');
    const { schedule } = await backUp(ash, 'cluster', '--without', 'photos/library');
    writeFileSync(join(folderOn(ash, 'reels'), 'file'), PHOTO);
    await backUp(ash, 'volume', 'reels', '-a', 'films');
    const library = await backUp(ash, 'volume', 'library', '-a', 'photos');
    const without = ['--without', 'photos/library', '--without', 'films/reels'];
    await ash.kith(['backups:schedule', 'cluster', '--to', nas, ...without, ...LATER], SEALED);
    await ash.kith(['backups:run', schedule]);
    ash.kill();
    for (const volume of ['library', 'reels']) moveIndex(volume, 'index', 'away');

    await heir.start();
    expect((await heir.tryKith(['cluster:restore', nas, '--real'], SEALED)).stderr).toContain('--partial');
    expect(readFileSync(join(folderOn(heir, 'secrets'), 'file'), 'utf8')).toBe('secret');

    heir.kill();
    await heir.start();
    await second.start({ args: ['--join', await inviteOf(heir)] });
    expect(await states('photos')).toEqual(['restoring', 'restoring']);
    for (const words of [
      ['volumes:move', 'index', 'second', '-a', 'photos'],
      ['volumes:backup', 'index', '--peer', 'second', '-a', 'photos'],
      ['backups:destroy', library.id, '--confirm', library.id],
    ])
      expect((await heir.tryKith(words)).stderr).toContain('still being restored');
    const { error, status } = await backUp(heir, 'cluster');
    expect([status, error]).toEqual(['failed', expect.stringContaining('still being restored')]);
    expect([heir, second].flatMap((peer) => [folderOn(peer, 'index'), folderOn(peer, 'library')])).toEqual([
      '',
      '',
      '',
      '',
    ]);
  },
);

test('a repeat fetches the rest, and uses an older backup only with --partial', SLOW, async () => {
  moveIndex('library', 'away', 'index');
  const restore = ['cluster:restore', nas];
  await expect
    .poll(async () => (await heir.tryKith(restore, SEALED)).stderr, PATIENT)
    .toMatch(/"reels"[^]*--partial/);
  await expect.poll(() => states('photos'), PATIENT).toEqual(['ready', 'ready']);
  expect(readFileSync(join(folderOn(heir, 'library'), 'file')).equals(PHOTO)).toBe(true);
  expect(existsSync(folderOn(heir, 'reels'))).toBe(false);
  expect((await backUp(heir, 'volume', 'library', '-a', 'photos')).status).toBe('succeeded');
  expect(globSync(join(nas, 'kith-volume-library-*.restic'))).toHaveLength(1);

  const { notes } = await heir.json<RecoveryResource>([...restore, '--partial'], SEALED);
  expect(notes.join('\n')).toContain('"reels" of "films" from the older backup');
  expect(readFileSync(join(folderOn(heir, 'reels'), 'file'), 'utf8')).toBe('first');
  // New backups must not rely on the damaged repository.
  expect((await backUp(heir, 'volume', 'reels', '-a', 'films')).status).toBe('succeeded');
  expect(globSync(join(nas, 'kith-volume-reels-*.restic'))).toHaveLength(2);
});
