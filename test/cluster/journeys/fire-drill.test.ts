// @module-tag postgresql
// @module-tag restic
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type {
  BackupResource,
  BackupScheduleResource,
  RecoveryResource,
} from '../../../src/api/data/backup.ts';
import type { Peer } from '../peer.ts';
import { useJourney } from './journey.ts';

const SLOW = { timeout: 600_000 };
const PATIENT = { timeout: 240_000, interval: 500 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples' } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];

const programs = mkdtempSync(join(tmpdir(), 'kith-programs-'));
afterAll(() => rmSync(programs, { recursive: true }));
const cluster = useJourney(1, { PATH: `${programs}:${process.env['PATH']}` });
const ash = cluster.peer('ash');
const [spare, fresh] = [cluster.stranger('spare'), cluster.stranger('fresh')];
const nas = join(cluster.dir, 'nas');
const made = { volume: '', cluster: '' };

async function addDatabase(): Promise<void> {
  await ash.kith(['providers:run', 'kith-postgresql', '--no-follower']);
  await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'pics']);
}

async function deployWithVolume(): Promise<void> {
  const source = join(cluster.dir, 'pics');
  mkdirSync(source);
  writeFileSync(join(source, 'Procfile'), 'worker: true\n');
  await ash.kith(['buildpacks:set', 'procfile', '-a', 'pics']);
  await ash.kith(['builds:create', '--source', source, '-a', 'pics']);
  made.volume = (await ash.json<{ id: string }>(['volumes:create', 'data', '-a', 'pics'])).id;
  await expect.poll(() => folderOn(ash), PATIENT).not.toBe('');
}

async function backUp(...words: readonly string[]): Promise<string> {
  const { id } = await ash.json<BackupScheduleResource>(
    ['backups:schedule', ...words, '--to', nas, ...LATER],
    SEALED,
  );
  const first = async (): Promise<BackupResource | undefined> =>
    (await ash.call<BackupResource[]>('/kith/backups')).find(({ schedule }) => schedule === id);
  await expect.poll(first, PATIENT).toBeDefined();
  expect(await first()).toMatchObject({ error: null });
  return (await first())?.id ?? '';
}

async function sql(peer: Peer, text: string): Promise<string> {
  const { stdout, stderr, status } = await peer.tryKith(['pg:psql', '-a', 'pics', '-c', text]);
  if (status !== 0) throw new Error(stderr);
  return stdout;
}

function folderOn({ dir }: Peer): string {
  return globSync(join(dir, 'volumes', `${made.volume}.*`))[0] ?? '';
}

async function addPhoto(name: string): Promise<void> {
  writeFileSync(join(folderOn(ash), name), name);
  await sql(ash, `CREATE TABLE IF NOT EXISTS photos (name text); INSERT INTO photos VALUES ('${name}')`);
}

/**
 * Acts as an app, at exact points of the next backup. An upload arrives while restic reads the first instant. It is
 * deleted once the database is saved, when the agent asks for restic's version ahead of the second instant.
 */
function uploadBetweenReadings(): void {
  const script = `#!/bin/sh
inbox='${folderOn(ash)}/inbox'
case "$*" in
  backup*./tree*) mkdir '${programs}/once' 2>/dev/null && mkdir "$inbox" && echo fox >"$inbox/fox.jpg" ;;
  backup*--stdin*) touch '${programs}/rows' ;;
  version) [ -e '${programs}/rows' ] && rm -rf "$inbox" ;;
esac
PATH='${process.env['PATH']}' exec restic "$@"
`;
  writeFileSync(join(programs, 'restic'), script, { mode: 0o755 });
}

async function clusterBackups(peer: Peer): Promise<readonly string[]> {
  const all = await peer.call<BackupResource[]>('/kith/backups');
  return all.filter(({ type }) => type === 'cluster').map(({ status, bytes }) => `${status} ${bytes}`);
}

function changeTimes(): readonly string[] {
  return globSync(join(nas, '**')).map((path) => `${path} ${statSync(path).mtimeMs}`);
}

test(
  'a download of a backup with restic is whole, and is a rehearsal beside its original',
  SLOW,
  async () => {
    mkdirSync(nas);
    await ash.kith(['apps:create', 'pics', '--no-remote']);
    await Promise.all([addDatabase(), deployWithVolume(), spare.start(), fresh.start()]);
    await addPhoto('cat.jpg');
    writeFileSync(join(folderOn(ash), 'index.db-wal'), 'outdated soon');
    uploadBetweenReadings();
    made.cluster = await backUp('cluster');
    expect(readdirSync(folderOn(ash))).not.toContain('inbox');
    expect(statSync(globSync(join(nas, 'kith-cluster-*.age')).join()).size).toBeLessThan(100_000);

    const single = await ash.tryKith(['backups:restore', made.cluster, '--into', 'pics/DATABASE']);
    expect(single.stderr).toContain('Cannot restore a single database');

    const file = join(cluster.dir, 'whole.tar.age');
    await ash.kith(['backups:download', made.cluster, '-o', file]);
    await spare.kith(['cluster:restore', file], SEALED);
    expect(await spare.call('/apps/kith-postgresql/dynos')).toMatchObject([{ state: 'up' }]);
    expect(readdirSync(folderOn(spare))).toContain('cat.jpg');
    expect(readFileSync(join(folderOn(spare), 'inbox/fox.jpg'), 'utf8')).toBe('fox\n');
    const advice = JSON.stringify(await spare.call('/kith/doctor'));
    expect(advice).toContain('cluster:set rehearsal=off');
    expect(advice).not.toContain('backups:schedule');
    const { stderr } = await spare.tryKith(['backups:schedule', 'cluster', '--to', nas], SEALED);
    expect(stderr).toContain('rehearsal');
    expect(await spare.json(['cluster:set', 'rehearsal=off'])).toMatchObject({ rehearsal: false });
    spare.kill();
  },
);

test('a target restores rows with all their files, and yields to a returning original', SLOW, async () => {
  await addPhoto('dog.jpg');
  await backUp('database', '-a', 'pics');
  for (const name of ['cat.jpg', 'index.db-wal']) rmSync(join(folderOn(ash), name));
  await addPhoto('elk.jpg');
  await backUp('volume', 'data', '-a', 'pics');
  const listed = await clusterBackups(ash);
  ash.kill();

  const data = globSync(join(nas, 'kith-volume-*.restic', 'index')).join();
  renameSync(data, `${data}.away`);
  expect((await fresh.tryKith(['cluster:restore', nas], SEALED)).stderr).toContain('--partial');
  expect(await fresh.call('/apps')).toEqual([]);
  renameSync(`${data}.away`, data);

  const before = changeTimes();
  const [{ notes }] = await Promise.all([
    fresh.json<RecoveryResource>(['cluster:restore', nas], SEALED),
    expect.poll(() => fresh.call('/kith/cluster/restore'), PATIENT).toEqual({ step: expect.any(String) }),
  ]);
  expect(notes.join('\n')).toContain('Restored the database');
  expect((await sql(fresh, 'TABLE photos')).match(/\w+\.jpg/g)).toEqual(['cat.jpg', 'dog.jpg']);
  expect(readdirSync(folderOn(fresh)).sort()).toEqual(['cat.jpg', 'dog.jpg', 'elk.jpg']);
  expect((await fresh.json<RecoveryResource>(['cluster:restore', nas], SEALED)).notes.slice(1)).toEqual(
    notes,
  );
  expect(changeTimes()).toEqual(before);
  expect(await clusterBackups(fresh)).toEqual(listed);

  expect(JSON.stringify(await fresh.call('/kith/doctor'))).toContain('restore_provisional');
  await ash.start();
  await expect.poll(() => fresh.call('/kith/cluster'), PATIENT).toMatchObject({ rehearsal: true });
  expect(await ash.call('/kith/cluster')).toMatchObject({ rehearsal: false, members: [{ name: 'ash' }] });
});
