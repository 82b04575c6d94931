// @module-tag restic
import { execFileSync } from 'node:child_process';
import { createReadStream, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { zstdDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { sealStream } from '../../outside/age.ts';
import { must } from '../../scripts/lib/kith.ts';
import type { RecoveryResource } from '../../src/api/data/backup.ts';
import type { CopyResource, RecoveryPreviewResource } from '../../src/api/data/copy.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { eventually } from '../helpers/eventually.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';

const SLOW = { timeout: 480_000 };
const APP = ['-a', 'notes'];
const VOLUMES = '/kith/apps/notes/volumes';
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];

const cluster = useCluster(3);
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];

function sh(script: string): string {
  return execFileSync('sh', ['-ec', script], { cwd: cluster.dir, encoding: 'utf8' }).trim();
}

async function inVolume(host: Peer, name: string, script: string): Promise<string> {
  const { id } = await ash.call<VolumeResource>(`${VOLUMES}/${name}`);
  return sh(`cd ${host.dir}/volumes/${id}.*; ${script}`);
}

function post<T>(path: string, body: object): Promise<T> {
  return ash.call(path, { method: 'POST', body: JSON.stringify(body) });
}

function idOf(kind: CopyResource['kind']): Promise<string> {
  const find = async (): Promise<string> => {
    const found = (await ash.call<CopyResource[]>('/kith/copies')).find((each) => each.kind === kind);
    if (found?.created_at == null) throw new Error(`No complete ${kind} copy`);
    return found.id;
  };
  return eventually(find, { withinMs: WAIT_MS, everyMs: 200 });
}

test('restores a .tar.gz, and lists every kind of copy', SLOW, async () => {
  await post('/apps', { name: 'notes' });
  for (const name of ['data', 'spare']) await post(VOLUMES, { name, peer: 'birch' });
  sh(`mkdir -p files/a files/b; cd files; echo one >a/f; ln a/f b/f; ln -s a link
    printf 'SQLite format 3\\0' >db; echo saved >db-wal; tar -czf ../files.tar.gz *`);
  const file = join(cluster.dir, 'files.tar.gz');
  await ash.kith(['volumes:restore', 'data', file, '--confirm', 'data', ...APP]);
  await ash.kith(['volumes:restore', 'spare', file, '--path', 'b/f', '--confirm', 'spare', ...APP]);
  expect(await inVolume(birch, 'spare', 'ls; cat b/f')).toBe('b\none');
  await post(`${VOLUMES}/data/backups`, { peer: 'ash' });
  await ash.kith([
    'backups:schedule',
    'volume',
    'data',
    '--peer',
    'ash',
    '--engine',
    'restic',
    ...LATER,
    ...APP,
  ]);
  await ash.kith(['volumes:replicate', 'spare', '--peer', 'cedar', '--failover', 'manual', ...APP]);
  const ids = [await idOf('manual'), await idOf('restic'), await idOf('live')];
  const listed = await ash.kith(['backups']);
  for (const id of ids) expect(listed).toContain(id);
});

test.each(['manual', 'restic'] as const)('restores one folder from a %s backup', SLOW, async (kind) => {
  await inVolume(birch, 'data', `rm a/f; echo ${kind} | tee a/later other`);
  await ash.kith(['backups:restore', await idOf(kind), '--path', 'a', '--confirm', 'notes']);
  expect(await inVolume(birch, 'data', 'cat a/* other')).toBe(`one\n${kind}`);
  expect(sh('cat birch/volumes/.trash/*.replaced/a/later')).toContain(kind);
});

test('a SQLite database gets the journal of the same instant', SLOW, async () => {
  await inVolume(birch, 'data', 'echo later | tee db-wal db-shm db-journal');
  await post(`/kith/copies/${await idOf('manual')}/restore`, { path: 'db' });
  expect(await inVolume(birch, 'data', 'cat db-*')).toBe('saved');
});

test('downloads every kind as an archive, and one file as it is', SLOW, async () => {
  for (const kind of ['manual', 'restic', 'live'] as const) {
    const file = join(cluster.dir, kind);
    await ash.kith(['backups:download', await idOf(kind), '-o', file]);
    const names = execFileSync('tar', ['-t'], {
      input: zstdDecompressSync(readFileSync(file)),
      encoding: 'utf8',
    });
    expect(names).toContain('./b/f\n');
  }
  const download = ['backups:download', await idOf('manual'), '-o', join(cluster.dir, 'f'), '--path'];
  expect((await ash.tryKith([...download, 'link/f'])).stderr).toContain('has no file or folder');
  await ash.kith([...download, 'b/f']);
  expect(sh('cat f')).toBe('one');
});

test('an id gives no right to the data behind it', SLOW, async () => {
  const { token } = await ash.json<{ token: string }>([
    'tokens:create',
    'eve@example.com',
    '--role',
    'collaborator',
  ]);
  const ask = async (path: string, body?: object): Promise<number> => {
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
      connection: 'close',
    };
    return (
      await fetch(ash.api + path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) })
    ).status;
  };
  const uses = async (backup: string): Promise<readonly number[]> => [
    await ask(`/kith/copies/${backup}/file`),
    await ask('/kith/apps/hers/volumes/data/restore', { backup }),
  ];
  await post('/apps', { name: 'hers' });
  await post('/kith/apps/hers/volumes', { name: 'data' });
  await ash.kith(['access:add', 'eve@example.com', '--permissions', 'operate', '-a', 'hers']);
  const own = [await idOf('manual'), await idOf('live')];
  for (const id of own) expect(await uses(id)).toEqual([404, 404]);
  await ash.kith(['access:add', 'eve@example.com', '--permissions', 'view', ...APP]);
  for (const id of own) expect(await uses(id)).toEqual([403, 403]);
  await ash.kith(['access:update', 'eve@example.com', '--permissions', 'operate', ...APP]);
  for (const id of own) expect(await uses(id)).toEqual([200, 200]);
  expect(await uses(await idOf('restic'))).toEqual([403, 403]);
});

test('recovers from restic on a host that does not have the only backups', SLOW, async () => {
  // The next test promotes the live copy, which must have this restore.
  await post(`${VOLUMES}/spare/restore`, { backup: await idOf('manual') });
  birch.kill();
  await cluster.allAlive([ash, cedar]);
  const { backups } = await ash.call<RecoveryPreviewResource>(`${VOLUMES}/data/recover`);
  expect(backups.map(({ id }) => id)).toContain(await idOf('restic'));
  const { notes } = await post<RecoveryResource>(`${VOLUMES}/data/recover`, {});
  expect(notes[0]).toContain(await idOf('restic'));
  expect(await inVolume(cedar, 'data', 'cat a/f')).toBe('one');
});

test('promotes the live copy of a removed host, and says what is lost', SLOW, async () => {
  await ash.kith(['peers:remove', 'birch', '--force', '--confirm', 'birch']);
  expect(JSON.stringify(await ash.call('/kith/doctor'))).toContain('but has a live copy on');
  await expect(post(VOLUMES, { name: 'spare' })).rejects.toThrow('has a live copy');
  expect(await ash.tryKith(['peers:replace', 'birch', '--confirm', 'birch'])).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('returns to its live copy'),
    stdout: expect.stringContaining('Any later writes are on the disk of "birch"'),
  });
  expect(await inVolume(cedar, 'spare', 'cat db-wal')).toBe('saved');
  expect(await inVolume(cedar, 'spare', 'cat b/f')).toBe('one');
  expect(await ash.kith(['volumes:recover', 'spare', ...APP])).toContain('now uses its live copy');
});

test('a sealed archive restores, but changes nothing if it is damaged or cut off', SLOW, async () => {
  await post('/apps', { name: 'sealed' });
  const { id } = await post<VolumeResource>('/kith/apps/sealed/volumes', { name: 'data', peer: 'ash' });
  const stored = (): string => sh(`cat ${ash.dir}/volumes/${id}.*/f`);
  const env = { KITH_BACKUP_PASSPHRASE: 'plum orchard wren' };
  const file = join(cluster.dir, 'data.tar.age');
  const restore = async (word: string, change: (sealed: Buffer) => Buffer) => {
    // The padding makes the archive valid without its end.
    sh(`echo ${word} >f; tar -cf data.tar f; truncate -s ${16 * 65_536 + 512} data.tar`);
    const plain = createReadStream(join(cluster.dir, 'data.tar'));
    writeFileSync(file, change(await buffer(sealStream(plain, env.KITH_BACKUP_PASSPHRASE, 2))));
    return await ash.tryKith(['volumes:restore', 'data', file, '--confirm', 'data', '-a', 'sealed'], { env });
  };
  must(await restore('old', (sealed) => sealed));
  for (const change of [
    (sealed: Buffer) => sealed.subarray(0, -512),
    (sealed: Buffer) => sealed.fill(0, 600_000, 600_100),
  ]) {
    expect((await restore('new', change)).stderr).toMatch(/damaged or truncated[^]*Nothing was changed/);
    expect(stored()).toBe('old');
  }
});
