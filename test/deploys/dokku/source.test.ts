import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { mapConfig } from '../../../cli/lib/deploys/import/map-config.ts';
import { DokkuSource } from '../../../cli/lib/deploys/import/dokku/dokku-source.ts';
import { deployBranch } from '../../../cli/lib/deploys/import/dokku/deploy-branch.ts';
import { parseReport } from '../../../cli/lib/deploys/import/dokku/output.ts';
import { archiveIn, volumeName } from '../../../cli/lib/deploys/import/dokku/storage.ts';
import { Repo } from '../../cluster/repo.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { answer, PLAIN_APP, report, standInEnv } from './stand-in.ts';

let blog = '';

beforeEach(async () => {
  const root = await tempDir();
  for (const [name, value] of Object.entries(standInEnv(root.path))) vi.stubEnv(name, value);
  blog = join(root.path, 'blog');
  return () => root[Symbol.asyncDispose]();
});
afterEach(() => vi.unstubAllEnvs());

async function hostWith(
  outputs: Record<string, string>,
  files: Record<string, string> = { Dockerfile: '' },
): Promise<DokkuSource> {
  await answer(blog, { ...PLAIN_APP, ...outputs });
  await Repo.create(join(blog, 'repo'), files);
  return DokkuSource.open('dokku@old.invalid');
}

test.each([
  { 'proxy:report': report({ 'Proxy port map': 'http:80:3000 http:9000:9000' }) },
  { 'ports:report': report({ 'Ports map': '', 'Ports map detected': 'http:9000:9000 https:443:3000' }) },
] as Record<string, string>[])('reads an image and its port from old and new reports (%#)', async (ports) => {
  await using source = await hostWith({
    ...ports,
    'apps:report': report({
      'App deploy source': 'docker-image',
      'App deploy source metadata': 'registry.invalid/blog:1',
    }),
    'resource:report': report({ 'resource _default_ limit memory': '1g' }),
    'storage:list': '/var/run/docker.sock:/var/run/docker.sock\n/srv/a.conf:/app/a.conf:ro\n',
    'container/a.conf': '',
    'docker-options:report': report({
      'Docker options deploy': '--link dokku.mongo.db:dokku-mongo-db --restart=on-failure:10 -e A=secret',
    }),
  });
  const app = await source.readApp('blog');
  expect(app).toMatchObject({
    code: [{ kind: 'image', reference: 'registry.invalid/blog:1' }],
    settings: [{ body: { port: 3000 } }],
    formation: [{ type: 'web', quantity: 1, size: 'Standard-2X' }],
    volumes: [],
  });
  expect(app.unmatched.join('\n')).toMatch(/9000.*mongo service db.*option -e is.*docker\.sock.*a\.conf/s);
});

test('packs the files that Dokku builds', async () => {
  await using source = await hostWith(
    {
      'builder:report': report({ 'Builder computed build dir': './site/' }),
      'ps:report': report({ 'Ps computed procfile path': 'procs' }),
    },
    {
      outside: '',
      'site/procs': 'web: run',
      'site/Dockerfile': '',
      'site/heroku.yml': '',
      'site/.gitattributes': 'procs export-ignore',
      'site/.buildpacks':
        '# Comment\r\nhttps://github.com/heroku/heroku-buildpack-nodejs.git\r\nhttps://git.invalid/pack#v1\r\nacme/tool\r\n',
    },
  );
  const {
    code: [code],
    buildpacks,
    settings,
  } = await source.readApp('blog');
  expect(settings).toMatchObject([{ body: { folder: 'site', procfile: 'site/procs', dockerfile: null } }]);
  expect(buildpacks).toEqual([
    'heroku/nodejs',
    'https://git.invalid/pack#v1',
    'https://github.com/acme/heroku-buildpack-tool.git',
  ]);
  const input = code?.kind === 'source' ? await buffer(await code.open()) : '';
  expect(String(execFileSync('tar', ['-tz'], { input }))).toBe(
    '.buildpacks\n.gitattributes\nProcfile\nprocs\n',
  );
});

test('does not stop an app whose entrypoint would keep its storage unreadable', async () => {
  await using source = await hostWith({
    'storage:list': '/srv/data:/app/data',
    'ps:inspect': '[{"Config":{"Entrypoint":["/init"]}}]',
  });
  await expect(source.freeze(await source.readApp('blog'))).rejects.toThrow('entrypoint "/init"');
  expect((await source.readApp('blog')).formation).toMatchObject([{ quantity: 1 }]);
});

test('finds mounts among the Docker options, and does not stop an app if `run` lacks one', async () => {
  await using source = await hostWith({
    'ps:scale': 'web: 1\nmail-out: 1',
    'ps:inspect': '[{"Config":{"Entrypoint":null}}]',
    'storage:list': '/srv/a:/app/a',
    'storage:report': report({ 'Storage run mounts': '-v /srv/a:/app/a' }),
    'docker-options:report': report({
      'Docker options deploy': '-v /srv/a:/app/a --volume=/srv/b:/app/b:rw',
      'Docker options deploy mail out': '--mount type=volume,src=c,dst=/app/c',
    }),
  });
  const app = await source.readApp('blog');
  expect(app.volumes.map(({ mount }) => `${mount?.type}:${mount?.path}`)).toEqual([
    'web:/app/a',
    'web:/app/b',
    'mail-out:/app/c',
  ]);
  expect(app.settings.filter(({ method }) => method === 'post')).toMatchObject([
    { path: '/kith/apps/:app/volumes/storage/shares', body: { type: 'mail-out', path: '/app/a' } },
    { body: { type: 'mail-out', path: '/app/b' } },
  ]);
  await expect(source.freeze(app)).rejects.toThrow('does not mount /app/b');
  expect(await source.isFrozen(app)).toBe(false);
});

test('stops one-off containers too, and still tells a mounted file from a folder', async () => {
  await using source = await hostWith({
    'run:list': '[{"name":"blog.run.1","state":"running"}]',
    'ps:inspect': '[{"Config":{"Entrypoint":null}}]',
    'storage:list': '/srv/a.conf:/app/a.conf',
    'storage:report': report({ 'Storage run mounts': '-v /srv/a.conf:/app/a.conf' }),
    'container/a.conf': '',
  });
  await source.freeze(await source.readApp('blog'));
  expect(existsSync(join(blog, 'run:list'))).toBe(false);
  expect((await source.readApp('blog')).volumes).toEqual([]);
});

test('shares only the databases that linked apps have in common, and lists what stays behind', async () => {
  const dsn = 'redis://:secret@dokku-redis-cache:6379';
  await answer(join(blog, '../cache'), { 'redis:info': report({ Dsn: dsn, Links: 'admin blog deleted' }) });
  await answer(join(blog, '../admin'), { 'config:export': JSON.stringify({ REDIS_URL: dsn }) });
  await using source = await hostWith(
    {
      'redis:app-links': 'cache',
      'config:export': JSON.stringify({ REDIS_URL: dsn, broker: `${dsn}/2`, DB_HOST: 'dokku-mysql-db' }),
      'nginx:show-config': 'location / {\n  auth_basic off;\n  allow 10.0.0.0/8;\n  deny all;\n}',
      'http-auth:report': report({ 'Http auth enabled': 'true' }),
      'cron:report': report({ 'Cron maintenance': '', 'Cron maintenance qlk9s5': 'true' }),
      'apps:report': report({ 'App deploy source metadata': 'a'.repeat(40) }),
      'proxy:report': report({ 'Proxy computed type': 'caddy' }),
      'caddy:report': report({ 'Caddy letsencrypt email': 'ada@example.com' }),
      redirect: 'SOURCE DESTINATION CODE\nwww.example.com example.com 301',
    },
    { Dockerfile: 'FROM a\nUSER app\nFROM b', 'app.json': '{"scripts":{"dokku":{"predeploy":"migrate"}}}' },
  );
  const app = await source.readApp('blog');
  expect(app).toMatchObject({
    addons: [
      { name: 'cache', owner: 'admin', sharedWith: ['admin'], attachments: ['REDIS'] },
      { name: 'cache/2', owner: 'blog', sharedWith: [], attachments: ['REDIS_CACHE_2'] },
    ],
    limits: [{ rule: 'login' }, { rule: 'allow' }],
    hasAutomaticCertificates: true,
    settings: [{ body: { root: true }, isOptional: true }],
  });
  expect(app.unmatched.join()).toMatch(
    /recorded is aaaaaaaa,scripts\.dokku[^,]*,[^,]*,DB_HOST names.*Suspended.*HTTPS.*www\.example/,
  );
});

test.each([
  ['dokku-mysql-db', 'DATABASE'],
  ['billing.example.com', 'MYSQL_DB'],
])('with DB_HOST=%s, a MySQL service is attached as %s', async (host, attachment) => {
  const dsn = 'mysql://mysql:secret@dokku-mysql-db:3306/db';
  await answer(join(blog, '../db'), { 'mysql:info': report({ Dsn: dsn, Links: 'blog' }) });
  const config = { DATABASE_URL: dsn, DB_HOST: host, OLD_URL: `${dsn}_old` };
  await using source = await hostWith({ 'mysql:app-links': 'db', 'config:export': JSON.stringify(config) });
  const app = await source.readApp('blog');
  expect(app.addons).toMatchObject([{ name: 'db', attachments: [attachment], data: { kind: 'mysql' } }]);
  expect(mapConfig(app).vars.has('DB_HOST')).toBe(attachment !== 'DATABASE');
  expect(app.unmatched.join()).toContain('OLD_URL names the host');
});

test('serves the folder of a static site that Dokku serves', async () => {
  await using source = await hostWith(
    {
      'config:export': JSON.stringify({ NGINX_ROOT: '_site/', DOKKU_APP_TYPE: 'herokuish' }),
      'buildpacks:report': report({ 'Buildpacks list': 'https://github.com/dokku/buildpack-nginx.git' }),
    },
    { '.static': '' },
  );
  const {
    code: [code],
    buildpacks,
  } = await source.readApp('blog');
  const input = code?.kind === 'source' ? await buffer(await code.open()) : '';
  expect(buildpacks).toEqual(['static']);
  expect(String(execFileSync('tar', ['-xzO', 'static.json'], { input }))).toBe('{"root":"_site"}');
});

test.each([
  [{ 'Git deploy branch': 'master', 'Git global deploy branch': 'main' }, '', 'b'],
  [{ 'Git deploy branch': 'master', 'Git global deploy branch': 'master' }, 'c', 'c'],
  [{ 'Git deploy branch': 'live' }, 'a', 'c'],
  [{ 'Git computed deploy branch': 'master' }, 'b', 'a'],
])('finds the deploy branch from %j and the built commit "%s"', (values, GIT_REV, version) => {
  const heads = 'a\trefs/heads/master\nb\trefs/heads/main\nc\trefs/heads/live';
  expect(deployBranch(heads, parseReport(report(values)), { GIT_REV })?.version).toBe(version);
});

test('explains what is wrong with a host or an app name', async () => {
  await using source = await hostWith({});
  await expect(source.readApp('blag')).rejects.toThrow('App blag does not exist');
  await expect(source.readApp('--global')).rejects.toThrow('Invalid Dokku app name');
  await expect(DokkuSource.open('-v')).rejects.toThrow('Invalid SSH destination');
  await expect(DokkuSource.open('stranger@old.invalid')).rejects.toThrow('Permission denied');
  await expect(DokkuSource.open('chatty@old.invalid')).rejects.toThrow('prints text at login');
  vi.stubEnv('DOKKU_VERSION', '0.21.4');
  await expect(DokkuSource.open('dokku@old.invalid')).rejects.toThrow('Dokku 0.21');
});

test('finds an archive that starts between two chunks, and rejects output without one', async () => {
  const output = (...chunks: string[]): Readable =>
    Readable.from(chunks.map((chunk) => Buffer.from(chunk, 'hex')));
  expect((await buffer(archiveIn(output('410a1f', '8b', '0801', '02')))).toString('hex')).toBe('1f8b080102');
  await expect(buffer(archiveIn(output('410a')))).rejects.toThrow('no archive');
});

test('gives volumes valid and distinct names', () => {
  const names = ['/app/.My_Files', '/b/data', '/猫'].map((path) => volumeName(path, ['data']));
  expect(names).toEqual(['my-files', 'data-2', 'storage']);
});
