// @module-tag docker
// @module-tag restic
import { execFileSync } from 'node:child_process';
import { copyFileSync, globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunReport, ServiceStatus } from '../../cli/lib/deploys/compose/report.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { run } from '../../scripts/lib/kith.ts';
import type { InstallResource } from '../../src/api/install.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { answers } from '../cluster/apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from '../cluster/cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { pushStandIns } from '../deploys/compose/stand-ins.ts';
import { startRegistry, webImage, type TestRegistry } from '../helpers/images.ts';

const COMPOSE = `
services:
  site:
    build: { context: ./site, target: served, args: [GREETING=hello] }
    command: [/busybox, sh, -c, 'echo $$GREETING | /busybox cat - /run/secrets/key > /tmp/index.html; /busybox wget -qO- http://store:\${PORT} >> /tmp/index.html && /busybox cmp /rows/made /rows/index.html && ! /busybox touch /rows/x && exec /busybox httpd -f -p 80 -h /tmp']
    ports: ['8080:80']
    secrets: [key]
    volumes: ['./rows:/rows:ro', './notes:/tmp/notes:ro']
    depends_on:
      migrate: { condition: service_completed_successfully }
  migrate:
    image: \${IMAGE}
    command: sh -c "wget -qO /www/made http://db:\${PORT} && exit $$STATUS"
    environment: [STATUS]
    volumes_from: [db]
    depends_on:
      db: { condition: service_healthy }
  db:
    image: \${IMAGE}
    container_name: store
    privileged: true
    volumes: ['./rows:/www']
    healthcheck: { test: 'wget -qO- http://127.0.0.1:5432', start_period: 2m }
secrets:
  key: { file: ./key.txt }
`;
const SEALED = `
services:
  vault:
    image: \${IMAGE}
    entrypoint: [sh, -c, 'printf "[%s]" "$$0" "$$@" >/tmp/index.html; exec httpd -f -p 80 -h /tmp', '\${PASSWORD}']
    command: -p \${PASSWORD} last
    ports: ['80']
    stop_signal: SIGKILL
`;
const CHECK = `    healthcheck: { test: 'echo \${PROOF} | /bin/busybox grep -x "S3CRE.-proof"', interval: 1s }`;
const DOCKERFILE =
  'FROM scratch AS served\nARG GREETING\nENV GREETING=$GREETING\nCOPY busybox /\nFROM served\nRUN false\n';

const cluster = useCluster(1, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
const cwd = join(cluster.dir, 'shop');
let registry: TestRegistry;

beforeAll(async () => {
  registry = await startRegistry();
  await registry.allow(ash);
  const image = webImage('of the image', 5432);
  writeFiles(cwd, {
    'compose.yaml': COMPOSE,
    '.env': `IMAGE=${await registry.push('server', { ...image, config: { ...image.config, Volumes: { '/kept': {}, '/www': {} } } })}\nSTATUS=0\nPORT=5432`,
    'rows/index.html': 'rows',
    'key.txt': 'first key\n',
    'notes/note': 'first note',
    'site/Dockerfile': DOCKERFILE,
  });
  copyFileSync('/bin/busybox', join(cwd, 'site/busybox'));
});

afterAll(async () => {
  cluster.killAll();
  await registry[Symbol.asyncDispose]();
  await removeFromEngine(ash.dir);
});

async function changesOf(...words: readonly string[]): Promise<readonly string[]> {
  const { services } = await ash.json<RunReport>(words, { cwd });
  return services.flatMap(({ service, changes }) => changes.map((change) => `${service}: ${change}`));
}

async function states(): Promise<readonly string[]> {
  return (await ash.json<ServiceStatus[]>(['compose:ps', '-p', 'shop'])).map(({ state }) => state);
}

test('a dry run, an unrelated app and a large folder all leave the cluster unchanged', async () => {
  const shown = await ash.kith(['compose:up', '--dry-run'], { cwd });
  expect(shown).toContain('services.db.privileged: Ignored');
  expect(shown).not.toContain('first key');
  await ash.kith(['apps:create', 'other-site', '--no-remote']);
  expect((await ash.tryKith(['compose:up', '-p', 'other'], { cwd })).stderr).toContain(
    '"other-site" already exists',
  );
  writeFiles(cwd, { 'rows/large': Buffer.alloc(2 ** 20) });
  expect((await ash.tryKith(['compose:up', '--copy-limit', '1'], { cwd })).stderr).toContain(
    'more than 1 MiB',
  );
  expect(await ash.call('/apps')).toHaveLength(1);
});

test('a failed task holds back its dependents, and the next run continues', async () => {
  const failed = await ash.tryKith(['compose:up'], { cwd, env: { STATUS: '3' } });
  expect(failed.stderr).toContain('The service migrate exited with status 3');
  expect(await ash.dynos('shop-site')).toEqual([]);
  expect(await ash.call('/kith/projects/shop')).toMatchObject({ revisions: [{ status: 'failed' }] });
  expect((await changesOf('compose:up')).filter((change) => change.startsWith('db'))).toEqual([]);
  await answers(ash, 'shop-site', /^hello\nfirst key\nrows$/);
  expect(await states()).toEqual(['up', 'completed', 'up']);
  expect(await changesOf('compose:up')).toEqual([]);
});

test('changes only what changed, copies an edited read-only folder, and keeps the data of one that has moved', async () => {
  writeFiles(cwd, {
    'key.txt': 'second key\n',
    'moved/index.html': 'stale',
    'notes/note': 'second note',
    'compose.yaml': COMPOSE.replaceAll('./rows', './moved'),
  });
  expect(await changesOf('compose:up')).toEqual([
    'db: config: set KITH_COMPOSE',
    'migrate: forget its last run',
    'migrate: run it once',
    expect.stringContaining('site: fill dir-notes with a copy'),
    'site: container: set /run/secrets/key',
    'site: config: set KITH_COMPOSE',
  ]);
  await answers(ash, 'shop-site', /^hello\nsecond key\nrows$/);
});

test('a service that gains an HTTP port keeps its data, and leaves no settings behind', async () => {
  writeFiles(cwd, { 'compose.override.yaml': 'services: { db: { x-kith: { http_port: 5432 } } }' });
  await changesOf('compose:up', 'db', '--replicate');
  expect(await ash.call('/kith/apps/shop-db/volumes')).toContainEqual(
    expect.objectContaining({ name: 'dir-rows', live_copy: expect.anything() }),
  );
  await answers(ash, 'shop-db', /^rows$/);
  expect(await ash.call('/kith/apps/shop-db/health-checks')).toMatchObject([{ type: 'web' }]);
  expect(
    (await ash.tryKith(['catalogue:install', 'memos', '--name', 'shop', '--mirror', registry.host])).stderr,
  ).toContain('already called');
});

test('down stops dependents first, and destroys data only when asked', async () => {
  expect(await ash.json(['compose:down'], { cwd })).toMatchObject({
    apps: ['shop-site', 'shop-migrate', 'shop-db'],
  });
  expect(await states()).toEqual(['stopped', 'completed', 'stopped']);
  const services = ['shop-site', 'shop-migrate'];
  for (const app of services)
    expect(await ash.json(['schedule:add', '@yearly', 'true', '-a', app])).toMatchObject({ paused: true });
  await ash.kith(['compose:up'], { cwd });
  for (const app of services)
    expect(await ash.call(`/kith/apps/${app}/jobs`)).toMatchObject([{ next_run_at: expect.any(String) }]);
  expect(await ash.call('/kith/apps/shop-db/volumes')).toMatchObject([
    { name: 'at-kept', mount: { type: 'web' } },
    { name: 'dir-rows' },
  ]);
  await ash.kith(['compose:down', '--volumes', '--confirm', 'shop'], { cwd });
  expect(await ash.call('/apps')).toMatchObject([{ name: 'other-site' }]);
});

test('seals the variables in commands, and gives the container the same words', async () => {
  const cwd = join(cluster.dir, 'vault');
  const write = (password: string, check: string): void =>
    writeFiles(cwd, {
      'compose.yaml': SEALED + check,
      '.env': `IMAGE=${image}\nPROOF=S3CRET-proof\nPASSWORD='${password}'`,
    });
  const up = async (): Promise<readonly string[]> =>
    (await ash.json<RunReport>(['compose:up'], { cwd })).services.flatMap(({ changes }) => changes);
  const image = await registry.push('vault', webImage('unused'));
  write('S3CRET $& one', '');
  await up();
  await answers(ash, 'vault', /^\[S3CRET \$& one\]\[-p\]\[S3CRET\]\[\$\]$/);
  const [before] = (await ash.call<ReleaseResource[]>('/apps/vault/releases')).toReversed();

  write('S3CRET-two', CHECK);
  expect((await up()).filter((change) => change.startsWith('deploy'))).toHaveLength(1);
  await answers(ash, 'vault', /^\[S3CRET-two\]\[-p\]\[S3CRET-two\]\[last\]$/);
  expect(await up()).toEqual([]);
  write('S3CRET-three', CHECK);
  expect(await up()).toEqual(['config: set KITH_COMPOSE_ARG_PASSWORD']);

  // This release lacks the value that the check needs.
  await ash.kith(['rollback', `v${before?.version}`, '-a', 'vault']);
  await answers(ash, 'vault', /one/);
  const shown = await Promise.all(
    ['ps', 'checks', 'containers', 'logs', 'images'].map((command) =>
      ash.kith([command, '--json', ...(command === 'images' ? [] : ['-a', 'vault'])]),
    ),
  );
  expect(shown.join()).toContain('KITH_COMPOSE_ARG_PASSWORD');
  expect(shown.join()).not.toContain('S3CRET');
  expect(await run('grep', ['-rlsaF', '-D', 'skip', 'S3CRET', ash.dir])).toMatchObject({ stdout: '' });
  await ash.kith(['compose:down', '--volumes', '--confirm', 'vault'], { cwd });
});

test("gives a service its app's address, and points out a new one", async () => {
  const cwd = join(cluster.dir, 'told');
  const image = await registry.push('told', webImage('told'));
  const environment = { OWN: '${KITH_URL_TOLD:?}', OTHER: '${KITH_URL_NONE:-unset}' };
  writeFiles(cwd, {
    'compose.yaml': JSON.stringify({ services: { told: { image, ports: ['80'], environment } } }),
  });
  const { port } = new URL(ash.agent.ready.http);
  const config = (): Promise<unknown> => ash.call('/apps/told/config-vars');
  const doctor = async (): Promise<string> => JSON.stringify(await ash.call('/kith/doctor'));
  await ash.kith(['compose:up'], { cwd });
  expect(await config()).toMatchObject({ OWN: `http://told.localhost:${port}`, OTHER: 'unset' });
  await ash.kith(['domains:add', 'told.example.com', '-a', 'told']);
  expect(await doctor()).toContain('app_url_outdated');
  expect(await ash.kith(['compose:up'], { cwd })).toContain('http://told.example.com');
  expect(await config()).toMatchObject({ OWN: `http://told.example.com:${port}` });
  expect(await doctor()).not.toContain('app_url_outdated');
  await ash.kith(['compose:down', '--volumes', '--confirm', 'told'], { cwd });
});

const post = <T>(path: string, body: object): Promise<T> =>
  ash.call(path, { method: 'POST', body: JSON.stringify(body) });
const settled = async (path: string, body: object): Promise<InstallResource> => {
  const { id } = await post<InstallResource>(path, body);
  const read = (): Promise<InstallResource> => ash.call(`/kith/installs/${id}`);
  await expect.poll(read, { timeout: 200_000, interval: 250 }).not.toMatchObject({ status: 'running' });
  return read();
};

test('installs a catalogue entry with backups, and keeps its secrets and edits in an update', async () => {
  await pushStandIns(registry, 'miniflux', 'one');
  await ash.json(['catalogue:install', 'miniflux', '--name', 'feeds', '--mirror', registry.host]);
  await answers(ash, 'feeds', /one/);
  expect(await ash.call('/apps/feeds/config-vars')).toMatchObject({
    BASE_URL: `http://feeds.local:${new URL(ash.agent.ready.http).port}`,
  });
  await expect
    .poll(() => ash.call('/kith/backups'), SOON)
    .toContainEqual(expect.objectContaining({ subject: 'volume database of feeds-db', status: 'succeeded' }));
  expect(await ash.call('/kith/apps/feeds/routing')).toMatchObject({ rules: { allow: 'home,dynos' } });
  await ash.kith(['routing:unset', 'allow', '-a', 'feeds']);
  await ash.kith(['config:set', 'CREATE_ADMIN=0', '-a', 'feeds']);
  expect(await changesOf('catalogue:set', 'feeds')).toEqual([]);

  await pushStandIns(registry, 'miniflux', 'two');
  expect(await changesOf('catalogue:set', 'feeds', '--url', 'https://feeds.example.com')).toEqual([
    'db: config: set KITH_COMPOSE',
    'app: add the domain feeds.example.com',
    'app: config: set BASE_URL',
    `app: deploy a newer ${registry.host}/miniflux/miniflux:latest`,
  ]);
  expect(await ash.call('/kith/apps/feeds/updates')).toMatchObject({
    points: [{ reason: 'update', outcome: 'succeeded' }],
  });
  await answers(ash, 'feeds', /two/);

  // The button "Tell it the address" must not bring a newer image.
  await pushStandIns(registry, 'miniflux', 'three');
  const source = { type: 'catalogue', entry: 'miniflux', url: '', backups: false, live_copies: false };
  expect(await settled('/kith/installs', { name: 'feeds', source, update: true })).toMatchObject({
    status: 'succeeded',
  });
  expect(await ash.call('/apps/feeds/config-vars')).toMatchObject({
    BASE_URL: `http://feeds.example.com:${new URL(ash.agent.ready.http).port}`,
    CREATE_ADMIN: '0',
  });
  await answers(ash, 'feeds', /two/);
});

test("a new installation's cache stays out of its volume, and is deleted with the dyno", async () => {
  await pushStandIns(registry, 'vaultwarden', 'one');
  const installed = await ash.tryKith([
    'catalogue:install',
    'vaultwarden',
    '--name',
    'safe',
    '--mirror',
    registry.host,
    '--no-backup',
  ]);
  expect(installed).toMatchObject({ status: 0, stderr: expect.stringContaining('needs 256 MiB of memory') });
  const inDyno = (script: string): Promise<string> =>
    ash.kith(['ps:exec', '-a', 'safe', '--', 'sh', '-c', script]);
  const mounts = await inDyno('touch /data/kept /data/icon_cache/icon; cat /proc/self/mountinfo');
  const [, engineVolume = ''] = /volumes\/(\w{64})\/_data \/data\/icon_cache /.exec(mounts) ?? [];
  const engineVolumes = (): string => execFileSync('docker', ['volume', 'ls', '-q']).toString();
  expect(engineVolumes().split('\n')).toContain(engineVolume);
  const stored = globSync('volumes/**/{kept,icon}', { cwd: ash.dir }).map((path) => basename(path));
  expect(stored).toEqual(['kept']);
  await ash.kith(['compose:down', '-p', 'safe']);
  await expect.poll(engineVolumes, SOON).not.toContain(engineVolume);
});

test('the agent installs an image, and an uploaded project with the consent of an admin', async () => {
  const image = await registry.push('plain', webImage('of the image'));
  const pulled = settled('/kith/installs', { name: 'pulled', source: { type: 'image', image } });

  const dir = join(cluster.dir, 'sent');
  const site = { image: '${IMAGE}', ports: ['80'], cap_add: ['IPC_LOCK'], volumes: ['./www:/www:ro'] };
  writeFiles(dir, {
    'compose.yaml': JSON.stringify({ services: { site } }),
    'www/index.html': 'of the folder',
  });
  const { source_blob } = await post<{ source_blob: { put_url: string } }>('/sources', {});
  await fetch(source_blob.put_url, { method: 'PUT', body: execFileSync('tar', ['-c', '-C', dir, '.']) });
  const source = {
    type: 'compose_folder',
    upload: basename(source_blob.put_url),
    variables: `IMAGE=${image}`,
  };
  const asking = await settled('/kith/installs', { name: 'sent', source });
  expect(asking).toMatchObject({ question: { wishes: [{ service: 'site' }] } });
  expect(await settled(`/kith/installs/${asking.id}/answer`, { yes: true })).toEqual(
    expect.objectContaining({ status: 'succeeded' }),
  );
  await answers(ash, 'sent-site', /of the folder/);
  expect(await ash.call('/kith/apps/sent-site/containers')).toMatchObject([
    { privileges: [{ kind: 'capability' }] },
  ]);
  expect(await pulled).toMatchObject({ apps: [{ name: 'pulled', up: 1 }] });
});

test('fails with the log of a service that never comes up', async () => {
  const cwd = join(cluster.dir, 'sick');
  const sick = {
    image: await registry.push('sick', webImage('unused')),
    command: ['sh', '-c', 'echo error $$((6 * 7)); exec sleep 600'],
    healthcheck: { test: 'false', interval: '1s', retries: 2 },
    stop_signal: 'SIGKILL',
  };
  writeFiles(cwd, { 'compose.yaml': JSON.stringify({ services: { sick } }) });
  await expect(ash.json(['compose:up'], { cwd })).rejects.toThrow(
    /last log lines of sick.*error 42.*never passed/s,
  );
  await ash.kith(['compose:down'], { cwd });
});

test(
  'fails for an image that is held back, until the file names a good one',
  { timeout: 400_000 },
  async () => {
    const cwd = join(cluster.dir, 'kept');
    const good = await registry.push('good', webImage('good', 80));
    const bad = await registry.push('bad', {
      config: { Cmd: ['sh', '-c', 'echo error $((6 * 7)); exit 1'] },
    });
    const up = (image: string) => {
      const site = { image, ports: ['80'], stop_signal: 'SIGKILL' };
      writeFiles(cwd, { 'compose.yaml': JSON.stringify({ services: { site } }) });
      return ash.kith(['compose:up'], { cwd });
    };
    await up(good);
    await ash.kith(['ps:wait', '--strict', '-a', 'kept-site']);
    await expect(up(bad)).rejects.toThrow(/error 42.*still serves/s);
    await up(good);
    await ash.kith(['ps:wait', '--strict', '-a', 'kept-site']);
    await answers(ash, 'kept-site', /good/);
    await ash.kith(['compose:down'], { cwd });
  },
);
