import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { sizeHere } from '../../cli/lib/deploys/import/formation.ts';
import { mapConfig } from '../../cli/lib/deploys/import/map-config.ts';
import { downloadSigned } from '../../cli/lib/deploys/import/platform/downloads.ts';
import { runningDeploy } from '../../cli/lib/deploys/import/platform/heroku-code.ts';
import { herokuAccess, netrcPassword } from '../../cli/lib/deploys/import/platform/heroku-login.ts';
import { herokuSource } from '../../cli/lib/deploys/import/platform/heroku-source.ts';
import { portableScript } from '../../cli/lib/deploys/import/postgres-script.ts';
import type { Source } from '../../cli/lib/deploys/import/source.ts';
import { countDifferences, countKeys } from '../../src/data/databases/data-counts.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { FakeHeroku } from '../deploys/import/fake-heroku.ts';
import { fakeWorld } from './run-kith.ts';

function sourceOf(heroku: FakeHeroku, env: Record<string, string> = {}): Promise<Source> {
  return herokuSource({ ...fakeWorld({ env: { ...heroku.env, ...env } }), pollMs: 0 });
}

test.each([
  ['machine api.heroku.com\n  login a\n  password key\n', 'key'],
  ['\uFEFFmachine api.heroku.com\r\n\tpassword key\r\n', 'key'],
  ['machine git.heroku.com password no machine api.heroku.com login password password "k\\"e y"', 'k"e y'],
  ['# machine api.heroku.com password old\nmachine api.heroku.com # mine\npassword #key', '#key'],
  ['macdef init\nmachine api.heroku.com password no\n\nmachine api.heroku.com password key', 'key'],
  ['machine api.heroku.com login a\ndefault password other', null],
])('reads the netrc %j', (netrc, token) => {
  expect(netrcPassword(netrc, 'api.heroku.com')).toBe(token);
});

test('uses a saved token only for its own host', async () => {
  await using home = await tempDir('kith-netrc-');
  writeFileSync(join(home.path, '_netrc'), '\uFEFFmachine api.heroku.com password key', 'utf16le');
  const HOME = home.path;
  expect((await herokuAccess({ HOME })).endpoint.token).toBe('key');
  await expect(herokuAccess({ HOME, HEROKU_HOST: 'http://localhost:1' })).rejects.toThrow('No Heroku token');
  await expect(herokuAccess({ HOME, HEROKU_HOST: 'https://other.invalid' })).rejects.toThrow('is not Heroku');
});

test('reads all pages despite rate limits, server errors and lost connections', async () => {
  using heroku = await new FakeHeroku().start();
  const names = ['a', 'b', 'c', 'd', 'e'].map((name) => heroku.add(name).name);
  const faults = [503, 0, undefined, 429, 429, 429, 429, 429];
  heroku.fault = () => faults.shift();
  expect(await (await sourceOf(heroku)).listApps(null)).toEqual(names);
});

test.each([
  [429, 'rate limit'],
  [503, 'status 503'],
  [302, 'status 302'],
  [200, 'unexpected response'],
  [0, 'Cannot reach Heroku'],
])('reports a lasting fault %i, and follows no redirect', async (status, message) => {
  using heroku = await new FakeHeroku().start();
  heroku.fault = () => status;
  await expect((await sourceOf(heroku)).listApps(null)).rejects.toThrow(message);
  expect(heroku.storageLogins).toEqual([]);
});

test('explains a rejected token, and lists what a role may not read', async () => {
  using heroku = await new FakeHeroku().start();
  heroku.add('shop');
  const stale = await sourceOf(heroku, { HEROKU_API_KEY: 'stale' });
  await expect(stale.readApp('shop')).rejects.toHaveProperty('hint', expect.stringContaining('heroku login'));
  heroku.fault = (request) => (request.endsWith('log-drains') ? 403 : undefined);
  expect((await (await sourceOf(heroku)).readApp('shop')).unmatched.join()).toContain('log-drains');
});

test('finds the source of a promoted slug in its pipeline', async () => {
  using heroku = await new FakeHeroku().start();
  const [shop, staging] = [heroku.add('shop'), heroku.add('staging')];
  const build = { id: 'b', slug: { id: 's' }, source_blob: heroku.signed(Buffer.from('source'))() };
  const couplings = [shop, staging].map(({ id }) => ({
    app: { id },
    pipeline: { id: 'p' },
    stage: 'staging',
  }));
  shop.release('Promote staging v2', build.slug);
  Object.assign(shop.resources, {
    'slugs/s': { id: 's', blob: { url: '' }, process_types: {} },
    'pipeline-couplings': couplings[0],
  });
  Object.assign(staging.resources, { builds: [build], 'builds/b': build });
  Object.assign(heroku.resources, {
    '/pipelines/p': { name: 'store' },
    '/pipelines/p/pipeline-couplings': couplings,
  });
  const [code] = (await (await sourceOf(heroku)).readApp('shop')).code;
  expect(code?.kind === 'source' && (await text(await code.open()))).toBe('source');
});

test('rejects a download with the wrong checksum', async () => {
  using heroku = await new FakeHeroku().start();
  const signed = { ...heroku.signed(Buffer.from('slug'))(), checksum: 'SHA256:00' };
  await expect(text(downloadSigned(() => Promise.resolve(signed), { pollMs: 0, env: {} }))).rejects.toThrow(
    'checksum',
  );
});

test('follows a rollback to the deploy that runs', () => {
  const releases = ['Set A', 'Rollback to v2', 'Deploy b', 'Set B', 'Deploy a'].map((description, at) => ({
    id: '',
    version: 5 - at,
    created_at: '',
    description,
    status: 'succeeded',
    current: at === 0,
  }));
  expect(runningDeploy(releases)?.description).toBe('Deploy a');
});

test('no config var keeps the password of an old database', async () => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  shop.addon('heroku-postgresql:mini', 'DATABASE', 'postgres://u:long-old-password@db.invalid/d');
  Object.assign(shop.config, {
    URI: 'postgresql+psycopg://u:long-old-password@db.invalid/d?sslmode=require',
    JDBC: 'jdbc:postgresql://db.invalid/d?password=long-old-password',
    OTHER: 'postgres://u:p@elsewhere.invalid/d',
    HEROKU_APP_ID: '1',
    PGSSLMODE: 'require',
    'a.b': '1',
  });
  const { vars, warnings } = mapConfig(await (await sourceOf(heroku)).readApp('shop'));
  expect(Object.fromEntries(vars)).toEqual({
    URI: { sameAs: 'DATABASE_URL', scheme: 'postgresql+psycopg:' },
    OTHER: shop.config['OTHER'],
  });
  expect(warnings.map((warning) => warning.split(' ')[0])).toEqual(['URI', 'JDBC', 'PGSSLMODE', 'a.b']);
});

test.each([
  ['rediss', 'true'],
  ['redis', undefined],
])("keeps the scheme %s of Heroku's Redis", async (scheme, wanted) => {
  using heroku = await new FakeHeroku().start();
  heroku.add('shop').addon('heroku-redis:mini', 'REDIS', `${scheme}://:secret@cache.invalid:1`);
  const { vars } = mapConfig(await (await sourceOf(heroku)).readApp('shop'));
  expect(vars.get('KITH_REDIS_TLS')).toBe(wanted);
});

test.each([1, 1_000])('removes newer settings from a script, but not from %i rows', async (count) => {
  const rows = `SET client_encoding = 'UTF8';\n${'SET transaction_timeout = 0;\né\n'.repeat(count)}`;
  const script = `--\n\\restrict k\nSET transaction_timeout = 0;\n${rows}\\unrestrict k\n\n`;
  const chunks = script.split(/(?<= )/).map((part) => Buffer.from(part));
  expect(await text(portableScript(Readable.from(chunks)))).toBe(`--\n${rows}`);
});

test('maps sizes to those that fit a host', () => {
  const sizes = ['Eco', 'Private-S', 'dyno-2c-1gb', 'Performance-L', 'dyno-99c-999gb', 'new'];
  expect(sizes.map((size) => sizeHere(size, 4_096))).toEqual([
    'Eco',
    'Standard-2X',
    'Standard-2X',
    'Performance-M',
    'Performance-M',
    'Basic',
  ]);
});

test('keys may expire during a copy, but permanent keys and tables may not vanish', () => {
  const source = countKeys('db0:keys=5,expires=2', 0);
  expect(countDifferences(source, countKeys('db3:keys=4,expires=1', 3))).toEqual([]);
  expect(countDifferences(source, countKeys('', 3))).toHaveLength(1);
  expect(countDifferences({ 'public.a': 0 }, {})).toEqual(['public.a: 0 at the source, missing here']);
});
