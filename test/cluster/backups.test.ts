// @module-tag postgresql
// @module-tag python
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { deploy, formationMet } from './apps.ts';
import { inviteOf, NO_POLICY, SOON, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import type { BackupResource, BackupScheduleResource, RecoveryResource } from '../../src/api/data/backup.ts';
import { eventually } from '../helpers/eventually.ts';
import { visits, writeVisitsApp } from './visits-app.ts';

const SLOW = { timeout: 480_000 };
const APP = 'shop';
const SERVER = 'kith-postgresql';
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'zwölf grüne Äpfel' } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];

// Each recovery must find only the backups that its test has made.
const cluster = useCluster(2, NO_POLICY);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const fresh = cluster.stranger('fresh');
const nas = join(cluster.dir, 'nas');

function schedule(...words: readonly string[]): Promise<BackupResource> {
  return firstBackup(words);
}

/** Freezes the agent until the other host misses it. */
async function stallBirch(): Promise<void> {
  birch.agent.child.kill('SIGSTOP');
  await cluster.allAlive([ash]);
  birch.agent.child.kill('SIGCONT');
}

/** Creates a schedule, and waits for the backup that it makes by itself. */
async function firstBackup(
  words: readonly string[],
  meanwhile?: () => Promise<void>,
  peer: Peer = ash,
): Promise<BackupResource> {
  const { id } = await peer.json<BackupScheduleResource>(['backups:schedule', ...words, ...LATER], SEALED);
  await meanwhile?.();
  const first = async (): Promise<BackupResource> => {
    const found = (await peer.call<BackupResource[]>('/kith/backups')).find((each) => each.schedule === id);
    if (found === undefined) throw new Error('No backup yet');
    return found;
  };
  return eventually(first, { withinMs: WAIT_MS, everyMs: 200 });
}

function runAgain(backup: BackupResource): Promise<BackupResource> {
  return ash.call(`/kith/backup-schedules/${backup.schedule}/backups`, { method: 'POST' });
}

function visit(peer: Peer = ash): Promise<number> {
  return eventually(() => visits(peer, APP), { withinMs: WAIT_MS, everyMs: 200 });
}

async function refusal(peer: Peer, words: readonly string[], options = SEALED): Promise<string> {
  const { status, stdout, stderr } = await peer.tryKith(words, options);
  expect(status).not.toBe(0);
  return `${stdout}${stderr}`.replaceAll(/\s+(›\s+)?/g, ' ');
}

test('backs up a database to a directory, keeps the newest, and restores it', SLOW, async () => {
  await ash.kith(['providers:run', SERVER, '--peer', 'birch', '--no-follower']);
  await ash.kith(['apps:create', APP, '--no-remote']);
  await ash.kith(['buildpacks:set', 'procfile', '-a', APP]);
  await ash.kith(['addons:create', SERVER, '--wait', '-a', APP]);
  await ash.kith(['domains:add', 'shop.example.com', '-a', APP]);
  await deploy(ash, APP, writeVisitsApp(join(cluster.dir, APP)));
  const saved = await visit();
  const words = ['database', '-a', APP, '--to', `birch:${nas}`, '--keep', '1'];
  const unmounted = ['backups:schedule', 'cluster', '--to', `birch:${nas}/kith`];
  expect(await refusal(ash, unmounted)).toContain('the directory does not exist');
  mkdirSync(nas);
  writeFileSync(join(nas, 'kith-other.dump.age'), 'not ours');
  const first = await firstBackup(words, stallBirch);
  expect(first.error).toBeNull();
  expect(first).toMatchObject({ status: 'succeeded', sealed: true });

  renameSync(nas, `${nas}.away`);
  mkdirSync(nas);
  expect(await runAgain(first)).toMatchObject({ status: 'partial', location: 'birch' });
  expect(readdirSync(nas)).toEqual([]);
  await expect
    .poll(async () => JSON.stringify(await ash.call('/kith/doctor')), SOON)
    .toContain('seems not to be mounted');
  renameSync(`${nas}.away`, nas);

  const { id, file } = await runAgain(first);
  expect(readdirSync(nas).toSorted()).toEqual(['.kith-backups', file, 'kith-other.dump.age']);
  await visit();
  await ash.kith(['pg:psql', '-a', APP, '-c', 'CREATE EXTENSION citext; CREATE VIEW later AS TABLE visits']);
  await ash.kith(['backups:restore', id, '--keep-others', '--confirm', APP]);
  await ash.kith(['pg:psql', '-a', APP, '-c', 'TABLE later']);
  await ash.kith(['backups:restore', id, '--confirm', APP]);
  expect(await visit()).toBe(saved + 1);

  const path = join(nas, file ?? '');
  writeFileSync(path, readFileSync(path).subarray(0, -1));
  expect(await refusal(ash, ['backups:restore', id, '--confirm', APP])).toContain('damaged or truncated');
  const download = ['backups:download', id, '-o', join(cluster.dir, 'damaged')];
  expect(await refusal(ash, download)).toContain('damaged or truncated');
  renameSync(nas, `${nas}.away`);
  expect(await refusal(ash, download)).toContain('seems not to be mounted');
  renameSync(`${nas}.away`, nas);
  expect(await visit()).toBe(saved + 2);
});

test(
  'a changed schedule keeps what is omitted, clears what is empty, and names what it deletes',
  SLOW,
  async () => {
    await ash.kith(['apps:create', 'notes', '--no-remote']);
    await ash.kith(['volumes:create', 'data', '-a', 'notes']);
    const words = ['cluster', '--to', `ash:${join(cluster.dir, 'changed')}`];
    mkdirSync(join(cluster.dir, 'changed'));
    const first = await schedule(...words, '--keep', '30', '--engine', 'archive', '--without', 'notes/data');
    const change = (...flags: readonly string[]) =>
      ash.json<BackupScheduleResource>(['backups:schedule', ...words, ...flags], {
        env: { KITH_BACKUP_PASSPHRASE: '', TZ: 'Asia/Tokyo' },
      });
    const kept = { cron: LATER[1], time_zone: 'UTC', keep: 30, engine: 'archive', without: ['notes/data'] };
    expect(await change()).toMatchObject(kept);
    await ash.kith(['backups:unschedule', first.schedule]);
    expect(await change()).toMatchObject(kept);
    const cleared = await change('--keep', '', '--without', '');
    expect([cleared.keep, cleared.without, cleared.notes?.join()]).toEqual([
      7,
      undefined,
      expect.not.stringContaining('deletes'),
    ]);
    expect((await change('--keep', '1')).notes?.[0]).toMatch(
      new RegExp(`deletes 1 backup: ${first.id} .* --keep 7$`),
    );
    await ash.kith(['backups:unschedule', first.schedule]);
    await ash.kith(['backups:destroy', first.id, '--confirm', first.id]);
    await ash.kith(['apps:destroy', 'notes', '--confirm', 'notes']);
  },
);

test.each(['member', 'viewer', 'collaborator'])('a %s cannot fetch or change backups', SLOW, async (role) => {
  const { token } = await ash.json<{ token: string }>([
    'tokens:create',
    `${role}@example.com`,
    '--role',
    role,
  ]);
  const ask = (method: string, path: string): Promise<Response> =>
    fetch(`${ash.api}/kith/${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, connection: 'close' },
    });
  const [backup] = await ash.call<[BackupResource]>('/kith/backups');
  for (const [method, path] of [
    ['POST', 'backup-schedules'],
    ['DELETE', `backup-schedules/${backup.schedule}`],
    ['POST', `backup-schedules/${backup.schedule}/backups`],
    ['GET', `backups/${backup.id}/file`],
    ['POST', `backups/${backup.id}/restore`],
    ['DELETE', `backups/${backup.id}`],
    ['GET', 'cluster/backup'],
    ['PUT', 'cluster/backup'],
    ['POST', `apps/${SERVER}/volumes/data/recover`],
  ] as const)
    expect([method, path, (await ask(method, path)).status]).toEqual([method, path, 403]);
  for (const path of ['backups', 'backup-schedules'])
    expect(await (await ask('GET', path)).json()).toHaveLength(role === 'collaborator' ? 0 : 1);
});

test('restores a cluster from one file, and leaves the original alone', SLOW, async () => {
  const [file, cut] = [join(cluster.dir, 'home.tar.age'), join(cluster.dir, 'cut.tar.age')];
  const saved = await visit();
  // The backup must replace these damaged copies with those of the other host.
  const shared = readdirSync(join(ash.dir, 'blobs')).filter((id) => existsSync(join(birch.dir, 'blobs', id)));
  expect(shared).not.toEqual([]);
  for (const id of shared) writeFileSync(join(ash.dir, 'blobs', id), 'damaged');
  await Promise.all([ash.json(['backup', file], SEALED), fresh.start()]);
  writeFileSync(cut, readFileSync(file).subarray(0, -1));
  const wrong = { env: { KITH_BACKUP_PASSPHRASE: 'eleven red pears' } };
  expect(await refusal(ash, ['restore', file])).toContain('already has apps');
  expect(await refusal(fresh, ['restore', file], wrong)).toContain('Wrong passphrase');
  expect(await refusal(fresh, ['restore', cut])).toContain('damaged or truncated');
  expect(await fresh.call('/apps')).toEqual([]);

  const { notes } = await fresh.json<RecoveryResource>(['restore', file], SEALED);
  expect(notes).toContain(`Restored apps: ${SERVER}, ${APP}`);
  expect(await visit(fresh)).toBe(saved + 1);
  expect(await fresh.call(`/apps/${APP}/config-vars`)).toEqual(await ash.call(`/apps/${APP}/config-vars`));
  for (const path of [`/apps/${APP}/releases`, `/apps/${APP}/domains`]) {
    const ids = (await ash.call<{ id: string }[]>(path)).map(({ id }) => ({ id }));
    expect(await fresh.call(path)).toMatchObject(ids);
  }
  expect(await fresh.peers()).toMatchObject([{ name: 'fresh' }]);
  expect(await visit()).toBe(saved + 1);
  await cluster.allAlive();
  fresh.kill();
});

test('keeps backing up while a host is off, and recovers its database', SLOW, async () => {
  const recover = ['volumes:recover', 'data', '--peer', 'ash', '-a', SERVER];
  expect(await refusal(ash, recover)).toContain('"birch" is alive');
  expect(await schedule('cluster', '--to', `ash:${nas}`)).toMatchObject({ error: null });
  // The backup of the cluster has neither this password nor this visit.
  await visit();
  await ash.kith(['pg:credentials:rotate', '-a', APP]);
  const saved = await visit();
  await schedule('database', '-a', APP, '--to', 'ash');
  const away = await schedule('database', '-a', APP, '--to', `birch:${cluster.dir}`);
  await ash.kith(['backups:unschedule', away.schedule]);
  birch.kill();
  const isAdvised = async (): Promise<boolean> =>
    JSON.stringify(await ash.call('/kith/doctor')).includes('peers:replace birch');
  await eventually(isAdvised, { withinMs: WAIT_MS, everyMs: 500 });
  const partial = await schedule('cluster', '--to', 'ash');
  expect(partial).toMatchObject({ status: 'partial' });
  await ash.kith(['backups:unschedule', partial.schedule]);
  expect(await refusal(ash, ['backup', join(nas, 'none')])).toContain('--partial');

  const { notes } = await ash.json<RecoveryResource>(recover);
  expect(notes[0]).toContain(`Skipped the newer backup ${away.id}`);
  expect(notes.at(-1)).toContain('kith pg:rollback --to');
  expect(notes.join('\n')).toMatch(/Restored the volume.*\nRestored the database/);
  expect(await visit()).toBe(saved + 1);
});

test('replaces a dead database host with one command, even with nothing but dumps', SLOW, async () => {
  await birch.start();
  const saved = await visit();
  await schedule('database', '-a', APP, '--to', 'birch');
  // The backups of the server's volume are lost with this host.
  ash.kill();
  await cluster.allAlive([birch]);
  await birch.json(['peers:replace', 'ash', '--confirm', 'ash']);
  expect(await visit(birch)).toBe(saved + 1);
  expect(await birch.peers()).toMatchObject([{ name: 'birch' }]);
});

test('keeps a database closed until a repeated replacement has loaded its dump', SLOW, async () => {
  const cedar = cluster.stranger('cedar');
  await cedar.start({ args: ['--join', await inviteOf(birch)] });
  await birch.kith(['volumes:backup', 'data', '--peer', 'cedar', '-a', SERVER]);
  const saved = await visit(birch);
  const dump = await firstBackup(['database', '-a', APP, '--to', `cedar:${nas}`], undefined, cedar);
  // This brings the slugs to the new host.
  await cedar.json(['backup', join(cluster.dir, 'slugs.tar.age')], SEALED);
  // The recovery waits for the server, so the kill comes between the files and the dump.
  await cedar.kith(['ps:scale', 'server=0', '-a', SERVER]);
  birch.kill();
  await cluster.allAlive([cedar]);
  const replace = ['peers:replace', 'birch', '--confirm', 'birch'];
  const problems = async (): Promise<string> => JSON.stringify(await cedar.call('/kith/doctor'));
  const killed = cedar.tryKith(replace);
  await expect.poll(problems, SOON).toContain('recovery_unfinished');
  cedar.agent.signalAgent('SIGKILL');
  expect((await killed).status).not.toBe(0);
  await cedar.start();
  await cedar.kith(['ps:scale', 'server=1', '-a', SERVER]);
  for (const app of [APP, SERVER]) await formationMet(cedar, app, 1, ([dyno]) => dyno?.peer.name === 'cedar');

  const early = visits(cedar, APP).catch(() => 'refused');
  const path = join(nas, dump.file ?? '');
  renameSync(path, `${path}.away`);
  expect(await refusal(cedar, replace)).toMatch(/was not removed.*stays closed/);
  expect(await early).toBe('refused');
  await expect(visits(cedar, APP)).rejects.toThrow('authentication failed');
  expect(await refusal(cedar, ['pg:credentials:rotate', '-a', APP])).toContain('is closed until');

  renameSync(`${path}.away`, path);
  const [{ notes }, first] = await Promise.all([cedar.json<RecoveryResource>(replace), visit(cedar)]);
  expect(notes.slice(0, 2)).toEqual([
    expect.stringContaining('Restored the volume'),
    expect.stringContaining(dump.id),
  ]);
  expect([first, await visit(cedar)]).toEqual([saved + 1, saved + 2]);
  expect(await problems()).not.toContain('recovery_unfinished');
});
