// @module-tag docker
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContainerInspectInfo } from 'dockerode';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeSmallStack } from '../../scripts/lib/small-stack.ts';
import { KITH } from '../../scripts/lib/agent-process.ts';
import { appRequest } from '../../scripts/lib/app-request.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { commandOfWords, markSealed, referenceTo } from '../../src/lib/settings/sealed-words.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster, WAIT_MS } from '../cluster/cluster.ts';
import { Repo } from '../cluster/repo.ts';
import { ODD_VALUES } from '../deploys/export/odd-values.ts';
import { eventually } from '../helpers/eventually.ts';
import { startRegistry } from '../helpers/images.ts';

const TEST_MS = 480_000;
const STACK = `kith-test/small-stack:${process.pid}`;
const folders: string[] = [];

/** Counts each request in PostgreSQL, in Redis and through a link on the volume. A database that sorts by bytes counts 0. */
const VISIT = `#!/bin/bash
printf 'Content-Type: text/plain\\r\\n\\r\\n'
: >/app/www/writable && echo visit >>/app/www/visits
rows=$(/usr/lib/postgresql/*/bin/psql -qtA "$DATABASE_URL" -c 'CREATE TABLE IF NOT EXISTS visits (id serial)' \\
  -c 'INSERT INTO visits DEFAULT VALUES' -c "SELECT count(*) FROM visits WHERE 'anna' < 'Bob'")
echo $FROM_PROFILE $rows $(redis-cli -u "$REDIS_URL" INCR visits) $(wc -l </app/data/visits)
`;

beforeAll(() => makeSmallStack(STACK), TEST_MS);
const cluster = useCluster(1, { KITH_RUNTIME: 'docker', KITH_STACK_IMAGE: STACK });
const ash = cluster.peer('ash');

afterAll(async () => {
  cluster.killAll();
  for (const folder of folders)
    await compose(folder, 'down', '--volumes', '--timeout=0', '--rmi=all').catch(() => {});
  await removeFromEngine(ash.dir);
  await run('docker', ['rmi', STACK]);
}, TEST_MS);

async function compose(cwd: string, ...words: readonly string[]): Promise<string> {
  const env = { WEB_ADDRESS: '127.0.0.1:' };
  return must(await run('docker-compose', words, { cwd, env, withinMs: TEST_MS })).stdout.trim();
}

/** Exports the app and follows its README. */
async function exportAndRun(app: string): Promise<string> {
  const { path } = await ash.json<{ path: string }>(
    ['export', app, '-o', join(cluster.dir, `${app}${process.pid}`)],
    { withinMs: TEST_MS },
  );
  folders.push(path);
  const [load = ''] = /tar .*docker load/.exec(await readFile(join(path, 'README.md'), 'utf8')) ?? [];
  must(await run('sh', ['-c', load], { cwd: path, withinMs: TEST_MS }));
  await compose(path, 'up', '-d');
  return path;
}

async function healthyWeb(folder: string): Promise<ContainerInspectInfo> {
  const id = await compose(folder, 'ps', '-q', 'web');
  return eventually(
    async () => {
      const [found] = JSON.parse(must(await run('docker', ['inspect', id])).stdout) as [ContainerInspectInfo];
      expect(found.State.Health?.Status, JSON.stringify(found.State)).toBe('healthy');
      return found;
    },
    { withinMs: WAIT_MS },
  );
}

async function get({ NetworkSettings }: ContainerInspectInfo, path: string): Promise<string> {
  const published = Object.values(NetworkSettings.Ports).flat().find(Boolean);
  return (await (await fetch(`http://127.0.0.1:${published?.HostPort}${path}`)).text()).trim();
}

function change(method: string, path: string, body: object): Promise<unknown> {
  return ash.call(path, { method, body: JSON.stringify(body) });
}

async function createApp(app: string, volumePath: string, link: string, check: object): Promise<void> {
  await change('POST', '/apps', { name: app });
  await change('PATCH', `/apps/${app}/config-vars`, ODD_VALUES);
  await change('POST', `/kith/apps/${app}/volumes`, { name: 'data', links: [link] });
  await change('PATCH', `/kith/apps/${app}/volumes/data`, { mount: { type: 'web', path: volumePath } });
  await change('PUT', `/kith/apps/${app}/health-checks/web`, { ...check, interval: 1, retries: 30 });
}

test('Compose runs a buildpack app with its config, databases and volume', { timeout: TEST_MS }, async () => {
  await createApp('shop', '/app/data', '/app/www/visits', { path: '/', content: "it's $up" });
  await Promise.all(['kith-postgresql', 'kith-redis'].map((server) => ash.kith(['providers:run', server])));
  await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'shop']);
  await change('POST', '/apps', { name: 'owner' });
  await ash.kith(['addons:create', 'kith-redis', '--name', 'shared-cache', '--wait', '-a', 'owner']);
  await change('POST', '/addon-attachments', { addon: 'shared-cache', app: 'shop', name: 'REDIS' });
  const dir = join(cluster.dir, 'source');
  await mkdir(join(dir, 'www/cgi-bin'), { recursive: true });
  await writeFile(join(dir, 'busybox'), await readFile('/bin/busybox'), { mode: 0o755 });
  await writeFile(join(dir, 'www/cgi-bin/visit'), VISIT, { mode: 0o755 });
  const repo = await Repo.create(dir, {
    Procfile:
      'web: ./busybox httpd -f -p $PORT -h www\nworker: sleep 1000\nidle: sleep 1000\nrelease: cat www/visits || true\n',
    '.profile': 'export FROM_PROFILE=visits\n',
    'www/index.html': "it's $up",
    'data/hidden': '',
  });
  await ash.kith(['buildpacks:set', 'procfile', '-a', 'shop']);
  must(await repo.push(ash, 'shop'));
  await answers(ash, 'shop', /up/);
  // A POST runs once. The router repeats the first GET whose response is slow and has no length.
  const visit = await appRequest(ash.agent.ready.http, 'shop', '/cgi-bin/visit', { method: 'POST' });
  expect(visit).toEqual({ status: 200, body: 'visits 1 1 1\n' });
  await ash.kith(['ps:scale', 'worker=2', '-a', 'shop']);

  const folder = await exportAndRun('shop');
  const web = await healthyWeb(folder);
  expect(await get(web, '/cgi-bin/visit')).toBe('visits 2 2 2');
  expect(web.Config.Env).toEqual(
    expect.arrayContaining(Object.entries(ODD_VALUES).map((pair) => pair.join('='))),
  );
  expect((await compose(folder, 'ps', '-q', 'worker', 'idle')).split('\n')).toHaveLength(2);
  expect(await readFile(join(folder, 'source/www/index.html'), 'utf8')).toBe("it's $up");
  for (const name of [
    '.',
    'config.yaml',
    'config.env',
    'databases/addon-postgresql.dump',
    'volumes/data.tar.gz',
  ])
    expect((await stat(join(folder, name))).mode & 0o077).toBe(0);

  expect(await compose(folder, 'run', '--rm', '-T', 'release')).toBe('visit\nvisit');

  await compose(folder, 'down');
  await compose(folder, 'up', '-d', 'web');
  expect(await get(await healthyWeb(folder), '/cgi-bin/visit')).toBe('visits 3 3 3');
});

test('Compose runs an image with its container settings', { timeout: TEST_MS }, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const Cmd = ['sh', '-c', 'echo $(id -u) $(cat greeting) >>pages/index.html; exec httpd -f -p 81 -h /data'];
  const image = await registry.push('wiki', {
    config: { Cmd, Entrypoint: ['false'], ExposedPorts: { '81/tcp': {} } },
  });
  await createApp('wiki', '/data', '/etc/pages/index.html', { path: '/', headers: { 'X-Check': 'yes' } });
  const files = { '/etc/greeting': { content: btoa('hello'), mode: 0o400, uid: 999 } };
  await change('PATCH', '/kith/apps/wiki/containers/web', {
    user: 'app',
    entrypoint: [],
    working_dir: '/etc',
    shm_mib: 8,
    files,
  });
  await change('PATCH', '/apps/wiki/config-vars', { KITH_COMPOSE_ARG_KEY: 'S3CRET $HOME' });
  const command = commandOfWords(markSealed([...Cmd, referenceTo('KITH_COMPOSE_ARG_KEY')]));
  await ash.kith(['deploy', image, '--type', `web=${command}`, '-a', 'wiki']);
  const before = await answers(ash, 'wiki', /999 hello/);

  const folder = await exportAndRun('wiki');
  const web = await healthyWeb(folder);
  expect(web.Config.Cmd).toEqual([...Cmd, 'S3CRET $HOME']);
  expect(await readFile(join(folder, 'compose.yaml'), 'utf8')).not.toContain('S3CRET');
  expect(await get(web, '/')).toBe(`${before}999 hello`);
  expect(web.HostConfig.ShmSize).toBe(8 * 2 ** 20);
});

test('an export without the rights fails and leaves nothing', { timeout: TEST_MS }, async () => {
  const cwd = join(cluster.dir, 'refused');
  await mkdir(cwd);
  const { token } = await ash.json<{ token: string }>([
    'tokens:create',
    'ada@example.com',
    '--role',
    'collaborator',
  ]);
  const options = { cwd, env: { KITH_HOST: ash.api, KITH_TOKEN: token } };
  await ash.kith(['access:add', 'ada@example.com', '--permissions', 'view', '-a', 'wiki']);
  expect((await run(KITH, ['export', 'wiki'], options)).stderr).toMatch(/deploy/);
  await ash.kith(['access:update', 'ada@example.com', '--permissions', 'view,deploy', '-a', 'wiki']);
  expect((await run(KITH, ['export', 'wiki'], options)).stderr).toMatch(/--skip\s+data/);
  expect(await readdir(cwd)).toEqual([]);
  must(await run(KITH, ['export', 'wiki', '--skip', 'data'], options));
  expect(await readFile(join(cwd, 'wiki-export/README.md'), 'utf8')).toContain('left out: data');
});
