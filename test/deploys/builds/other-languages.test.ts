import { expect, test } from 'vitest';
import { parseBuildpack } from '../../../src/deploys/builds/buildpack-choice.ts';
import { commandLanguages } from '../../../src/deploys/builds/command-languages.ts';
import { otherLanguage } from '../../../src/deploys/builds/other-languages.ts';
import { startNeeds } from '../../../src/deploys/builds/start-needs.ts';
import { missingToolFile } from '../../../src/deploys/builds/tool-files.ts';
import { openBuildPeer, type Files } from './build-peer.ts';

test('detects languages from file names at the app root', () => {
  const name = (...names: readonly string[]) => otherLanguage(names)?.name;
  expect(name('Shop.csproj')).toBe('.NET');
  expect(name('build.sbt', 'project')).toBe('Scala');
  expect(name('Procfile', 'server')).toBeUndefined();
});

test('finds commands whose tool requires a missing file', () => {
  const missing = (command: string, ...names: readonly string[]) =>
    missingToolFile(command, names) ?? undefined;
  expect(missing('bundle exec puma', 'composer.json')).toBe('Gemfile');
  expect(missing('bundle exec puma', 'Gemfile')).toBeUndefined();
  expect(missing('npm start')).toBe('package.json');
  expect(missing('npm start --prefix web')).toBeUndefined();
  expect(missing('cd web && npm start')).toBeUndefined();
});

test("resolves Heroku's buildpack names to their sources", () => {
  expect(parseBuildpack('heroku/scala')).toEqual({
    tag: 'git',
    url: 'https://github.com/heroku/heroku-buildpack-scala',
    ref: null,
  });
  expect(() => parseBuildpack('scala')).toThrow('Unknown buildpack "scala"');
});

test('rejects an unbuilt app in an unsupported language and suggests a fix', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const refused: Files = { 'build.sbt': '', Procfile: 'web: java -jar target/shop.jar\n' };
  const { output } = await peer.build(app, refused);
  expect(output).toContain(
    ' !     Push rejected, this app uses Scala, and no bundled buildpack installs its dependencies.',
  );
  expect(output).toContain('Run `kith buildpacks:set heroku/scala -a shop`, and push again.');
  expect((await peer.build(app, { ...refused, 'index.html': 'x' })).output).toContain('app uses Scala');

  const brought = {
    'build.sbt': '',
    '.profile': '',
    'shop.jar': 'PK\0',
    Procfile: 'web: java -jar shop.jar\n',
  };
  expect((await peer.build(app, brought)).outcome.status).toBe('succeeded');
  expect((await peer.build(app, { ...refused, 'target/shop.jar': 'x', '.profile': '' })).outcome.status).toBe(
    'succeeded',
  );
  peer.localPeer.setBuildpacks(app.id, ['procfile']);
  expect((await peer.build(app, refused)).outcome.status).toBe('succeeded');
});

test('reads what a command needs only if that is certain', () => {
  expect(startNeeds('A=1 exec java $OPTS -jar target/a.jar 2>&1')).toEqual({
    program: 'java',
    files: ['target/a.jar'],
  });
  expect(startNeeds('./migrate && ./serve')).toEqual({ program: './migrate', files: [] });
  for (const command of [
    './a || ./b',
    './a; ./b',
    './a & ./b',
    'PATH=bin a',
    '$SERVER',
    '/opt/a',
    'A="b c" d',
    '../a',
  ])
    expect(startNeeds(command), command).toBeNull();
});

const SCRIPT = { Procfile: 'web: sh serve.sh\n', 'serve.sh': '' };
const TOOLS = '{"require":{"a/b":"*"}}';

test.each<[string, Files, string]>([
  ['a worker beside Cargo.toml', { 'Cargo.toml': '', Procfile: 'worker: ./bot\n' }, 'has files of Rust'],
  ['a script beside pom.xml', { 'pom.xml': '', ...SCRIPT }, 'has files of Java'],
  ['a program on a volume', { 'Cargo.toml': '', Procfile: 'web: data/shop\n' }, 'has files of Rust'],
  [
    'a program from .profile',
    { 'Cargo.toml': '', '.profile': '', Procfile: 'web: shop\n' },
    'has files of Rust',
  ],
  ['a Gemfile without a lockfile', { Gemfile: '', ...SCRIPT }, 'Skipping the Ruby buildpack'],
  ['a site with PHP tools', { 'composer.json': TOOLS, 'index.html': '' }, 'Skipping the PHP buildpack'],
  ['project.toml', { 'project.toml': '[[io.buildpacks.group]]\n', ...SCRIPT }, 'project.toml is not read'],
  [
    'a task without its package.json',
    { a: '', Procfile: 'web: sh a\ndocs: npm run docs\n' },
    'as docs, but the app has no package.json',
  ],
])('deploys %s with a warning', async (_, files, warning) => {
  await using peer = await openBuildPeer();
  const { outcome, output } = await peer.build(peer.localPeer.createApp('shop'), files);
  expect(outcome.status, output).toBe('succeeded');
  expect(output).toContain(warning);
});

test.each<[string, Files, string]>([
  [
    'its binary',
    { 'Cargo.toml': '', Procfile: 'web: ./target/release/shop\n' },
    'without "./target/release/shop"',
  ],
  ['its program', { 'Package.swift': '', Procfile: 'web: ShopServer serve\n' }, 'without "ShopServer"'],
  ['its gems', { Gemfile: '', Procfile: 'web: bundle exec puma\n' }, 'failed to compile Ruby app'],
  ["a gem's program", { Gemfile: '', Procfile: 'web: shop-server\n' }, 'failed to compile Ruby app'],
  [
    'its PHP packages',
    { 'composer.json': TOOLS, 'public/index.php': '', 'public/index.html': '' },
    'failed to compile PHP app',
  ],
  [
    'its package.json',
    { Procfile: 'docs: mix docs\nweb: npm start\n' },
    'Push rejected, the Procfile runs "npm start" as web',
  ],
])('rejects a web process that lacks %s', async (_, files, reason) => {
  await using peer = await openBuildPeer();
  const { outcome, output } = await peer.build(peer.localPeer.createApp('shop'), files);
  expect(outcome.status).toBe('failed');
  expect(output).toContain(reason);
});

test('reads the languages of a command from its programs', () => {
  const of = (command: string) => commandLanguages(command, (program) => program === 'bin/clock');
  expect(of('A=1 exec ./bin/clock --node 2>&1')).toEqual(['go']);
  expect(of('npm run migrate && gunicorn app:app')).toEqual(['nodejs', 'python']);
  expect(of('bin/rails s; vendor/bin/heroku-php-nginx')).toEqual(['ruby', 'php']);
  expect(of('./serve python')).toEqual([]);
});

test.each<[Files, string | null]>([
  [{ Procfile: 'web: bin/shop\n' }, 'the built app has no "bin/shop"'],
  [{ Procfile: 'web: sh dist/main.sh\n' }, 'the built app has no "dist/main.sh"'],
  [{ Procfile: 'web: shop-server\n', 'index.html': '' }, 'the built app has no "shop-server"'],
  [{ Procfile: 'web: mix phx.server\n', 'mix.exs': '' }, 'mix phx.gen.release --docker'],
  [{ Procfile: 'web: dotnet shop.dll\n', 'shop.csproj': '' }, 'kith stack:set debian-13 -a shop'],
  [{ Procfile: 'web: python serve.py\n', 'serve.py': '' }, null],
  [{ Procfile: 'web: data/shop\nworker: bin/bot\n' }, null],
  [{ Procfile: 'web: bin/shop\n', '.profile': '' }, null],
  [{ Procfile: 'web: bin/shop || sleep 9\n' }, null],
])("rejects a new app's build only if web certainly cannot start: %j", async (files, reason) => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const { outcome, output } = await peer.build(app, files);
  expect(outcome.status, output).toBe(reason === null ? 'succeeded' : 'failed');
  expect(output).toContain(reason ?? 'Build succeeded');
  peer.localPeer.setBuildpacks(app.id, ['procfile']);
  expect((await peer.build(app, files)).outcome.status).toBe('succeeded');
});
