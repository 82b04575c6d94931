import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { bundledOrder } from '../../../src/deploys/builds/bundled-order.ts';
import type { Build } from '../../../src/ledger/releases/release-types.ts';
import { openBuildPeer, type Files } from '../builds/build-peer.ts';
import { IMPORTED } from '../builds/fake-host.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { withAssetTool } from './asset-tool.ts';
import { serveGems } from './gems.ts';
import { inDyno } from './in-dyno.ts';

const PACK_MS = 300_000;

async function ask(ruby: string): Promise<string> {
  return (await promisify(execFile)('ruby', ['-e', ruby])).stdout;
}

/** Repackages Debian's rake as a gem. */
async function rake(): Promise<Files> {
  const lib = await ask('require "rake"; print File.dirname($".grep(%r{/rake.rb$}).first)');
  const names = await readdir(join(lib, 'rake'), { recursive: true });
  const paths = ['rake.rb', ...names.filter((name) => name.endsWith('.rb')).map((name) => `rake/${name}`)];
  const files = await Promise.all(
    paths.map(async (path) => [`lib/${path}`, await readFile(join(lib, path), 'utf8')] as const),
  );
  return {
    ...Object.fromEntries(files),
    'exe/rake': '#!/usr/bin/env ruby\nrequire "rake"\nRake.application.run\n',
  };
}

/** An app whose lockfile comes from a different Ruby, Bundler and platform. */
function appOf(url: string, ruby: string, gems: readonly string[]): Files {
  return {
    Gemfile: `\uFEFFsource "${url}"\r\nruby "${ruby}"\r\n${gems.map((gem) => `gem "${gem}"\r\n`).join('')}`,
    'Gemfile.lock': `GEM
  remote: ${url}/
  specs:
${gems.map((gem) => `    ${gem} (1.0)\n`).join('')}
PLATFORMS
  arm64-darwin-23

DEPENDENCIES
${gems.map((gem) => `  ${gem}\n`).join('')}
RUBY VERSION
   ruby ${ruby}p0

BUNDLED WITH
   2.5.6
`.replaceAll('\n', '\r\n'),
  };
}

test(
  "installs a Ruby app's gems, compiles its assets and sets a default web process",
  { timeout: PACK_MS, tags: ['ruby'] },
  async () => {
    await using gems = await serveGems({
      rake: await rake(),
      puma: {
        'lib/puma.rb': 'WORD = "from the gem"\n',
        'exe/puma':
          '#!/usr/bin/env ruby\nrequire "puma"\nputs WORD, ENV["RACK_ENV"], Encoding.default_external\n',
      },
    });
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('gem');
    // Heroku sets this locale for Ruby apps, but not every host has it.
    const config = { LANG: 'en_US.UTF-8' };
    peer.localPeer.setConfig(app.id, config);
    const [major, minor] = (await ask('print RUBY_VERSION')).split('.');
    const { outcome, output } = await peer.build(app, {
      ...appOf(gems.url, `${major}.${minor}.99`, ['puma', 'rake']),
      'config.ru': 'run ->(env) { [200, {}, []] }\n',
      Rakefile:
        'task("assets:precompile") { File.write("made", ENV.fetch("RAILS_ENV") + " in #{Encoding.default_external}") }\n',
      '.bundle/config': '---\nBUNDLE_WITHOUT: "default"\n',
    });
    expect(outcome.status, output).toBe('succeeded');
    const { slug } = peer.localPeer.current(app.id);
    expect(slug).toMatchObject({ buildpack: 'Ruby', processTypes: { web: 'bundle exec puma -p $PORT' } });
    const dir = await peer.slug(app);
    expect(await readFile(join(dir, 'made'), 'utf8')).toBe('production in UTF-8');
    for (const command of [slug!.processTypes['web']!, 'puma']) {
      const [file, args, { cwd, env }] = inDyno(dir, command, { PORT: '1', ...config });
      expect((await promisify(execFile)(file, args, { cwd, env, timeout: 60_000 })).stdout).toBe(
        'from the gem\nproduction\nUTF-8\n',
      );
    }
  },
);

const BUNDLING = 'task("assets:precompile" => "javascript:build")';

test.each<[string, boolean, readonly string[], string, string?]>([
  ['a new app', true, [], 'x'],
  [
    'a new app whose Rakefile leaves the script to Node.js',
    true,
    [],
    'x',
    'task("assets:precompile") { File.read("bundled") }',
  ],
  ['a new app that lists Node.js last', true, ['heroku/ruby', 'heroku/nodejs'], 'x'],
  ['a new app that lists only Ruby', true, ['heroku/ruby'], 'x'],
  ['an imported app, which also builds before it has its gems', false, ['nodejs', 'ruby'], 'xx'],
])(
  "keeps the build tools for Rails's assets, and then prunes them, in %s",
  { timeout: PACK_MS, tags: ['ruby'] },
  async (_, isStrict, buildpacks, runs, precompile = BUNDLING) => {
    const empty = { 'lib/empty.rb': '' };
    await using gems = await serveGems({ rake: await rake(), railties: empty, 'jsbundling-rails': empty });
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('shop', { buildpacks, ...(!isStrict && IMPORTED) });
    const { outcome, output } = await peer.build(app, {
      ...appOf(gems.url, await ask('print RUBY_VERSION'), ['jsbundling-rails', 'railties', 'rake']),
      ...withAssetTool('bundle-up config.ru bundled'),
      'config.ru': '# the app',
      Procfile: 'web: rake serve\n',
      Rakefile: `task("javascript:build") { sh "npm install --no-audit && npm run build" }
${precompile}
task("assets:clean") { File.write("cleaned", "") }`,
    });
    expect(outcome.status, output).toBe('succeeded');
    const dir = await peer.slug(app);
    expect(await readFile(join(dir, 'runs'), 'utf8')).toBe(runs);
    const has = ['node_modules/bundle-up', 'tmp/pids', 'cleaned'].map((path) => existsSync(join(dir, path)));
    expect(has).toEqual([false, true, isStrict]);
    const isNodeLast = buildpacks.at(-1) === 'heroku/nodejs';
    expect(peer.localPeer.current(app.id).slug?.buildpack).toBe(isNodeLast ? 'Node.js' : 'Ruby');
    const workers = await readFile(join(dir, '.profile.d/WEB_CONCURRENCY.sh'), 'utf8');
    expect(workers.includes('SENSIBLE_DEFAULTS')).toBe(!isNodeLast);
  },
);

test(
  'gives Yarn to a Rails app that lists only Ruby, unless it has been built without',
  { timeout: PACK_MS, tags: ['ruby'] },
  async () => {
    await using gems = await serveGems({ rake: await rake(), railties: { 'lib/empty.rb': '' } });
    await using peer = await openBuildPeer();
    const rails = appOf(gems.url, await ask('print RUBY_VERSION'), ['railties', 'rake']);
    const files = { ...rails, 'package.json': '{}', 'yarn.lock': '# yarn lockfile v1\n' };
    const app = peer.localPeer.createApp('shop', { buildpacks: ['heroku/ruby'] });
    const Rakefile = 'task("assets:precompile") { sh "yarn install" }';
    const { outcome, output } = await peer.build(app, { ...files, Rakefile });
    expect(outcome.status, output).toBe('succeeded');
    const buildpacks = ['heroku/ruby'];
    const last = { id: 'b', status: 'succeeded', buildpacks, output: null, createdAt: 0, updatedAt: 0 };
    const builds = new Map([['b', { ...last, build: 'b' } as unknown as Build]]);
    const older = peer.localPeer.createApp('blog', { buildpacks, builds });
    expect((await peer.build(older, files)).output).not.toContain('Node.js');
  },
);

test("says how to keep a Rails app's SQLite database", { timeout: PACK_MS, tags: ['ruby'] }, async () => {
  const empty = { 'lib/empty.rb': '' };
  await using gems = await serveGems({ railties: empty, sqlite3: empty });
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const files = appOf(gems.url, await ask('print RUBY_VERSION'), ['railties', 'sqlite3']);
  const yaml = `default: &default
  adapter: sqlite3
production:
  <<: *default
  # database: path/to/persistent/storage/production.sqlite3
`;
  const unnamed = await peer.build(app, { ...files, 'config/database.yml': yaml });
  expect(unnamed.output).toContain('names no database for production');
  const named = await peer.build(app, {
    ...files,
    'config/database.yml': `${yaml}  database: storage/production.sqlite3\n`,
  });
  expect(named.output).not.toContain('names no database for production');
  expect(named.output).toContain('kith ps:exec -a shop -- rails db:prepare');
});

test('explains why a Ruby app cannot run', { timeout: PACK_MS, tags: ['ruby'] }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('gem');
  const said = async (files: Files) => (await peer.build(app, files)).output;
  expect(await said({ Gemfile: '' })).toContain('There is no Gemfile.lock.');
  const ruby = await ask('print RUBY_VERSION');
  const files = appOf('http://127.0.0.1:1', '2.1.0', []);
  expect(await said(files)).toContain(`This app requires Ruby 2.1.0, but the stack has ${ruby}.`);
  const bare = { ...appOf('http://127.0.0.1:1', ruby, []), Procfile: 'web: bundle exec unicorn\n' };
  expect(await said(bare)).toContain('The Procfile runs "unicorn", which no installed gem provides.');
  const task = await peer.build(app, {
    ...bare,
    'app.rb': '',
    Procfile: 'web: ruby app.rb\ndocs: bundle exec yard',
  });
  expect(task.output).toContain('The Procfile runs "yard"');
  expect(task.outcome.status).toBe('succeeded');
});

test('adds Node.js to an app that uses the execjs gem', async () => {
  await using dir = await tempDir();
  const layers = join(import.meta.dirname, '../../../buildpacks/ruby/bin/layers');
  const wished = async (gem: string) => {
    const specs = `GEM\n  specs:\n    ${gem} (2.9.1)\n    uglifier (4.2.0)\n      execjs (>= 0.3.0)\n`;
    await writeFile(join(dir.path, 'Gemfile.lock'), specs);
    return (await promisify(execFile)('bash', [layers, dir.path, dir.path])).stdout;
  };
  expect(await wished('execjs')).toMatch(/^\.kith\/node node-24\.\S+\n$/);
  expect(await wished('rake')).toBe('');
});

test("detects web frameworks before Node.js, and other languages' tooling after it", () => {
  const order = (...names: readonly string[]) => {
    const { ask: asked, hasScripts } = bundledOrder(names);
    return [asked[0], hasScripts];
  };
  expect(order('Gemfile', 'config.ru', 'package.json')).toEqual(['ruby', true]);
  expect(order('manage.py', 'package.json')).toEqual(['python', true]);
  expect(order('Gemfile', 'package.json', 'requirements.txt')).toEqual(['nodejs', false]);
  expect(order('Gemfile', 'config.ru', 'go.mod')).toEqual(['ruby', false]);
  expect(order('Gemfile', 'go.mod')[0]).not.toBe('ruby');
});
