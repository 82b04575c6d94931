// @module-tag docker
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { ScriptReader } from '../../agent/data/databases/setup/script-reader.ts';
import { bareApp } from '../helpers/bare-app.ts';
import { QUICK_RELEASES, SOON, useCluster } from '../cluster/cluster.ts';

const TEST = { timeout: 720_000 };
/** apt is slow on a busy host. */
const FETCHING = { withinMs: 600_000 };
const SERVER = 'kith-mysql';
const cluster = useCluster(1, { KITH_RUNTIME: 'docker', ...QUICK_RELEASES });
const ash = cluster.peer('ash');

// Must run before the cluster's directory is removed, because its path identifies the objects in the Engine.
afterAll(async () => {
  cluster.killAll();
  await removeFromEngine(ash.dir);
}, TEST.timeout);

function sql(text: string): Promise<string> {
  const client = 'MYSQL_PWD=$ADMIN_PASSWORD mariadb --no-defaults -h127.0.0.1 -P$PORT -ukith -NB';
  return ash.kith(['ps:exec', '-d', 'server.1', '-a', SERVER, `${client} -e "${text}"`]);
}

test('the first add-on fetches MariaDB, and starts it', TEST, async () => {
  await ash.kith(['apps:create', 'shop', '--no-remote']);
  await ash.kith(['addons:create', 'cleardb:ignite', '--wait', '-a', 'shop'], FETCHING);
  expect(await ash.kith(['config:get', 'CLEARDB_DATABASE_URL', '-a', 'shop'])).toMatch(/^mysql:\/\//);
  expect(await sql("SELECT CONVERT_TZ('2020-07-01 12:00', 'UTC', 'Europe/Berlin')")).toContain('14:00');
});

test('a new build with the same packages restarts nothing', TEST, async () => {
  const ids = async (): Promise<readonly string[]> => (await ash.dynos(SERVER)).map(({ id }) => id);
  const before = await ids();
  await ash.kith(['providers:run', SERVER, '--rebuild'], FETCHING);
  await expect.poll(() => ash.kith(['builds:output', '-a', SERVER]), SOON).toContain('Nothing has changed');
  expect(await ids()).toEqual(before);
});

test('a later version of Kith does not take the packages for edits of the scripts', TEST, async () => {
  const releases = await ash.call<{ slug: { id: string } | null }[]>(`/apps/${SERVER}/releases`);
  const { id } = releases.find(({ slug }) => slug !== null)!.slug!;
  const { checksum, size } = await ash.call<{ checksum: string; size: number }>(
    `/apps/${SERVER}/slugs/${id}`,
  );
  const [path] = globSync(join(ash.dir, 'blobs', '**', checksum.replace('SHA256:', '')));
  // Under another name, the reader has to hash the files.
  const slug = { id, bytes: size, source: null, commit: 'a'.repeat(40), processTypes: { server: './start' } };
  const config = new Map(['KITH_PROVIDER', 'KITH_MYSQL'].map((key) => [key, { value: new Uint8Array() }]));
  const app = { ...bareApp(), config, current: 'v4', releases: new Map([['v4', { slug }]]) };
  const parts = { localPeer: { peers: () => [] }, blobs: { fetch: () => undefined, path: () => path } };
  const reader = new ScriptReader(parts as never);
  expect(await reader.read({ app, engine: 'mysql' } as never)).toEqual({ tag: 'current' });
});
