// @module-tag python
// @module-tag redis
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { InstallResource } from '../../src/api/install.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import type { AppSetupResource } from '../../src/api/pipelines/app-setup.ts';
import { startGitHost } from '../deploys/git/git-host.ts';
import { PeerCli } from '../deploys/import/peer-cli.ts';
import { answers, deploy, formationMet, writeApp } from './apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from './cluster.ts';

const LONG = { timeout: 480_000 };
const PASSWORD = 'correct-horse';
const SECRET = 'a-very-secret-value';
const PASSPHRASE = { KITH_BACKUP_PASSPHRASE: 'a long enough passphrase' };
const cluster = useCluster(1, QUICK_RELEASES);
const ash = cluster.peer('ash');
const cli = new PeerCli(ash);
const shop = join(cluster.dir, 'shop');
const file = join(shop, 'app.json');

type Fields = Record<string, Record<string, unknown>>;
const read = (): Fields => JSON.parse(readFileSync(file, 'utf8'));
const described = async (app: string): Promise<Fields> =>
  JSON.parse(await cli.run(`apps:describe -a ${app}`));
const statusOf = async (app: string): Promise<number> => (await ash.request(app)).status;
const writes = async (app: string): Promise<number> =>
  (await ash.call<unknown[]>(`/apps/${app}/releases`)).length;

function folderWith(name: string, appJson: object): string {
  const dir = writeApp(join(cluster.dir, name), name);
  writeFileSync(join(dir, 'app.json'), JSON.stringify(appJson));
  return dir;
}

beforeAll(async () => {
  folderWith('shop', {
    name: 'Shop',
    env: { GREETING: { description: 'What it says' } },
    scripts: { postdeploy: 'echo seeded' },
    cron: [{ schedule: '@yearly', command: 'echo from the code' }],
  });
  await cli.run('providers:run kith-redis');
  await deploy(ash, 'shop', shop);
  const lines = [
    `config:set GREETING=hello API_TOKEN=${SECRET}`,
    'addons:create kith-redis --wait',
    'domains:add www.example.com',
    `routing:set basic-auth:ada=${PASSWORD} allow=home exempt=/health timeout=5m redirect:www.example.com=example.org`,
    'routing:hsts 5m',
    'volumes:create data',
    'volumes:mount data web:/app/data',
    'backups:schedule volume data --to ash --keep 9 --engine archive',
    'schedule:add @yearly true --time-zone Europe/Berlin',
    `schedule:add @monthly ${SECRET}`,
    'ports:open worker',
    'ps:set web stop_timeout=7',
    'checks:set web --path /health',
    'ps:autosleep 600',
    'features:enable http-session-affinity',
    `drains:add http://127.0.0.1:9/${SECRET}`,
    'ps:scale worker=1',
  ];
  for (const line of lines) await cli.run(`${line} -a shop`);
}, LONG.timeout);

test('describes an app without its secrets, and keeps the rest of the file', LONG, async () => {
  const { stderr } = await cli.try(`apps:describe -a shop -o ${file}`);
  expect(stderr).toContain('The job at "@monthly" seems to hold a secret');
  expect(readFileSync(file, 'utf8')).not.toMatch(new RegExp(`${SECRET}|${PASSWORD}|scrypt|hello|redis://`));
  expect(read()).toMatchObject({
    name: 'Shop',
    env: { GREETING: { description: 'What it says' }, API_TOKEN: { required: true } },
    addons: [{ as: 'REDIS' }],
    formation: { web: { quantity: 1 }, worker: { quantity: 1 } },
    scripts: { postdeploy: 'echo seeded' },
    kith: {
      domains: ['www.example.com'],
      routing: { 'basic-auth:ada': null, allow: 'home', timeout: '5m' },
      volumes: { data: { mount: 'web:/app/data' } },
      backups: [{ volume: 'data', to: 'ash', keep: 9 }],
      jobs: [{ command: 'true', time_zone: 'Europe/Berlin' }],
      containers: { web: { stop_timeout: 7 } },
      drains: ['127.0.0.1:9'],
    },
  });
  expect(await described('shop')).toMatchObject({ cron: [{ command: 'echo from the code' }] });
  expect(await ash.json(['apps:setup', shop, '-a', 'shop', '--dry-run'])).toMatchObject({
    changes: [],
    warnings: [],
    kept: [expect.stringContaining('@monthly')],
  });
});

test('rebuilds the app under another name, locked, and finishes once its domain is free', LONG, async () => {
  expect((await cli.try(`apps:setup ${shop} -a twin`)).stderr).toMatch(/Missing config vars.*API_TOKEN/);
  const vars = join(cluster.dir, 'vars.env');
  writeFileSync(vars, 'GREETING=hi\r\nAPI_TOKEN=another\r\n');
  const line = `apps:setup ${shop} -a twin --env-file ${vars} --allow backups`;
  expect(await cli.run(`${line} --dry-run`)).toContain('Set up volume data: web:/app/data');
  await expect(ash.call('/apps/twin')).rejects.toThrow('404');
  const first = await cli.try(line);
  expect(first.stdout + first.stderr).toContain('seeded');
  expect(first.stderr).toContain('Skipped "Set up domain www.example.com"');
  expect(first.stderr).toContain('ada cannot sign in until');
  expect(first.status).toBe(1);
  await formationMet(ash, 'twin', 2);
  expect(await statusOf('twin')).toBe(401);
  await answers(ash, 'twin', /^shop web\.1 hi$/, '/health');

  await cli.run('domains:remove www.example.com -a shop');
  await cli.run('ports:close worker -a shop');
  const second = await cli.try(`${line} --confirm twin`);
  expect(second.status, second.stderr).toBe(0);
  expect(second.stdout + second.stderr).not.toContain('seeded');
  const { drains: _drains, ...kith } = read()['kith'] ?? {};
  expect((await described('twin'))['kith']).toEqual(kith);
  expect(await cli.run(`${line} --confirm twin`)).toContain('Nothing to change');
});

test(
  'an existing app needs confirmation, and keeps its secrets and all that the file lacks',
  LONG,
  async () => {
    const kith = {
      routing: { 'basic-auth:ada': null, timeout: '1m' },
      backups: [{ volume: 'data', to: 'ash', keep: 2 }],
    };
    const dir = folderWith('other', {
      env: { API_TOKEN: { generator: 'secret' }, GREETING: 'changed' },
      kith,
    });
    const [releases, hashes] = [
      await writes('shop'),
      await ash.call<Fields>('/kith/apps/shop/routing/hashes'),
    ];
    const refused = await cli.try(`apps:setup ${dir} -a shop`);
    expect(refused.stdout).toContain('Change routing rule timeout: 1m (now 5m)');
    expect(refused.stderr).toContain('--confirm shop');
    expect(await ash.call('/kith/apps/shop/routing/hashes')).toEqual(hashes);
    const { stdout, stderr, status } = await cli.try(`apps:setup ${dir} -a shop --confirm shop --allow all`);
    expect(status, stderr).toBe(0);
    expect(stdout).toMatch(/keeps these.*add-on REDIS.*kith routing:unset allow -a shop.*volume data/s);
    expect(stderr).toMatch(/GREETING keeps the value.*Keeping fewer would delete backups/s);
    expect(await ash.call('/kith/apps/shop/routing/hashes')).toMatchObject({
      rules: { ...hashes['rules'], timeout: '1m' },
    });
    expect(await writes('shop')).toBe(releases);
    await answers(ash, 'shop', /^shop web\.1 hello$/, '/health');
  },
);

test('names the nearest key, and a push only mentions the key', LONG, async () => {
  const dir = folderWith('typo', { kith: { domians: ['typo.example.com'] } });
  expect((await cli.try(`apps:setup ${dir} -a typo`)).stderr).toContain('Did you mean "domains"?');
  await cli.run('apps:create typo --no-remote');
  expect(await cli.run(`builds:create --source ${dir} -a typo`)).toContain('kith apps:setup -a typo');
  expect(await ash.call('/apps/typo/domains')).toHaveLength(1);
});

test('deploys to an app that has no code yet, without its postdeploy script', LONG, async () => {
  const kith = { routing: { allow: '203.0.113.0/24' } };
  const dir = folderWith('empty', {
    scripts: { postdeploy: 'exit 1' },
    formation: { worker: { quantity: 1 } },
    kith,
  });
  await cli.run('apps:create empty --no-remote');
  await cli.run(`apps:setup ${dir} -a empty --confirm empty`);
  await formationMet(ash, 'empty', 2);
  expect(await statusOf('empty')).toBe(403);
});

test("saved config vars do not lead an existing app to the original's add-on", LONG, async () => {
  const dir = folderWith('rebuilt', { addons: [{ plan: 'kith-redis', as: 'REDIS' }], kith: {} });
  const vars = join(cluster.dir, 'shop.env');
  writeFileSync(vars, await cli.run('config --shell -a shop'));
  await cli.run('apps:create rebuilt --no-remote');
  await cli.run('maintenance:on -a rebuilt');
  const line = `apps:setup ${dir} -a rebuilt --env-file ${vars} --confirm rebuilt`;
  await cli.run(line);
  const config = await ash.call<Record<string, string>>('/apps/rebuilt/config-vars');
  expect(config).toMatchObject({ API_TOKEN: SECRET, REDIS_URL: expect.stringContaining('redis') });
  expect(readFileSync(vars, 'utf8')).not.toContain(config['REDIS_URL']);
  const second = await cli.try(line);
  expect(second.stdout).toContain('Nothing to change');
  expect(second.stderr).not.toContain('REDIS_URL');
  // The manual's order for a rebuild relies on this.
  await formationMet(ash, 'rebuilt', 1);
  expect(await statusOf('rebuilt')).toBe(503);
  await cli.run('maintenance:off -a rebuilt');
  await answers(ash, 'rebuilt', /^rebuilt web\.1/);
  await cli.run('apps:destroy rebuilt --confirm rebuilt');
});

test('a member gets no more than the single commands give', LONG, async () => {
  const { token = '' } = await ash.json<TokenResource>([
    'tokens:create',
    'max@example.com',
    '--role',
    'member',
  ]);
  const max = Object.assign(new PeerCli(ash), { env: { KITH_TOKEN: token } });
  const asMax = (...words: string[]) => max.try(words.join(' '));
  const rooted = folderWith('rooted', { kith: { containers: { web: { privileges: ['privileged=true'] } } } });
  expect((await cli.try(`apps:setup ${rooted} -a rooted`)).stderr).toContain('--allow privileges');
  expect((await asMax('apps:setup', rooted, '-a', 'rooted', '--allow', 'all')).stderr).toContain(
    'must be an admin',
  );
  const thief = folderWith('thief', { kith: { shares: [{ volume: 'shop/data', mount: 'web:/app/loot' }] } });
  expect((await asMax('apps:setup', thief, '-a', 'thief', '--allow', 'all')).stderr).toContain('permission');
  for (const app of ['rooted', 'thief']) await expect(ash.call(`/apps/${app}`)).rejects.toThrow('404');

  const open = folderWith('open', {
    kith: { published_ports: [{ type: 'web', port: 23456 }], autosleep: 'off' },
  });
  const made = await asMax('apps:setup', open, '-a', 'open', '--allow', 'ports');
  expect(made.stderr).toMatch(/Skipped "Set up published port 23456.*must be an admin/);
  expect((await described('open'))['kith']).toEqual({ autosleep: 'off' });
  expect((await asMax('apps:setup', open, '-a', 'shop', '--confirm', 'shop')).stderr).toContain('permission');
  expect(await ash.call('/kith/apps/shop/autosleep')).toMatchObject({ setting: 600 });
});

test('a review app takes volumes and rules, but nothing that opens or outlives it', LONG, async () => {
  await cli.run('pipelines:create store --stage staging -a shop');
  await cli.run('review-apps:enable -p store');
  const dir = folderWith('request', {
    kith: {
      domains: ['stolen.example.com'],
      routing: { exempt: '/open', allow: '0.0.0.0/0', 'basic-auth:eve': null, timeout: '2m' },
      volumes: { data: 'web:/app/data' },
      shares: [{ volume: 'shop/data', mount: 'worker:/app/loot' }],
      backups: [{ volume: 'data', to: 'ash' }],
      published_ports: [{ type: 'web', port: 23457 }],
      containers: { web: { root: true, privileges: ['pid=host'] } },
    },
  });
  const { app } = await ash.json<AppSetupResource>([
    'review-apps:create',
    dir,
    '-p',
    'store',
    '--branch',
    'new',
  ]);
  await formationMet(ash, app.name, 1);
  expect((await ash.request(app.name, '/open')).status).toBe(401);
  expect((await described(app.name))['kith']).toEqual({
    routing: { 'basic-auth:locked': null, allow: 'home,dynos', timeout: '2m' },
    volumes: { data: { mount: 'web:/app/data' } },
  });
});

test("the dashboard's install from a repository applies the file", LONG, async () => {
  await using host = await startGitHost();
  const kith = {
    routing: { 'basic-auth:ada': null },
    volumes: { data: 'web:/app/data' },
    backups: [{ volume: 'data', to: 'ash' }],
  };
  const appJson = JSON.stringify({
    env: { KEY: { generator: 'secret' } },
    addons: ['heroku-redis:premium-0'],
    kith,
  });
  await host.copy.commit({ Procfile: 'web: python3 -m http.server $PORT', 'app.json': appJson });
  await host.push('main');
  const post = (path: string, body: object) =>
    ash.call<InstallResource>(path, { method: 'POST', body: JSON.stringify(body) });
  const { id } = await post('/kith/installs', { name: 'cloned', source: { type: 'git', url: host.url } });
  const look = () => ash.call<InstallResource>(`/kith/installs/${id}`);
  await expect.poll(look, SOON).not.toMatchObject({ status: 'running' });
  expect(await look()).toMatchObject({
    question: { wishes: [{ text: expect.stringContaining('backups') }] },
  });
  await post(`/kith/installs/${id}/answer`, { yes: true });
  await expect
    .poll(look, { timeout: 240_000 })
    .toMatchObject({ status: expect.stringMatching(/succeeded|failed/) });
  expect(await look()).toMatchObject({ status: 'succeeded' });
  expect(await statusOf('cloned')).toBe(401);
  expect(await described('cloned')).toMatchObject({
    env: { KEY: { required: true } },
    addons: [{ as: 'REDIS' }],
    kith: { ...kith, volumes: { data: { mount: 'web:/app/data' } } },
  });
});

test('backups to a directory need the passphrase from the environment', LONG, async () => {
  mkdirSync(join(cluster.dir, 'backups'));
  const backups = [{ volume: 'data', to: `ash:${join(cluster.dir, 'backups')}`, engine: 'archive' }];
  const words = [
    'apps:setup',
    folderWith('sealed', { kith: { backups } }),
    '-a',
    'twin',
    '-c',
    'twin',
    '--allow',
    'all',
  ];
  expect((await ash.tryKith(words)).stderr).toContain('KITH_BACKUP_PASSPHRASE');
  await ash.kith(words, { env: PASSPHRASE });
  expect(await ash.kith(words)).toContain('Nothing to change');
});

test("hints about a Redis server's backups and earlier copies run as printed", LONG, async () => {
  const hints = async (line: string): Promise<string[]> =>
    [...(await cli.try(line)).stderr.matchAll(/`kith (.*?)`/g)].map(([, words = '']) => words);
  const redis = (command: string): Promise<string> =>
    ash.kith(['redis:cli', '-a', 'shop', ...command.split(' ')]);
  const schedule = 'backups:schedule volume data -a kith-redis --to ash';
  expect(await hints('backups:schedule database REDIS -a shop --to ash')).toEqual([schedule]);
  await cli.run(schedule);

  const archive = join(cluster.dir, 'redis.tar.zst');
  await cli.run(`volumes:backup data -a kith-redis -o ${archive}`);
  await redis('REDIS SET later yes');
  await cli.run(`volumes:restore data ${archive} -a kith-redis --confirm data`);
  const { other_copies: copies } = await cli.json<{ other_copies: { id: string }[] }>(
    'backups -a kith-redis',
  );
  const restore = `backups:restore ${copies[0]?.id}`;
  for (const line of [restore, `${restore} -a kith-redis`])
    expect(await hints(line)).toEqual([`${restore} --app APP`]);
  await cli.run(`${restore} --app shop --as EARLIER`);
  expect(await redis('EARLIER GET later')).toContain('yes');
});
