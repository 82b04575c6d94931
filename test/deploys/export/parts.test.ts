import { spawnSync } from 'node:child_process';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { expect, test } from 'vitest';
import { layoutOf } from '../../../cli/lib/deploys/export/layout.ts';
import { movedConfig } from '../../../cli/lib/deploys/export/moved-config.ts';
import { mysqlVars } from '../../../src/lib/databases/mysql-vars.ts';
import type { Project } from '../../../cli/lib/deploys/export/project.ts';
import type { ExportedApp } from '../../../cli/lib/deploys/export/read-app.ts';
import { downloadCode } from '../../../cli/lib/deploys/export/download-code.ts';
import { ExportFolder } from '../../../cli/lib/deploys/export/export-folder.ts';
import { dockerfileOf } from '../../../cli/lib/deploys/export/export-images.ts';
import { healthCheckOf } from '../../../cli/lib/deploys/export/health-check.ts';
import { ImageFolder } from '../../../cli/lib/deploys/export/image-folder.ts';
import { portOfProcess, processService } from '../../../cli/lib/deploys/export/process-service.ts';
import { leftBehind } from '../../../cli/lib/deploys/export/readme.ts';
import { DEFAULT_STACK } from '../../../src/stacks.ts';
import { servicePorts } from '../../../cli/lib/deploys/export/service-ports.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { linkLayer } from '../../../cli/lib/deploys/export/link-layer.ts';

test.each([
  { fault: 'a wrong hash', bytes: Infinity, message: /damaged/ },
  { fault: 'a truncated transfer', bytes: 1_540, message: /Cannot save/ },
])('$fault fails the export and leaves nothing', async ({ bytes, message }) => {
  await using dir = await tempDir();
  const id = 'a'.repeat(64);
  const transfer = pack();
  transfer.entry({ name: 'slug.json' }, JSON.stringify({ id, source: null, stack: DEFAULT_STACK.name }));
  transfer.entry({ name: id }, zstdCompressSync(Buffer.alloc(1_024)));
  transfer.finalize();
  const sent = Buffer.concat(await Readable.from(transfer).toArray()).subarray(0, bytes);
  {
    using folder = await ExportFolder.open(join(dir.path, 'out'));
    await expect(downloadCode(Readable.from([sent]), new ImageFolder(folder))).rejects.toThrow(message);
  }
  expect(await readdir(dir.path)).toEqual([]);
});

test('lists published ports as Compose writes them, and gives their process its $PORT', () => {
  const published = [
    { type: 'dns', protocol: 'udp', port: 53, count: 1, inside: null, proxy_protocol: false },
    { type: 'dns', protocol: 'tcp', port: 70, count: 2, inside: 90, proxy_protocol: true },
  ];
  const none = {
    formation: [],
    checks: [],
    ports: [],
    domains: [],
    jobs: [],
    databases: [],
    containers: [],
    otherAddons: [],
    skippedVolumes: [],
  };
  const release = { version: 1, created_at: '', description: '' };
  const names = { group: 'blog', services: [] };
  const rules = { allow: 'home' };
  const app = {
    ...none,
    id: '1',
    name: 'blog',
    published,
    names,
    config: {},
    rules,
    release,
  } as unknown as ExportedApp;
  const dns = { type: 'dns', command: 'serve', defaults: null, isPulled: false, fields: { image: 'a' } };
  const project = {
    members: [{ app, layout: layoutOf(app), processes: [dns] }],
    databases: [{ kind: 'redis', service: 'cache', password: 'x' }],
    leftOut: [],
  } as unknown as Project;
  expect(leftBehind(project)).toEqual([
    expect.stringMatching(/no TLS.*: cache$/),
    expect.stringContaining('allow=home'),
    expect.stringContaining(
      '"53:5000/udp" for dns, "70-71:90-91/tcp" for dns (Docker sends no PROXY header)',
    ),
  ]);
  expect(processService(app, dns)).toMatchObject({ environment: { PORT: '5000' } });
  const named = {
    ...app,
    published: [],
    names: { ...names, services: [{ type: 'dns', names: ['dns'], ports: [] }] },
  };
  const onHost = {
    ...named,
    containers: [{ type: 'dns', port: null, privileges: [{ kind: 'host_network' }] }],
  };
  expect(
    [named, onHost].map((each) => portOfProcess(each as unknown as ExportedApp, { ...dns, defaults: {} })),
  ).toEqual([80, 5000]);
  expect(processService(app, { ...dns, wantsBuffering: true })).toMatchObject({
    environment: { KITH_OWN_BUFFERING: '1' },
  });
});

test("opens an image's published ports, and moves its web ports out of their way", () => {
  const published = [
    { type: 'web', protocol: 'tcp', port: 8081, count: 1, inside: 22, proxy_protocol: false },
    { type: 'web', protocol: 'udp', port: 53, count: 1, inside: 53, admits: { allow: [['home']] } },
  ];
  const rules = { 'https-port': '443', 'port:81': 'auto' };
  const app = { published, rules, formation: [] } as unknown as ExportedApp;
  expect(servicePorts(app, { type: 'web', defaults: {} }, 80)).toEqual([
    '${WEB_ADDRESS:-127.0.0.1:8082}:80',
    '127.0.0.1:8083:443',
    '127.0.0.1:8084:81',
    '8081:22/tcp',
    '${PORTS_ADDRESS:-127.0.0.1}:53:53/udp',
  ]);
});

test("names several apps' services as their group does, and gives each its own web ports", () => {
  const webApp = (name: string, host: string | null, published: readonly object[]) =>
    ({
      id: name,
      name,
      published,
      rules: {},
      formation: [{ type: 'web', quantity: 2 }],
      names: { services: host === null ? [] : [{ type: 'web', names: [host, 'alias'] }] },
    }) as unknown as ExportedApp;
  const apps = [
    webApp('shop', null, []),
    webApp('shop-proxy', 'web', [{ protocol: 'tcp', port: 8081, count: 1 }]),
  ];
  const [first, second] = apps.map((app) => layoutOf(app, apps));
  expect(['shop', 'shop-proxy', 'other'].map((id) => first?.serviceOf(id, 'web'))).toEqual([
    'shop-web',
    'web',
    undefined,
  ]);
  expect([first?.web, second?.web]).toEqual([
    { port: 8082, variable: 'WEB_ADDRESS' },
    { port: 8084, variable: 'WEB_ADDRESS_SHOP_PROXY' },
  ]);
});

test("config vars get the export's addresses, and keep a custom domain and a published port", () => {
  const url = new URL('mysql://kith_1_a:secret@kith.internal:5200/kith_1');
  const config = {
    DATABASE_URL: url.href,
    ...mysqlVars(url),
    EXTRA: "define('WP_HOME', 'http://blog.local:81/$path');",
    LINKS: 'https://blog.example.net https://www.example.com http://blog.local:9001',
  };
  const app = {
    id: '1',
    name: 'blog',
    config,
    ports: [],
    formation: [],
    published: [{ protocol: 'tcp', port: 9000, count: 2 }],
    rules: {},
    release: { version: 1, created_at: '', description: '' },
    domains: [
      { kind: 'heroku', hostname: 'blog.example.net' },
      { kind: 'custom', hostname: 'www.example.com' },
    ],
    databases: [
      { addon: { id: 'a', addon_service: { name: 'kith-mysql' } }, vars: Object.keys(config).slice(0, -2) },
    ],
  } as unknown as ExportedApp;
  const project = {
    members: [{ app, layout: layoutOf(app), processes: [{ type: 'web' }] }],
    databases: [{ id: 'a', kind: 'mysql', service: 'addon-mysql', password: 'new' }],
  } as unknown as Project;
  const now = new URL('mysql://app:new@addon-mysql:3306/app');
  expect(movedConfig(project, project.members[0])).toMatchObject({
    DATABASE_URL: now.href,
    ...mysqlVars(now),
    EXTRA: "define('WP_HOME', '${WEB_URL:-http://127.0.0.1:8080}/$$path');",
    LINKS: '${WEB_URL:-http://127.0.0.1:8080} https://www.example.com http://blog.local:9001',
  });
});

test('Ctrl-C deletes the unfinished folder', async () => {
  await using dir = await tempDir();
  const module = new URL('../../../cli/lib/deploys/export/export-folder.ts', import.meta.url).href;
  const script = `const { ExportFolder } = await import(${JSON.stringify(module)});
    await (await ExportFolder.open('out')).write('a', 'secret');
    setTimeout(() => {}, 60_000);
    process.kill(process.pid, 'SIGINT');`;
  expect(spawnSync(process.execPath, ['-e', script], { cwd: dir.path }).signal).toBe('SIGINT');
  expect(await readdir(dir.path)).toEqual([]);
});

test('never writes into an existing folder', async () => {
  await using dir = await tempDir();
  await expect(ExportFolder.open(dir.path)).rejects.toThrow('already exists');
});

test('combines the checks that outlast the start', () => {
  const times = { interval: 5, timeout: 2, retries: 3, start_period: 0, start_only: false };
  const checks = [
    { command: 'test $A' },
    { command: ['ping'] },
    { command: 'warm', start_only: true },
    { uptime: 3 },
  ];
  expect(
    healthCheckOf(
      checks.map((check) => ({ ...times, ...check })),
      80,
      ['sh', '-c'],
    ),
  ).toMatchObject({
    test: ['CMD', '/bin/sh', '-c', "sh -c 'test $$A' && ping"],
    timeout: '4s',
  });
});

test("without a stack image, a Dockerfile installs the stack's packages", async () => {
  const text = await dockerfileOf(DEFAULT_STACK, [{ file: 'slug.tar.gz', diffId: '' }]);
  expect(text).toMatch(/^FROM debian:12\n.* python3 .*\nADD slug.tar.gz \/\n$/s);
});

test("the links to kept databases follow an image's symlinks, and leave its folders' owners alone", async () => {
  await using dir = await tempDir();
  const image = pack();
  image.entry({ name: './srv/', type: 'directory', uid: 7, mode: 0o750 });
  image.entry({ name: 'app', type: 'symlink', linkname: 'srv' });
  image.entry({ name: 'loop', type: 'symlink', linkname: '/loop' });
  image.finalize();
  const file = join(dir.path, 'layer.tar.gz');
  await writeFile(file, gzipSync(Buffer.concat(await Readable.from(image).toArray())));
  const layer = (path: string) => Readable.from(linkLayer([{ path, target: '/data/a.db' }], [file]));
  const [entries, headers] = [extract(), [] as object[]];
  entries.end(Buffer.concat(await layer('/app/new/a.db').toArray()));
  for await (const entry of entries) {
    headers.push(entry.header);
    entry.resume();
  }
  expect(headers).toMatchObject([
    { name: 'srv', type: 'directory', uid: 7, mode: 0o750 },
    { name: 'srv/new', type: 'directory', uid: 7 },
    { name: 'srv/new/a.db', type: 'symlink', linkname: '/data/a.db' },
  ]);
  await expect(layer('/loop/a.db').toArray()).rejects.toThrow('loop of symlinks');
});
