// @module-tag bubblewrap
// @module-tag mariadb
// @module-tag restic
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy } from './apps.ts';
import { QUICK_RELEASES, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';

const TEST = { timeout: 480_000 };
const PATIENTLY = { withinMs: 2 * WAIT_MS, everyMs: 1_000 };
const POLL = { timeout: 2 * WAIT_MS, interval: 1_000 };
const [APP, SERVER] = ['shop', 'kith-mysql'];
const PASSPHRASE = { env: { KITH_BACKUP_PASSPHRASE: 'correct horse battery staple' } };
const cluster = useCluster(3, QUICK_RELEASES);
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
const nas = join(cluster.dir, 'nas');

/** Runs in the app's dyno, and so goes through the internal port. */
function sql(peer: Peer, text: string, login = ''): Promise<string> {
  const client =
    'MYSQL_PWD=$DB_PASSWORD mariadb --no-defaults -h$DB_HOST -P$DB_PORT -u$DB_USERNAME -NB $DB_DATABASE';
  return peer.kith(['ps:exec', '-d', 'worker.1', '-a', APP, `${login} ${client} -e "${text}" 2>&1; true`]);
}

async function expectRows(peer: Peer, rows: string): Promise<void> {
  const read = () => sql(peer, 'SELECT GROUP_CONCAT(name) FROM cats').catch(String);
  await expect.poll(read, POLL).toBe(`${rows}\n`);
}

const status = (): Promise<ServerStatus> => ash.call(`/kith/providers/${SERVER}/status`);
const config = (): Promise<Record<string, string>> => ash.call(`/apps/${APP}/config-vars`);

test("the server runs on the hosts' own MariaDB, and JawsDB's name stands for it", TEST, async () => {
  const dir = join(cluster.dir, APP);
  mkdirSync(dir);
  writeFileSync(join(dir, 'Procfile'), 'worker: sleep 3600');
  await ash.kith(['protection:set', 'failover=fast']);
  await ash.kith(['providers:run', SERVER, '--peer', 'cedar']);
  await ash.kith(['apps:create', APP, '--no-remote']);
  for (const name of ['mysql', 'jawsdb:kitefin'])
    await ash.kith(['addons:create', name, '--wait', '-a', APP]);
  expect((await config())['JAWSDB_URL']).toMatch(/^mysql:\/\//);
  expect(await ash.kith(['builds:output', '-a', SERVER])).not.toContain('Fetching packages');
  await deploy(ash, APP, dir);
  await ash.kith(['ps:pin', 'worker', '--peer', 'ash', '-a', APP]);
  await ash.kith(['ps:scale', 'worker=1', '-a', APP]);
  await eventually(async () => (await sql(ash, 'SELECT 42')) === '42\n', PATIENTLY);
  await sql(ash, "CREATE TABLE cats (name TEXT); INSERT INTO cats VALUES ('Tom')");
  await expectRows(ash, 'Tom');
});

test('the policy gives it a live copy, and nothing offers a follower', TEST, async () => {
  await expect.poll(status, POLL).toMatchObject({ survives: 'automatic', follower: null, live_copy: {} });
  const { stdout } = await ash.tryKith(['doctor']);
  expect(stdout).toMatch(/live copy on \w+, takes over by itself after 30s, may lack the last writes/);
  expect(stdout).not.toMatch(/follow/);
  const body = JSON.stringify({ enabled: true });
  await expect(ash.call(`/kith/providers/${SERVER}/follower`, { method: 'PUT', body })).rejects.toThrow(
    /instead of a follower/,
  );
});

test('a backup of the cluster does not stop it', TEST, async () => {
  const before = await ash.dynos(SERVER);
  mkdirSync(nas);
  await ash.kith(['backups:schedule', 'cluster', '--to', `ash:${nas}`], PASSPHRASE);
  await expect.poll(() => ash.kith(['backups']), POLL).toMatch(/the cluster +succeeded/);
  expect((await ash.dynos(SERVER)).map(({ id }) => id)).toEqual(before.map(({ id }) => id));
});

test('it comes back on another host with its data, and with logins that its copy lacked', TEST, async () => {
  await sql(ash, "INSERT INTO cats VALUES ('Kit')");
  const admin = `DB_USERNAME=kith; DB_PASSWORD=${(await ash.kith(['config:get', 'ADMIN_PASSWORD', '-a', SERVER])).trim()};`;
  expect(await sql(ash, `DROP USER ${(await config())['DB_USERNAME']}`, admin)).toBe('');
  const writtenAt = Date.now();
  await eventually(async () => {
    const { survives, live_copy: copy } = await status();
    // Its age is rounded, and reaches this host a moment late.
    return (
      survives === 'automatic' && Date.now() - 1_000 * ((copy?.age_seconds ?? Infinity) + 10) > writtenAt
    );
  }, PATIENTLY);
  cedar.kill();
  await expect.poll(status, POLL).toMatchObject({ accepts_writes: false });
  await expectRows(ash, 'Tom,Kit');
  expect((await status()).primary.peer.name).not.toBe('cedar');
});

test('after a theft, only new passwords work', TEST, async () => {
  const old = await config();
  const admin = await ash.kith(['config:get', 'ADMIN_PASSWORD', '-a', SERVER]);
  await ash.kith(['peers:remove', 'cedar', '--stolen', '--force', '--confirm', 'cedar']);
  const logins = [
    `DB_USERNAME=${old['DB_USERNAME']}; DB_PASSWORD=${old['DB_PASSWORD']};`,
    `DB_USERNAME=kith; DB_PASSWORD=${admin.trim()};`,
  ];
  for (const login of logins)
    await expect.poll(() => sql(ash, 'SELECT 1', login).catch(String), POLL).toContain('Access denied');
  await expectRows(ash, 'Tom,Kit');
  await expect.poll(async () => JSON.stringify(await ash.call('/kith/thefts')), POLL).not.toMatch(/mysql/i);
});

test("a new host restores it from the cluster's backup", TEST, async () => {
  for (const peer of [ash, birch]) peer.kill();
  const fresh = cluster.stranger('fresh');
  await fresh.start();
  await fresh.kith(['cluster:restore', nas], PASSPHRASE);
  await fresh.kith(['ps:unpin', 'worker', '-a', APP]);
  await expect.poll(() => sql(fresh, 'SELECT name FROM cats').catch(String), POLL).toMatch(/^Tom\n/);
});
