// @module-tag postgresql
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { OverviewResource } from '../../src/api/monitoring/overview.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import { deploy } from './apps.ts';
import { inviteOf, SOON, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import type { DoctorResource } from '../../src/monitoring/problems/doctor.ts';
import type { ProblemResource } from '../../src/monitoring/problems/problem-types.ts';

vi.setConfig({ testTimeout: 300_000 });

const SERVER = 'kith-postgresql';
const POLL = { ...SOON, interval: 250 };

const cluster = useCluster(2);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];

let rows = 0;

/** Adds a row over TLS, and checks that all earlier rows are there. */
async function write(peer: Peer): Promise<void> {
  const sql = `CREATE TABLE IF NOT EXISTS t (); INSERT INTO t DEFAULT VALUES; SET ROLE NONE;
    SELECT count(*) || ' in all' FROM t, pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl`;
  rows += 1;
  expect(await peer.kith(['pg:psql', 'DATABASE', '-a', 'blog', '-c', sql])).toContain(` ${rows} in all`);
}

async function until(peer: Peer, wanted: object): Promise<void> {
  await expect.poll(() => peer.call(`/kith/providers/${SERVER}/status`), POLL).toMatchObject(wanted);
}

function on({ name }: Peer): object {
  return { peer: { name } };
}

async function finding(peer: Peer, id: string): Promise<ProblemResource | undefined> {
  return (await peer.call<DoctorResource>('/kith/doctor')).problems.find((each) => each.id === id);
}

async function read({ api }: Peer, path: string, token: string): Promise<string> {
  return (await fetch(`${api}${path}`, { headers: { authorization: `Bearer ${token}` } })).text();
}

test('pg:follow removes and adds the follower of a running server', async () => {
  expect((await ash.tryKith(['pg:follow'])).stderr).toContain('Kith does not run a PostgreSQL server');
  await ash.kith(['providers:run', SERVER, '--peer', 'ash']);
  await ash.kith(['apps:create', 'blog', '--no-remote']);
  // The client runs in a one-off dyno, which needs a slug.
  const source = join(cluster.dir, 'blog');
  await mkdir(source);
  await writeFile(join(source, 'Procfile'), 'worker: true\n');
  await ash.kith(['buildpacks:set', 'procfile', '-a', 'blog']);
  await deploy(ash, 'blog', source);
  await ash.kith(['addons:create', SERVER, '-a', 'blog', '--wait']);
  await until(ash, { survives: 'manual' });
  expect(await ash.json(['pg:follow', '--off'])).toMatchObject({ follower: null, survives: 'no' });
  await write(ash);
  await ash.kith(['volumes:backup', 'data', '--peer', 'birch', '-a', SERVER]);
  await until(ash, { accepts_writes: true });
  expect((await ash.tryKith(['pg:follow', '--peer', 'ash'])).stderr).toContain('"ash" has the primary');
  expect(await ash.kith(['pg:follow', '-a', 'blog'])).toMatch(/Follower: +birch \(in sync/);
  await write(birch);
});

test('commands and metrics show the follower', async () => {
  expect(await ash.kith(['pg:info', '-a', 'blog'])).toMatch(/Failover: +by `kith pg:switch`/);
  expect(await ash.kith(['ps', '-a', SERVER])).toMatch(
    /server\.1: up .*primary.*ash\nserver\.2: up .*follower.*birch/,
  );
  expect(await ash.kith(['volumes', '-a', SERVER])).toContain('ash, follower on birch');
  const one = { dynos: { up: 1, wanted: 1 } };
  expect(await ash.json(['ports', '-a', SERVER])).toMatchObject([one, one]);
  expect((await ash.tryKith(['ports:close', 'replication', '-a', SERVER])).stderr).toContain(
    'follower needs it',
  );
  expect(await finding(ash, 'database_no_witness')).toMatchObject({ severity: 'info' });
  expect(await read(ash, '/metrics', ash.token)).toContain(
    `{app="${SERVER}",peer="birch",role="follower"} 1`,
  );
});

test('a collaborator sees the server only through an app that uses it', async () => {
  const { token } = await ash.json<TokenResource>([
    'tokens:create',
    'eve@example.com',
    '--role',
    'collaborator',
  ]);
  const { id } = await ash.json<{ id: string }>(['pg:info', '-a', 'blog']);
  expect(await read(ash, `/kith/addons/${id}/server`, token ?? '')).toContain('not_found');
  expect(await read(ash, '/metrics', token ?? '')).not.toContain('database');
  await ash.kith(['access:add', 'eve@example.com', '-a', 'blog']);
  expect(await read(ash, `/kith/addons/${id}/server`, token ?? '')).toContain('"survives"');
});

test('pg:switch swaps the roles, and stopping server.2 restarts both dynos', async () => {
  expect(await ash.json<ServerStatus>(['pg:switch'])).toMatchObject({ primary: on(birch), cause: 'switch' });
  await write(ash);
  await until(ash, { survives: 'manual' });
  const before = (await ash.dynos(SERVER)).map(({ id }) => id);
  await ash.kith(['ps:stop', 'server.2', '-a', SERVER]);
  await expect
    .poll(async () => (await ash.dynos(SERVER)).filter(({ id }) => !before.includes(id)), POLL)
    .toHaveLength(2);
  await ash.kith(['ps:wait', '-a', SERVER]);
  await ash.kith(['pg:switch', '--peer', 'birch']);
  await until(ash, { survives: 'manual', primary: on(birch) });
});

test('with two hosts, a lost primary affects its apps until a confirmed switch', async () => {
  birch.kill();
  await until(ash, { accepts_writes: false, primary: { state: 'unreachable' } });
  await expect.poll(() => ash.kith(['ps', '-a', SERVER]), POLL).toContain('server.1: unplaced');
  expect(await finding(ash, 'database_down')).toMatchObject({
    severity: 'error',
    message: expect.stringContaining('affects "blog"'),
    hint: expect.stringContaining('kith pg:switch'),
  });
  expect((await ash.tryKith(['ps', '-a', 'blog'])).stderr).toContain('PostgreSQL server is down');
  const { apps } = await ash.call<OverviewResource>('/kith/overview');
  expect(apps.find(({ name }) => name === 'blog')?.database_down).toBe(true);
  expect(await read(ash, '/metrics', ash.token)).toContain('database_up{app="blog",engine="postgresql"} 0');
  expect((await ash.tryKith(['pg:follow', '--off'])).stderr).toContain('Cannot change the follower');
  expect(await ash.tryKith(['pg:switch'])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('cannot know whether "birch" went on alone'),
  });
  await expect(ash.call(`/kith/providers/${SERVER}/actions/switch`, { method: 'POST' })).rejects.toThrow(
    'may lose writes',
  );
  expect(await ash.json(['pg:switch', '--confirm', SERVER])).toMatchObject({
    primary: on(ash),
    cause: 'forced',
    home: { name: 'birch' },
  });
  expect((await finding(ash, 'data_away'))?.hint).toContain('`kith pg:switch --peer ash`');
  expect(await ash.kith(['pg:switch', '--peer', 'ash'])).toMatch(/Home: +ash/);
  await write(ash);
});

test("the new primary reports a slow statement to the app's log, without its values", async () => {
  await ash.kith(['pg:psql', 'DATABASE', '-a', 'blog', '-c', `SELECT pg_sleep(2.1), 'hush'`]);
  await expect
    .poll(() => ash.kith(['logs', '-a', 'blog']), POLL)
    .toMatch(/app\[postgres\]: .*Slow statement: .* SELECT pg_sleep\(\?\), \?/);
  for (const app of ['blog', SERVER]) expect(await ash.kith(['logs', '-a', app])).not.toContain('hush');
  expect(await ash.kith(['pg:outliers', '-a', 'blog'])).toContain('SELECT pg_sleep($1), $2');
});

test('the overruled host follows again, and its old data can be opened and deleted', async () => {
  await birch.start();
  await until(ash, { survives: 'manual', follower: on(birch) });
  const kept = join(birch.dir, 'volumes', '.kept');
  await expect.poll(async () => (await finding(ash, 'database_copy_kept'))?.message, POLL).toContain(kept);
  const words = /`kith (backups:restore .*?)`/.exec(
    (await finding(ash, 'database_copy_kept'))?.hint ?? '',
  )?.[1];
  const { id, into } = await ash.json<{ id: string; into: { name: string } }>(words?.split(' ') ?? []);
  const count = `SELECT count(*) || ' in all' FROM t`;
  expect(await ash.kith(['pg:psql', into.name, '-a', 'blog', '-c', count])).toContain(` ${rows - 1} in all`);
  expect((await ash.tryKith(['backups:destroy', id])).status).toBe(2);
  expect(await birch.kith(['backups'])).toContain(id);
  await ash.kith(['backups:destroy', id, '--confirm', id]);
  expect(await readdir(kept)).toEqual([]);
  expect(await finding(ash, 'database_copy_kept')).toBeUndefined();
});

test('peers:recover promotes the follower of a silent primary', async () => {
  await until(birch, { survives: 'manual' });
  ash.kill();
  await until(birch, { primary: { state: 'unreachable' } });
  expect(await birch.json(['peers:recover', 'ash', '--confirm', 'ash'])).toMatchObject({ failures: [] });
  await write(birch);
  await ash.start();
  await until(birch, { survives: 'manual', follower: on(ash) });
  await birch.kith(['pg:switch', '--peer', 'ash']);
});

test('peers:replace promotes the follower instead of restoring an older backup', async () => {
  await until(birch, { survives: 'manual' });
  ash.kill();
  await until(birch, { primary: { state: 'unreachable' } });
  expect(await birch.kith(['peers:replace', 'ash', '--confirm', 'ash'])).toContain('used no backup');
  await write(birch);
  expect((await birch.tryKith(['pg:follow'])).stderr).toContain('Cannot build a follower');
});

test('with three hosts, a drain moves the primary, and a failover needs no command', async () => {
  const [cedar, elm] = [cluster.stranger('cedar'), cluster.stranger('elm')];
  for (const peer of [cedar, elm]) {
    await peer.start({ args: ['--join', await inviteOf(birch)] });
    await until(birch, { follower: on(cedar) });
  }
  await until(birch, { survives: 'automatic', witness: on(elm) });
  await birch.kith(['peers:drain', 'birch']);
  await until(birch, { primary: on(cedar) });
  // The primary would otherwise return to birch.
  await until(birch, { accepts_writes: true });
  await birch.kith(['pg:switch', '--peer', 'cedar']);
  await birch.kith(['peers:drain', 'birch', '--off']);
  await until(birch, { survives: 'automatic' });
  await write(birch);
  cedar.kill();
  await until(birch, { accepts_writes: true, cause: 'failover' });
  await write(birch);
});
