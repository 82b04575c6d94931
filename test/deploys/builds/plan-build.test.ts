import { expect, test } from 'vitest';
import { planBuild } from '../../../agent/deploys/builds/plan-build.ts';
import { withBundled } from '../../../src/deploys/builds/buildpack-addresses.ts';
import type { AppId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Build, SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { SLUG } from '../../api/slug.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { uuid } from '../../ledger/pipeline-history.ts';
import { writeFiles, type Files } from './build-peer.ts';
import { FakeHost } from './fake-host.ts';
import { validAppJson } from './valid-app-json.ts';
import { NO_LAYOUT } from '../../../src/ledger/apps/layout.ts';

type Scene = {
  environment?: string;
  app?: Partial<App>;
  slug?: Partial<SlugRef>;
  variantOf?: SlugRef;
};

async function plan(files: Files, { app, slug, variantOf, environment }: Scene = {}) {
  await using dir = await tempDir();
  await writeFiles(dir.path, files);
  const localPeer = new FakeHost();
  const { id, owner: user } = localPeer.createApp('shop', app);
  if (slug)
    await localPeer.command({ type: 'release.deploy', app: id, slug: { ...SLUG, ...slug }, description: '' });
  const lines: string[] = [];
  const planned = await planBuild(
    { localPeer, engine: null, internalHost: '127.0.0.1' },
    {
      request: { user, ...(environment && { environment }) },
      app: localPeer.app(id),
      print: (line) => lines.push(line),
      ...(variantOf && { variantOf }),
    },
    { root: dir.path, appDir: dir.path, layout: app?.layout ?? null, hasProcfile: 'Procfile' in files },
  );
  return { ...planned, output: lines.join('\n') };
}

const json = (fields: object): Files => ({ 'app.json': JSON.stringify(fields) });
const IMAGE = { Dockerfile: 'FROM scratch', 'heroku.yml': 'build:\n  docker:\n    web: Dockerfile' };
const PROCFILE = { Procfile: 'web: x' };
const DEMO = json({
  env: { DEBUG: '1' },
  buildpacks: ['heroku/go'],
  formation: { web: { quantity: 0 }, clock: { singleton: true } },
  scripts: { postdeploy: 'reset' },
  cron: [{ command: 'report', schedule: '@daily' }],
});

test.each<[string, Files, Scene]>([
  ['a Procfile', PROCFILE, {}],
  ['a Procfile and an invalid heroku.yml', { ...PROCFILE, 'heroku.yml': 'text' }, {}],
  ['a stack in app.json', json({ stack: 'heroku-22' }), {}],
  ['buildpacks in app.json', DEMO, {}],
  [
    'a stack chosen after an image',
    {},
    { app: { stack: 'debian-13', hasNamedStack: true }, slug: { format: 'image', skipsAppJson: true } },
  ],
  ['a chosen stack', {}, { app: { stack: 'heroku-24' } }],
])('an app with %s leaves its Dockerfile unused, and learns the other way', async (_, files, scene) => {
  const { image, output } = await plan({ ...IMAGE, ...files }, scene);
  expect(image).toBe(null);
  expect(output).toContain('`kith stack:set container -a shop`');
});

test.each<[string, Files, Scene]>([
  ['with a preset stack', {}, { app: { stack: 'debian-13' } }],
  ['on the stack container', PROCFILE, { app: { stack: 'container' } }],
  ['whose app.json names that stack', { ...PROCFILE, ...json({ stack: 'container' }) }, {}],
  ['that runs an image', PROCFILE, { slug: { format: 'image' } }],
  ['that ran an image without the mark', {}, { app: { hasNamedStack: true }, slug: { format: 'image' } }],
  ['that is being imported', PROCFILE, { app: { imported: {} as App['imported'] } }],
])('builds the Dockerfile of an app %s', async (_, files, scene) => {
  expect((await plan({ ...IMAGE, ...files }, scene)).image).toMatchObject({ dockerfile: 'Dockerfile' });
});

test.each<[string, Scene, true | undefined]>([
  ['a new app', {}, true],
  ['an app that has built strictly', { slug: { isStrict: true } }, true],
  ['an app that was deployed without the mark', { slug: {} }, undefined],
  ['an imported app', { app: { imported: {} as App['imported'] } }, undefined],
  ['a variant of an earlier slug', { variantOf: SLUG }, undefined],
])('decides whether the build is strict for %s', async (_, scene, isStrict) => {
  expect((await plan(PROCFILE, scene)).slugFields.isStrict).toBe(isStrict);
});

test("a push applies only Kith's fields of app.json, and lists the others", async () => {
  const { app, appJson, slugFields, output, ...rest } = await plan(DEMO);
  expect(rest).toMatchObject({ buildpacks: [], skipsPostdeploy: true });
  expect(app.config.size).toBe(0);
  expect(appJson?.jobs).toHaveLength(1);
  expect(slugFields).toMatchObject({ skipsAppJson: true, setup: { postdeploy: 'reset' } });
  expect(output).toMatch(/env \(DEBUG\).*buildpacks:add.*ps:scale web=0 -a shop.*kith run -a shop reset$/s);
  expect(await plan(DEMO, { slug: slugFields })).toMatchObject({ buildpacks: [], output: '' });
});

test.each<Scene>([
  { app: { imported: {} as App['imported'] } },
  { app: { setup: { settled: null } as App['setup'] } },
])('applies env and postdeploy with %j', async (scene) => {
  const { app, skipsPostdeploy } = await plan(DEMO, scene);
  expect([app.config.has('DEBUG'), skipsPostdeploy]).toEqual([true, false]);
});

test('an app without the mark keeps the buildpacks of app.json, also in a variant', async () => {
  for (const scene of [{ slug: {} }, { variantOf: SLUG }])
    expect((await plan(DEMO, scene)).buildpacks).toEqual(['heroku/go']);
});

test.each<[Partial<SlugRef>, object]>([
  [{}, { web: 0, worker: 2, clock: 1 }],
  [{ skipsAppJson: true }, { web: 1, clock: 1 }],
  [
    { skipsAppJson: true, format: 'image' },
    { web: 0, clock: 1 },
  ],
])('the first deploy of a slug with %j scales to %j', (marks, expected) => {
  const { setup } = validAppJson(
    '{"formation":{"web":{"quantity":0},"worker":{"quantity":2},"clock":{"singleton":true}}}',
  );
  const slug = { ...SLUG, ...marks, setup, processTypes: { web: 'x', worker: 'x', clock: 'x' } };
  const [peer, app, by] = [new LedgerPeer(), uuid<AppId>('app'), { user: 'ann@example.com', request: null }];
  peer.write({ type: 'app.create', app, name: 'shop', fallbackName: 'fog' }, by);
  peer.write({ type: 'release.deploy', app, slug, description: '' }, by);
  const entries = [...(peer.view().apps.get(app)?.formation.values() ?? [])];
  expect(Object.fromEntries(entries.map(({ type, quantity }) => [type, quantity]))).toEqual(expected);
});

test('skips the unusable buildpacks of app.json', async () => {
  const files = json({ buildpacks: ['heroku/cobol', '/opt/pack', 7, 'go'] });
  expect((await plan(files, { slug: {} })).buildpacks).toEqual(['go']);
});

test('an unreadable app.json keeps the jobs and singletons of the current release', async () => {
  const { jobs, setup } = validAppJson(DEMO['app.json'] ?? '');
  const planned = await plan({ 'app.json': '{' }, { slug: { jobs, setup } });
  expect(planned).toMatchObject({ appJson: { jobs }, slugFields: { setup } });
  expect(planned.output).toContain('not valid JSON');
});

const GITHUB = 'https://github.com/heroku/heroku-buildpack';

test.each([
  [`${GITHUB}-nodejs`, 'heroku/nodejs'],
  [`${GITHUB}-python.git#v200`, 'heroku/python'],
  [`${GITHUB}-jvm-common/`, 'kith/jvm'],
  ['git://github.com/Heroku/heroku-buildpack-go.git', 'heroku/go'],
  ['https://codon-buildpacks.s3.amazonaws.com/buildpacks/heroku/ruby.tgz', 'heroku/ruby'],
  [`${GITHUB}-python/archive/main.tar.gz`, null],
  [`${GITHUB}-google-chrome`, null],
  ['https://github.com/ann/heroku-buildpack-nodejs', null],
])('%s means %s, unless its download has built the app', (address, name) => {
  const after = (status: Build['status']) =>
    withBundled([address], {
      builds: new Map([['1', { status, buildpacks: [address] } as unknown as Build]]),
    });
  expect([after('failed'), after('succeeded')]).toEqual([[name ?? address], [address]]);
});

const yaml = (text: string): Files => ({ ...IMAGE, 'heroku.yml': text });
const SETUP = yaml(`${IMAGE['heroku.yml']}\nsetup:\n  config:\n    A: b`);
const PREDESTROY = json({ scripts: { 'pr-predestroy': 'clean' } });

test.each<[readonly string[], Files, Scene]>([
  [[], IMAGE, { app: { stack: 'container', hasNamedStack: true } }],
  [['The stack container'], PROCFILE, { app: { stack: 'container' } }],
  [
    ["The app's stack"],
    IMAGE,
    { app: { stack: 'debian-13', hasNamedStack: true }, slug: { format: 'image' } },
  ],
  [
    ["The app's buildpacks"],
    IMAGE,
    { app: { buildpacks: ['heroku/go'], layout: { ...NO_LAYOUT, dockerfile: 'Dockerfile' } } },
  ],
  [
    ['The setting procfile'],
    yaml(`${IMAGE['heroku.yml']}\nrun:\n  web: x`),
    { app: { layout: { ...NO_LAYOUT, procfile: 'Procfile.api' } } },
  ],
  [['"setup" in heroku.yml'], SETUP, {}],
  [[], SETUP, { slug: { format: 'image' } }],
  [
    ['"build.packages" in heroku.yml', '"release" in heroku.yml', '"run" in heroku.yml'],
    yaml('build:\n  packages:\n    - jq\nrelease:\n  command: migrate\nrun:\n  web: x'),
    {},
  ],
  [['"scripts.dokku" in app.json'], json({ scripts: { dokku: { predeploy: 'migrate' } } }), {}],
  [['"scripts.pr-predestroy" in app.json'], PREDESTROY, { environment: 'review' }],
  [[], PREDESTROY, {}],
])('a build says that %j have no effect', async (names, files, scene) => {
  const { output } = await plan(files, scene);
  expect([...output.matchAll(/^ ! +(.*) ha(?:s|ve) no effect/gm)].map(([, name]) => name)).toEqual(names);
});
