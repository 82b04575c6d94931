import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { downloadSigned } from '../../../cli/lib/deploys/import/platform/downloads.ts';
import { herokuSource } from '../../../cli/lib/deploys/import/platform/heroku-source.ts';
import type { SourceApp } from '../../../cli/lib/deploys/import/source.ts';
import { fakeWorld } from '../../cli/run-kith.ts';
import { FakeHeroku, type HerokuApp } from './fake-heroku.ts';

const COMMIT = 'c'.repeat(40);
const SLUG = { id: 's', blob: { url: '' }, process_types: {} };

async function read(heroku: FakeHeroku, env: Record<string, string> = {}): Promise<SourceApp> {
  return (await herokuSource({ ...fakeWorld({ env: { ...heroku.env, ...env } }), pollMs: 0 })).readApp(
    'shop',
  );
}

/** Puts `shop` in a pipeline with the app that made `build`. */
function promotedFrom(heroku: FakeHeroku, build: object): HerokuApp {
  const [shop, staging] = [heroku.add('shop'), heroku.add('staging')];
  const couplings = [shop, staging].map(({ id }) => ({
    app: { id },
    pipeline: { id: 'p' },
    stage: 'staging',
  }));
  shop.resources['pipeline-couplings'] = couplings[0];
  Object.assign(staging.resources, { builds: [build], 'builds/b': build });
  heroku.resources['/pipelines/p'] = { name: 'store' };
  heroku.resources['/pipelines/p/pipeline-couplings'] = couplings;
  return shop;
}

test('rebuilds a promoted slug with the buildpacks of its build', async () => {
  using heroku = await new FakeHeroku().start();
  const urls = ['https://git.invalid/apt', 'https://github.com/heroku/heroku-buildpack-ruby.git'];
  const buildpacks = urls.map((url) => ({ url, name: null }));
  const shop = promotedFrom(heroku, { id: 'b', slug: SLUG, buildpacks, source_blob: {} });
  shop.release('Promote staging v2', SLUG);
  shop.resources['slugs/s'] = SLUG;
  expect((await read(heroku)).buildpacks).toEqual([urls[0], 'heroku/ruby']);
});

test('finds the source and the languages of a promoted Fir image', async () => {
  using heroku = await new FakeHeroku().start();
  const source_blob = { ...heroku.signed(Buffer.from('source'))(), version: COMMIT };
  const shop = promotedFrom(heroku, { id: 'b', slug: null, release: { id: 'r' }, source_blob });
  shop.info['generation'] = 'fir';
  shop.release('Promote staging v2', null, { artifacts: [{ type: 'oci-image', id: 'i' }] });
  const ids = ['heroku/nodejs-engine', 'heroku/nodejs-yarn', 'heroku/jvm', 'heroku/maven', 'heroku/procfile'];
  shop.resources['oci-images/i'] = [{ commit: COMMIT, buildpacks: ids.map((id) => ({ id })) }];
  const { code, buildpacks } = await read(heroku);
  expect(buildpacks).toEqual(['heroku/nodejs', 'heroku/java']);
  const archive = code.at(-1);
  expect(archive?.kind === 'source' && (await text(await archive.open()))).toBe('source');
});

test.each([
  ['https://git.invalid/shop/tarball/main', ['slug']],
  [`https://git.invalid/shop/tarball/${COMMIT}`, ['source', 'slug']],
  ['https://files.invalid/source?Signature=1', ['source', 'slug']],
])('builds the archive %s only if it cannot have changed', async (url, kinds) => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  shop.release('Deploy', SLUG);
  shop.resources['slugs/s'] = SLUG;
  shop.resources['builds'] = [{ id: 'b', slug: SLUG, source_blob: { url, checksum: null, version: null } }];
  expect((await read(heroku)).code.map(({ kind }) => kind)).toEqual(kinds);
});

test('downloads an archive whose URL has a login', async () => {
  using heroku = await new FakeHeroku().start();
  const url = heroku.signed(Buffer.from('source'))().url.replace('//', '//ada:a%40b@');
  expect(await text(downloadSigned(() => Promise.resolve({ url }), { pollMs: 0, env: {} }))).toBe('source');
  expect(heroku.storageLogins).toEqual([`Basic ${btoa('ada:a@b')}`]);
});

test('lists what stays behind, and keeps the config of an add-on whose app is closed to the user', async () => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  shop.attach(heroku.add('billing').addon('acme:big', 'MAIL', ''), 'MAIL', 'smtp://mail.invalid');
  Object.assign(shop.info, { team: { name: 'acme' }, web_url: 'https://shop.invalid/' });
  shop.formation = [{ type: 'web', quantity: 1 }];
  shop.resources['webhooks'] = [{ url: 'https://hooks.invalid/secret' }];
  shop.resources['log-drains'] = [{ url: 'syslog://logs.invalid:1', addon: { name: 'trail-1' } }];
  heroku.fault = (request) => (request.startsWith('GET /addons/') ? 'forbidden' : undefined);
  const { unmatched, config, drains } = await read(heroku);
  expect({ config, drains }).toEqual({ config: { MAIL_URL: 'smtp://mail.invalid' }, drains: [] });
  expect(unmatched.join()).toMatch(/trail-1 gets no logs.*"billing".*shop\.invalid.*acme.*hooks\.invalid is/);
});

test('warns about the pasted URL of a database of another app', async () => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  const url = (password: string): string => `postgres://u:${password}@db.amazonaws.com.invalid/d`;
  shop.addon('heroku-postgresql:mini', 'DATABASE', url('own'));
  Object.assign(shop.config, { COPY: url('own'), BILLING: url('other') });
  expect((await read(heroku)).unmatched.join()).toMatch(/^BILLING points to a database/);
});

test('reads a database through its leader, and through any attachment that still has a URL', async () => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  const database = shop.addon('heroku-postgresql:advanced', 'GONE', '');
  shop.attach(database, 'DATABASE', 'postgres://u:p@127.0.0.1:1/d', 'role:u|proxy:false|pool:leader');
  shop.attach(database, 'READS', 'postgres://u:p@127.0.0.1:2/d', 'role:u|proxy:false|pool:reports');
  await expect((await read(heroku)).addons[0]?.data?.count()).rejects.toThrow('"127.0.0.1:1"');
});

test.each([
  ['two_factor', 'log-drains', 'second factor'],
  ['forbidden', 'config-vars', 'scope "global"'],
])('explains the refusal %s', async (id, path, hint) => {
  using heroku = await new FakeHeroku().start();
  heroku.add('shop');
  heroku.fault = (request) => (request.endsWith(path) ? id : undefined);
  await expect(read(heroku)).rejects.toHaveProperty('hint', expect.stringContaining(hint));
});

test('does not take a cluster for Heroku after `kith heroku --env`', async () => {
  using heroku = await new FakeHeroku().start();
  await expect(read(heroku, { HEROKU_API_KEY: 'kith-token' })).rejects.toThrow('token of a Kith cluster');
});

test('notices a dyno that starts after the freeze', async () => {
  using heroku = await new FakeHeroku().start();
  const shop = heroku.add('shop');
  const source = await herokuSource({ ...fakeWorld({ env: heroku.env }), pollMs: 0 });
  const app = await source.readApp('shop');
  await source.freeze(app);
  expect(await source.isFrozen?.(app)).toBe(true);
  shop.oneOffs = ['scheduler'];
  expect(await source.isFrozen?.(app)).toBe(false);
});
