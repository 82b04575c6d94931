// @module-tag chromium
// @module-tag docker
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import type { UpdateInfoResource } from '../../src/api/updates/update.ts';
import type { InstallResource } from '../../src/api/install.ts';
import { REVISIONS_MAX } from '../../src/ledger/projects/project-types.ts';
import { useDashboard } from '../browser/dashboard.ts';
import { answers } from '../cluster/apps.ts';
import { QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { startRegistry, type TestRegistry } from '../helpers/images.ts';

const cluster = useCluster(1, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const ui = useDashboard(cluster);
const { ash } = ui;
const cwd = join(cluster.dir, 'diary');
const APP = ['-a', 'diary-site'];
const BROKEN_PAGE = String.raw`mkdir /tmp/cgi-bin; cd /tmp/cgi-bin; printf '%s\n' '#!/bin/sh' 'printf "Status: 500 Error\r\n\r\n"' >index.cgi; chmod +x *`;
let registry: TestRegistry;
let image: string;

beforeAll(async () => {
  await ui.outlastNetworkChanges();
  registry = await startRegistry();
  await registry.allow(ash);
  image = await publish('one');
});

afterAll(async () => {
  cluster.killAll();
  await registry[Symbol.asyncDispose]();
  await removeFromEngine(ash.dir);
});

/** Each version leaves its name in the volume, as a migration would. */
function publish(version: string, name = 'diary'): Promise<string> {
  const page = version.startsWith('broken') ? BROKEN_PAGE : `echo ${version} has * >/tmp/index.html`;
  const script = `echo >/data/${version}; cd /data; ${page}; exec httpd -f -p 80 -h /tmp`;
  return registry.push(name, { config: { Cmd: ['sh', '-c', script], ExposedPorts: { '80/tcp': {} } } });
}

function fileWith(more: object = {}): string {
  const site = { image, ports: ['80'], stop_signal: 'SIGKILL', volumes: ['data:/data'], ...more };
  return JSON.stringify({
    services: { site },
    volumes: { data: {} },
    configs: { note: { content: 'text' } },
  });
}

const info = (): Promise<UpdateInfoResource> => ash.call('/kith/apps/diary-site/updates');
const post = <T>(path: string, body: object): Promise<T> =>
  ash.call(path, { method: 'POST', body: JSON.stringify(body) });

async function install(body: object): Promise<InstallResource> {
  const { id } = await post<InstallResource>('/kith/installs', body);
  const read = (): Promise<InstallResource> => ash.call(`/kith/installs/${id}`);
  await expect.poll(read, { timeout: 120_000, interval: 200 }).not.toMatchObject({ status: 'running' });
  return read();
}

test('updates a project after a backup, and says when nothing is new', async () => {
  writeFiles(cwd, { 'compose.yaml': fileWith() });
  await ash.kith(['compose:up'], { cwd });
  expect(await ash.json(['updates:apply', ...APP])).toEqual({ outcome: 'unchanged', restore_point: null });
  await publish('two');
  expect(await ash.json(['updates'])).toMatchObject([{ name: 'diary', available: true }]);
  expect(await install({ name: 'diary-site', source: { type: 'update' } })).toMatchObject({
    outcome: 'updated',
  });
  await answers(ash, 'diary-site', /two has one two\n/);
  expect(await info()).toMatchObject({
    available: false,
    points: [{ reason: 'update', outcome: 'succeeded' }],
  });
});

test('goes back to the old image, data and file, although later revisions have displaced that file', async () => {
  const point = (await info()).points[0]?.id ?? '';
  await publish('three');
  const source = { type: 'compose', file: fileWith({ configs: ['note'] }) };
  expect(await install({ name: 'diary', source, update: true, pull: true })).toMatchObject({
    outcome: 'updated',
  });
  await answers(ash, 'diary-site', /three has one three two\n/);
  for (let n = 0; n < REVISIONS_MAX; n += 1)
    await post('/kith/projects/diary/revisions', { source: null, via: 'cli', status: 'succeeded' });

  await ash.kith(['rollback', point, '--with-data', ...APP, '--confirm', 'diary']);
  await answers(ash, 'diary-site', /one has one\n/);
  expect(await ash.call('/kith/apps/diary-site/containers/web/files')).toEqual({});
});

test('a restarted agent finishes the return to the replaced data', async () => {
  await post(`/kith/apps/diary-site/restore-points/${(await info()).points[0]?.id}/returns`, {});
  ash.kill();
  await ash.start();
  await answers(ash, 'diary-site', /three has one three two\n/);
});

test('does not report success while a migration from an earlier run still fails', async () => {
  const services = {
    migrate: { image, command: ['false'] },
    site: { image, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  };
  const folder = join(cluster.dir, 'stuck');
  writeFiles(folder, { 'compose.yaml': JSON.stringify({ services }) });
  const failure = { status: 1, stderr: expect.stringContaining('migrate exited with status 1') };
  expect(await ash.tryKith(['compose:up'], { cwd: folder })).toMatchObject(failure);
  await publish('four');
  expect(await ash.tryKith(['updates:apply', '-a', 'stuck-migrate'])).toMatchObject(failure);
});

const SHOP = ['-a', 'shop-site'];
const LONG = { timeout: 300_000 };

test('on a phone, Roll back brings back the version and data from before a broken update', LONG, async () => {
  const [site, db] = [await publish('one', 'shop'), await publish('one', 'db')];
  const services = {
    db: { image: db, stop_signal: 'SIGKILL', volumes: ['rows:/data'] },
    site: {
      image: site,
      ports: ['80'],
      stop_signal: 'SIGKILL',
      volumes: ['data:/data'],
      depends_on: ['db'],
      environment: { DB_HOST: 'db' },
    },
  };
  const folder = join(cluster.dir, 'shop');
  writeFiles(folder, { 'compose.yaml': JSON.stringify({ services, volumes: { data: {}, rows: {} } }) });
  await ash.kith(['compose:up'], { cwd: folder });
  await expect
    .poll(() => ash.call('/apps/shop-site/releases/current'), LONG)
    .toMatchObject({ outcome: { state: 'live' } });
  await publish('broken', 'shop');
  await ui.page.setViewportSize({ width: 375, height: 667 });
  await ui.go('apps/shop-site/updates');
  await ui.button('Update shop').first().click();
  await ui.submit('Update');
  await ui.sees(/\b500\b/);
  await ui.sees('from before the update are kept');
  await ui.go('apps/shop-site/releases');
  await ui.page.getByRole('button', { name: 'Roll back to v' }).first().click();
  await ui.sees(/may have converted it.*discards everything/, 'dialog');
  await ui.fillIn({ 'Type shop to confirm': 'shop' });
  await ui.submit('Roll back');
  await ui.sees('from before the rollback are kept');
  await answers(ash, 'shop-site', /one has one\n/);
});

test(
  'an update skips a tag that is gone, fails if it answers with errors, and names the way back',
  LONG,
  async () => {
    await registry.remove('db');
    await ash.kith(['ps:wait', '--strict', ...SHOP]);
    const { status, stderr } = await ash.tryKith(['updates:apply', ...SHOP]);
    expect(stderr).toMatch(/shop-db keeps its image.*To go back with the data.*500/s);
    expect(status).toBe(1);
    await ash.kith(['rollback', ...SHOP, '--with-data', '--confirm', 'shop']);
    await answers(ash, 'shop-site', /one has one\n/);
  },
);

test(
  'an automatic update that answers with errors keeps its data, and names the way back',
  LONG,
  async () => {
    await publish('broken-too', 'shop');
    await ash.kith(['images:auto-update', 'on', ...SHOP]);
    const logs = (): Promise<string> => ash.kith(['logs', '-n', '200', ...SHOP]);
    const hint = /Keeping the automatic update.*kith rollback (\w+) -a shop-site/;
    await expect.poll(logs, { timeout: 120_000, interval: 1_000 }).toMatch(hint);
    await ash.kith(['rollback', hint.exec(await logs())?.[1] ?? '', ...SHOP, '--confirm', 'shop']);
    await answers(ash, 'shop-site', /one has one\n/);
  },
);

test('without a volume, a failed update never replaces the old image, and is discarded', LONG, async () => {
  const plain = ['-a', 'plain'];
  const push = (script: string): Promise<string> =>
    registry.push('plain', {
      config: { Cmd: ['sh', '-c', script], ExposedPorts: { '80/tcp': {} }, StopSignal: 'SIGKILL' },
    });
  const isLive = (description: RegExp): Promise<void> =>
    expect
      .poll(() => ash.call('/apps/plain/releases/current'), { timeout: 120_000, interval: 500 })
      .toMatchObject({ description: expect.stringMatching(description), outcome: { state: 'live' } });
  await ash.kith(['apps:create', 'plain', '--no-remote']);
  await ash.kith(['deploy', await push('echo good >/tmp/index.html; exec httpd -f -p 80 -h /tmp'), ...plain]);
  await isLive(/^Deploy/);
  await push(`${BROKEN_PAGE}; exec httpd -f -p 80 -h /tmp`);
  expect(await ash.tryKith(['updates:apply', ...plain])).toMatchObject({ status: 1 });
  expect((await ash.tryKith(['rollback', ...plain])).stderr).toContain('Discarding');
  await isLive(/^Rollback/);
  await push('exit 1');
  await ash.kith(['images:auto-update', 'on', ...plain]);
  await expect
    .poll(async () => JSON.stringify(await ash.call('/kith/doctor')), { timeout: 120_000, interval: 1_000 })
    .toMatch(/plain\W+was undone/);
  expect((await ash.request('plain', '/')).body).toBe('good\n');
});

test('an automatic update that never comes up stays beside a database outside Kith', LONG, async () => {
  const wiki = ['-a', 'wiki'];
  const current = (): Promise<{ version: number }> => ash.call('/apps/wiki/releases/current');
  await ash.kith(['apps:create', 'wiki', '--no-remote']);
  await ash.kith(['config:set', 'STORE=postgres://nas.invalid/wiki', ...wiki]);
  await ash.kith(['volumes:create', 'data', ...wiki]);
  await ash.kith(['volumes:mount', 'data', 'web:/data', ...wiki]);
  await ash.kith(['deploy', await publish('one', 'wiki'), ...wiki]);
  await expect.poll(current, LONG).toMatchObject({ outcome: { state: 'live' } });
  const before = await current();
  await registry.push('wiki', {
    config: { Cmd: ['sh', '-c', 'echo >/data/migrated; exit 1'], ExposedPorts: { '80/tcp': {} } },
  });
  await ash.kith(['images:auto-update', 'on', ...wiki]);
  const logs = (): Promise<string> => ash.kith(['logs', '-n', '200', ...wiki]);
  await expect
    .poll(logs, { timeout: 240_000, interval: 3_000 })
    .toMatch(/the automatic update.*never came up/);
  const hint = /Keeping the automatic update.*STORE names a database.*kith rollback (\w+) -a wiki/;
  expect(await logs()).toMatch(hint);
  expect(await current()).toMatchObject({ version: before.version + 1 });
  expect(await ash.kith(['run', '--type', 'web', ...wiki, 'ls', '/data'])).toContain('migrated');
  await ash.kith(['rollback', hint.exec(await logs())?.[1] ?? '', ...wiki, '--confirm', 'wiki']);
  await answers(ash, 'wiki', /one has one\n/);
});
