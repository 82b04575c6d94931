// @module-tag restic
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { BackupResource } from '../../src/api/data/backup.ts';
import type { FolderResource, FolderRestoreResource } from '../../src/api/data/folder.ts';
import { useCluster } from './cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';

const cluster = useCluster(2);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const disk = join(cluster.dir, 'disk');
const photos = join(disk, 'my [photos]');
const outside = join(cluster.dir, 'outside');
const env = { KITH_BACKUP_PASSPHRASE: 'a long enough passphrase' };
const WAIT = { timeout: 90_000, interval: 200 };
const at = (path: string) => join(photos, path);
let schedule = '';

const backups = async () =>
  (await ash.call<BackupResource[]>('/kith/backups')).filter(({ type }) => type === 'cluster');
const folder = async () => (await ash.call<FolderResource[]>('/kith/folders'))[0] as FolderResource;
const lastId = async () => (await folder()).last_backup?.id ?? '';
const restore = async (...flags: string[]) =>
  ash.json<FolderRestoreResource>(['backups:restore', await lastId(), '--folder', 'photos', ...flags]);
const tree = () =>
  execFileSync(
    'sh',
    [
      '-c',
      "find . -mindepth 1 -printf '%p %y %U:%G %m %l %T@\\n' | sort; find . -type f -exec md5sum {} + | sort",
    ],
    {
      cwd: photos,
      encoding: 'latin1',
    },
  );

async function backUp() {
  await ash.tryKith(['backups:run', schedule]);
  return (await backups())[0] as BackupResource;
}

test('a chosen folder joins the backups of the cluster, and is not changed by them', async () => {
  writeFiles(photos, { '2026/may/cat.jpg': 'cat', '2026/may/a*[b].jpg': 'odd', '2025/dog.jpg': 'dog' });
  fs.writeFileSync(at('film.mp4'), randomBytes(3 * 1024 ** 2));
  fs.writeFileSync(Buffer.from(at('2025/caf\xe9.jpg'), 'latin1'), 'not UTF-8');
  fs.mkdirSync(at('2026/empty'), 0o750);
  fs.symlinkSync('../film.mp4', at('2026/link'));
  if (process.getuid?.() === 0) execFileSync('chown', ['-hR', '1234:99', at('2026')]);
  const before = [tree(), fs.statSync(at('film.mp4')).ctimeMs];
  const { stderr } = await ash.tryKith(['folders:add', 'photos', photos, '--peer', 'birch', '--backup']);
  expect(stderr).toContain('kith backups:schedule cluster');
  fs.mkdirSync(join(cluster.dir, 'usb'));
  await ash.kith(['backups:schedule', 'cluster', '--to', `ash:${cluster.dir}/usb`, '--keep', '1'], { env });
  await expect.poll(backups, WAIT).toMatchObject([{ status: 'succeeded' }]);
  schedule = (await backups())[0]?.schedule ?? '';
  expect((await folder()).last_backup?.bytes).toBeGreaterThan(3 * 1024 ** 2);
  expect([tree(), fs.statSync(at('film.mp4')).ctimeMs]).toEqual(before);
});

test('a restore adds what is missing, with its owners, modes and times', async () => {
  const before = tree();
  for (const name of fs.readdirSync(photos)) fs.rmSync(at(name), { recursive: true });
  expect(await restore()).toMatchObject({ added: 6, replaced: 0, peer: { name: 'birch' } });
  expect(tree()).toBe(before);
  expect(await restore()).toMatchObject({ added: 0, replaced: 0 });
});

test('the search finds a deleted file, which can be downloaded and restored', async () => {
  fs.rmSync(at('2026/may/a*[b].jpg'));
  fs.writeFileSync(at('2026/may/cat.jpg'), 'edited');
  const found = await ash.kith(['backups', '--find', '.jpg']);
  expect(found).toContain('2026/may/a*[b].jpg (missing now)');
  expect(found).toContain('2025/dog.jpg (current)');
  expect(found).toContain(`--folder photos --path 2026/may/cat.jpg --overwrite`);
  const file = join(cluster.dir, 'cat.jpg');
  await birch.kith([
    'backups:download',
    await lastId(),
    '--folder',
    'photos',
    '--path',
    '2026/may/cat.jpg',
    '-o',
    file,
  ]);
  expect(fs.readFileSync(file, 'utf8')).toBe('cat');
  expect(await restore('--path', '2026/may')).toMatchObject({ added: 1, replaced: 0 });
  expect(fs.readFileSync(at('2026/may/cat.jpg'), 'utf8')).toBe('edited');
});

test('only admins may read the backups of a folder', async () => {
  const { token } = await ash.json<{ token: string }>(['tokens:create', 'bob', '--role', 'member']);
  const get = (path: string) =>
    fetch(`${ash.api}/kith/${path}`, { headers: { authorization: `Bearer ${token}` } });
  expect((await get(`file-sources/backup.${await lastId()}.folder.photos/entries`)).status).toBe(403);
  expect(await (await get('file-sources')).json()).toMatchObject({ sources: [] });
  expect(await (await get('file-search?name=jpg')).json()).toMatchObject({ total: 0 });
});

test('only a named path is overwritten', async () => {
  fs.writeFileSync(at('2025/dog.jpg'), 'edited');
  expect(
    (await ash.tryKith(['backups:restore', await lastId(), '--folder', 'photos', '--overwrite'])).stderr,
  ).toContain('--path');
  expect(await restore('--path', '2026/may/cat.jpg', '--overwrite', '--confirm', 'photos')).toMatchObject({
    replaced: 1,
  });
  expect(['2026/may/cat.jpg', '2025/dog.jpg'].map((path) => fs.readFileSync(at(path), 'utf8'))).toEqual([
    'cat',
    'edited',
  ]);
});

test(
  'an entry that the disk refuses is named, and the command fails after the rest',
  { tags: ['root'] },
  async () => {
    for (const path of ['film.mp4', '2025/dog.jpg']) fs.rmSync(at(path));
    execFileSync('chattr', ['+i', at('2025')]);
    using _ = { [Symbol.dispose]: () => execFileSync('chattr', ['-i', at('2025')]) };
    const { status, stdout } = await ash.tryKith([
      'backups:restore',
      await lastId(),
      '--folder',
      'photos',
      '--json',
    ]);
    expect(status).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      added: 1,
      failed: 1,
      skipped: [{ path: '2025/dog.jpg', reason: 'denied' }],
    });
  },
);

test('a restore follows no link out of the folder', async () => {
  fs.mkdirSync(outside);
  fs.renameSync(at('2025'), at('moved'));
  fs.symlinkSync(outside, at('2025'));
  expect((await restore()).warnings.join()).toContain('Skipped "2025"');
  expect(fs.readdirSync(outside)).toEqual([]);
});

test('a folder that is added empty serves no dyno and no backup until all of it is restored', async () => {
  const good = await lastId();
  const names = fs.readdirSync(photos, { recursive: true }).length;
  const { mode } = fs.statSync(photos);
  fs.rmSync(photos, { recursive: true });
  fs.mkdirSync(photos, 0o711);
  const added = await ash.json<FolderResource>(['folders:add', 'photos', photos, '--peer', 'birch']);
  expect(added.warnings?.join()).toContain(`kith backups:restore ${good} --folder photos`);
  await expect.poll(folder, WAIT).toMatchObject({ hosts: [{ state: 'unfilled' }] });
  writeFiles(photos, { first: 'a restore that was cut' });
  await ash.kith(['folders:add', 'photos', photos, '--peer', 'birch']);
  expect((await backUp()).error).toContain('waits for the restore of its files');
  await restore();
  await expect.poll(folder, WAIT).toMatchObject({ hosts: [{ state: 'ready' }] });
  expect(fs.readdirSync(photos, { recursive: true }).length).toBeGreaterThanOrEqual(names);
  expect(fs.statSync(photos).mode).toBe(mode);
});

test('a bare mount point neither becomes a backup nor displaces the last one', async () => {
  const good = await lastId();
  fs.renameSync(photos, `${photos}.away`);
  expect((await backUp()).error).toMatch(/does not exist on "birch"/);
  fs.mkdirSync(photos);
  await expect.poll(folder, WAIT).toMatchObject({ hosts: [{ state: 'ready' }] });
  expect((await backUp()).error).toContain('is empty now');
  expect(await lastId()).toBe(good);
  writeFiles(photos, { '.marker': 'written by an app' });
  expect((await backUp()).error).toContain('has shrunk');
  expect((await backups()).map(({ id }) => id)).toContain(good);
});

test('an admin can accept that the folder has shrunk', async () => {
  await ash.kith(['folders:add', 'photos', '--no-backup']);
  await ash.kith(['folders:add', 'photos', '--backup']);
  expect(await backUp()).toMatchObject({ status: 'succeeded' });
});

describe('a mount inside the folder', { tags: ['root'] }, () => {
  const [second, point] = [join(cluster.dir, 'second'), at('my disk')];
  const mount = () => execFileSync('mount', ['--bind', second, point]);
  let whole = '';
  afterAll(() => {
    spawnSync('umount', [point]);
    fs.rmSync(point, { recursive: true, force: true });
  });

  test('makes the backups partial while it is gone, and the last whole one stays', async () => {
    writeFiles(second, { 'wedding.jpg': 'rings' });
    fs.mkdirSync(point);
    mount();
    expect(await backUp()).toMatchObject({ status: 'succeeded' });
    whole = await lastId();
    execFileSync('umount', [point]);
    for (const _ of [1, 2, 3]) expect((await backUp()).error).toContain('the mount "my disk"');
    expect((await folder()).missing_mounts).toEqual(['my disk']);
    const { stdout } = await ash.tryKith(['doctor']);
    expect(stdout).toMatch(/is partial: .*--forget-mount 'my disk'/);
    expect(stdout).toMatch(/Would the host folder photos survive\?[^=]*A deletion: Partly/);
    expect(await ash.call(`/kith/file-sources/backup.${await lastId()}.folder.photos`)).toMatchObject({
      missing_mounts: ['my disk'],
    });
    expect(await ash.kith(['backups', '--find', 'wedding'])).toContain(whole);
  });

  test('gets no files while it is bare, but the rest returns', async () => {
    fs.rmSync(at('.marker'));
    const done = await ash.tryKith(['backups:restore', whole, '--folder', 'photos']);
    expect(done).toMatchObject({ status: 1, stderr: expect.stringContaining('Could not restore "my disk"') });
    expect(done.stderr).toMatch(/\.\.\. incomplete\n[^]*is not now\. Mount a disk[^]*--path PATH -o FILE/);
    expect([fs.existsSync(at('.marker')), fs.readdirSync(point)]).toEqual([true, []]);
    const { stderr } = await ash.tryKith(['backups:restore', await lastId(), '--folder', 'photos']);
    expect(stderr).toContain(`${whole} --folder photos --path 'my disk'`);
  });

  test('is still lost on a blank disk, which a restore fills', async () => {
    execFileSync('mount', ['--bind', fs.mkdtempSync(second), point]);
    expect((await backUp()).error).toContain('the mount "my disk"');
    await ash.kith(['backups:restore', whole, '--folder', 'photos', '--path', 'my disk']);
    expect(fs.readdirSync(point)).toEqual(['wedding.jpg']);
    execFileSync('umount', [point]);
  });

  test('is no longer needed once an admin has forgotten it', async () => {
    expect((await ash.tryKith(['folders:add', 'photos', '--forget-mount', 'typo'])).stderr).toContain(
      '"my disk"',
    );
    await ash.kith(['folders:add', 'photos', '--forget-mount', `${point}/`]);
    await ash.kith(['backups:restore', whole, '--folder', 'photos']);
    expect(fs.readdirSync(point)).toEqual(['wedding.jpg']);
    expect(await backUp()).toMatchObject({ status: 'succeeded' });
    expect((await backups()).map(({ id }) => id)).not.toContain(whole);
  });
});

test('a target inside the folder is left out of its backup', async () => {
  fs.mkdirSync(at('backups'));
  await ash.kith(['backups:schedule', 'cluster', '--to', `birch:${at('backups')}`], { env });
  await expect
    .poll(async () => (await backups()).filter(({ location }) => location.startsWith('birch')), WAIT)
    .toHaveLength(1);
  expect((await folder()).last_backup?.bytes).toBe('written by an app'.length);
});
