import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { probeSandbox } from '../../../agent/deploys/builds/sandbox/sandbox.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { openBuildPeer, tarFolder, writeFiles, type Files } from '../builds/build-peer.ts';
import { IMPORTED } from '../builds/fake-host.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { withAssetTool } from './asset-tool.ts';
import { inDyno } from './in-dyno.ts';
import { freePort } from '../../helpers/free-port.ts';
import { makeWheel } from './wheels.ts';

const PACK_MS = 300_000;

test('serves a static folder, except links and dotfiles', { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('site');
  const { outcome, output } = await peer.build(app, {
    'public/index.html': '<h1>Hi</h1>',
    'public/about/index.html': 'About',
    'public/.secret': 'x',
    'public/404.html': 'Lost',
  });
  expect(outcome.status, output).toBe('succeeded');
  const { slug } = peer.localPeer.current(app.id);
  expect(slug?.buildpack).toBe('Static site');
  const port = await freePort();
  const dyno = spawn(...inDyno(await peer.slug(app), slug!.processTypes['web']!, { PORT: String(port) }));
  try {
    const get = async (path: string) => {
      const response = await fetch(`http://127.0.0.1:${port}${path}`);
      return [response.status, await response.text()];
    };
    await eventually(() => get('/'), { withinMs: 60_000 });
    expect(await get('/')).toEqual([200, '<h1>Hi</h1>']);
    expect(await get('/about')).toEqual([200, 'About']);
    expect(await get('/.secret')).toEqual([404, 'Lost']);
    expect(await get('/%2e%2e/%2e%2e/Procfile')).toEqual([404, 'Lost']);
    expect(await get('/%')).toEqual([400, 'Bad request\n']);
  } finally {
    dyno.kill('SIGTERM');
  }
});

test('uses the root from static.json and rejects a missing folder', { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('site');
  const { output } = await peer.build(app, { 'static.json': '{"root":"dist"}' });
  expect(output).toContain('static.json sets root to "dist", but there is no such folder.');
});

test('warns if index.html lies beside the folder that is served', { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('site');
  const files = { 'index.html': 'Hi', 'public/logo.txt': '' };
  expect((await peer.build(app, files)).output).toContain('Your index.html is not served');
  const { output } = await peer.build(app, { ...files, 'static.json': '{"root": "."}' });
  expect(output).toContain('Serving "."');
  expect(output).not.toContain('not served');
});

async function wheelApp(dir: string): Promise<void> {
  await writeFiles(dir, {
    'requirements.txt': 'tiny==1.0\n',
    'app.py': 'import tiny\nprint(tiny.WORD)\n',
    Procfile: 'worker: python3 app.py\n',
    'vendor/.keep': '',
  });
  await makeWheel(join(dir, 'vendor'), 'tiny', { 'tiny.py': 'WORD = "from the wheel"\n' });
}

test('installs Python requirements from vendored wheels', { timeout: PACK_MS, tags: ['pip'] }, async () => {
  await using peer = await openBuildPeer();
  await using dir = await tempDir();
  await wheelApp(dir.path);
  const app = peer.localPeer.createApp('snake');
  const { outcome, output } = await peer.build(app, await tarFolder(dir.path));
  expect(outcome.status, output).toBe('succeeded');
  expect(output).toContain('Installing offline from vendored wheels');
  expect(peer.localPeer.current(app.id).slug).toMatchObject({ arch: 'any', buildpack: 'Python' });
  const [file, args, options] = inDyno(await peer.slug(app), 'python3 app.py', {});
  const { stdout } = await promisify(execFile)(file, args, { cwd: options.cwd, env: options.env });
  expect(stdout).toBe('from the wheel\n');
});

test(
  'provides the python command to an app without packages',
  { timeout: PACK_MS, tags: ['pip'] },
  async () => {
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('snake');
    const { outcome, output } = await peer.build(app, {
      'app.py': 'print("hi")\n',
      Procfile: 'web: python app.py\n',
    });
    expect(outcome.status, output).toBe('succeeded');
    const [file, args, { cwd, env }] = inDyno(await peer.slug(app), 'python app.py', {});
    expect((await promisify(execFile)(file, args, { cwd, env })).stdout).toBe('hi\n');
  },
);

test(
  'reports an unavailable Python version or a missing server by name',
  { timeout: PACK_MS, tags: ['pip'] },
  async () => {
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('snake');
    const { output } = await peer.build(app, { 'requirements.txt': '', 'runtime.txt': 'python-2.7.18\n' });
    expect(output).toContain(' !     This app requires Python 2.7.18, but the stack has 3.');
    const bare = await peer.build(app, { 'requirements.txt': '', Procfile: 'web: hypercorn app:app\n' });
    expect(bare.output).toContain('The Procfile runs "hypercorn", which this app does not install.');
    expect(bare.outcome.status).toBe('failed');
    const worker = await peer.build(app, { 'requirements.txt': '', Procfile: 'admin: hypercorn app:app\n' });
    expect(worker.output).toContain('The Procfile runs "hypercorn"');
    expect(worker.outcome.status).toBe('succeeded');
  },
);

test(
  'a failed collectstatic fails the push only if pages need its manifest',
  { timeout: PACK_MS, tags: ['pip'] },
  async () => {
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('snake');
    // The buildpack looks only for the package's folder.
    const files = {
      'manage.py': 'raise KeyError("SECRET_KEY")\n',
      'bin/pre_compile': '#!/bin/sh\nmkdir "$(python -m site --user-site)/django"\n',
    };
    const plain = await peer.build(app, files);
    expect(plain.output).toContain('Django could not collect the static files');
    expect(plain.outcome.status).toBe('succeeded');
    const settings = 'STORAGE = "whitenoise.storage.CompressedManifestStaticFilesStorage"\n';
    const hashed = await peer.build(app, { ...files, 'shop/settings.py': settings });
    expect(hashed.output).toContain('Django could not collect the static files');
    expect(hashed.outcome.status).toBe('failed');
  },
);

test('names what a new Django project lacks, step by step', { timeout: PACK_MS, tags: ['pip'] }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('snake');
  const ADVICE = /not install Django|no web server|ALLOWED_HOSTS is empty|SQLite without a volume/g;
  const adviceOn = async (files: Readonly<Record<string, string>>) => {
    const { outcome, output } = await peer.build(app, { 'manage.py': '# django\n', ...files });
    expect(outcome.status, output).toBe('succeeded');
    return output.match(ADVICE) ?? [];
  };
  // The package on the path hides a Django that the host may have.
  expect(await adviceOn({ 'django.py': 'raise ImportError\n' })).toEqual(['not install Django']);
  const project = {
    'bin/pre_compile': '#!/bin/sh\nmkdir "$(python -m site --user-site)/django"\n',
    'shop/settings.py': "ALLOWED_HOSTS = []\nNAME = BASE_DIR / 'db.sqlite3'\n",
  };
  expect(await adviceOn(project)).toEqual([
    'no web server',
    'ALLOWED_HOSTS is empty',
    'SQLite without a volume',
  ]);
  peer.localPeer.setConfig(app.id, { DATABASE_URL: 'postgres://db.example.com/shop' });
  const production = {
    'shop/production.py': "ALLOWED_HOSTS = ['example.com']\n",
    Procfile: 'web: sleep 9\n',
  };
  expect(await adviceOn({ ...project, ...production })).toEqual([]);
});

test.each<[string, boolean, readonly string[], string]>([
  ['a new app', true, [], 'True'],
  ['a new app that lists Node.js last', true, ['python', 'nodejs'], 'True'],
  ['an imported app, which never collects the build tools', false, [], 'False'],
])(
  "builds Django's assets before collectstatic in %s",
  { timeout: PACK_MS, tags: ['pip'] },
  async (_, isStrict, buildpacks, hasTools) => {
    await using peer = await openBuildPeer();
    await using dir = await tempDir();
    await writeFiles(dir.path, {
      ...withAssetTool(
        `${isStrict ? 'python -c "import django" && ' : ''}bundle-up requirements.txt bundled`,
      ),
      'requirements.txt': 'django==1.0\n',
      'manage.py': `import os
open("collected", "w").write(open("bundled").read() + str(os.path.exists("node_modules/bundle-up")))`,
      Procfile: 'web: python manage.py\n',
      'vendor/.keep': '',
    });
    await makeWheel(join(dir.path, 'vendor'), 'django', { 'django/__init__.py': '' });
    const app = peer.localPeer.createApp('snake', { buildpacks, ...(!isStrict && IMPORTED) });
    const { outcome, output } = await peer.build(app, await tarFolder(dir.path));
    expect(outcome.status, output).toBe('succeeded');
    const slug = await peer.slug(app);
    expect(await readFile(join(slug, 'collected'), 'utf8')).toBe(`django==1.0\n${hasTools}`);
    expect(await readFile(join(slug, 'runs'), 'utf8')).toBe('x');
    expect(existsSync(join(slug, 'node_modules/bundle-up'))).toBe(false);
  },
);

test(
  "lets the Procfile's program choose the language, unless the app is deployed with another",
  { timeout: PACK_MS, tags: ['pip'] },
  async () => {
    await using peer = await openBuildPeer();
    const used = async (app: App, files: Files) => {
      const { outcome, output } = await peer.build(app, { 'requirements.txt': '', 'app.py': '', ...files });
      expect(outcome.status, output).toBe('succeeded');
      return output.match(/(?<=Using buildpack: )\w+/g);
    };
    const tools = { 'package.json': '{"scripts":{"lint":"prettier ."}}', Procfile: 'web: python3 app.py\n' };
    const fresh = peer.localPeer.createApp('fresh');
    expect(await used(fresh, tools)).toEqual(['python']);
    expect(await used(fresh, { ...tools, ...withAssetTool('true') })).toEqual(['nodejs', 'python']);
    const imported = peer.localPeer.createApp('imported', IMPORTED);
    const both = { ...tools, Procfile: 'web: node app.js\nworker: python3 app.py\n', 'app.js': '' };
    expect(await used(imported, both)).toEqual(['nodejs']);
    expect(await used(imported, tools)).toEqual(['nodejs']);
    expect(await used(peer.localPeer.createApp('strict'), both)).toEqual(['python', 'nodejs']);
  },
);

test("a worker's language leaves web to `npm start`", { timeout: PACK_MS, tags: ['php'] }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const { outcome, output } = await peer.build(app, {
    'package.json': '{"scripts":{"start":"node app.js"}}',
    'index.php': '',
    Procfile: 'worker: php index.php\n',
  });
  expect(outcome.status, output).toBe('succeeded');
  expect(peer.localPeer.current(app.id).slug?.processTypes).toMatchObject({ web: 'npm start' });
});

test('a build has /app as its HOME', { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  await peer.build(app, {
    'package.json': '{"scripts":{"start":"true","build":"echo $HOME >$HOME/a && cp $HOME/a home"}}',
  });
  const home = await readFile(join(await peer.slug(app), 'home'), 'utf8');
  // Without a sandbox, /app would be the host's.
  expect(home === '/app\n').toBe((await probeSandbox()).kind === 'bubblewrap');
});

test('scripts of the bundled buildpacks have no syntax errors', async () => {
  const root = join(import.meta.dirname, '../../../buildpacks');
  const { stdout } = await promisify(execFile)('bash', [
    '-c',
    'cd "$1" && for f in */bin/* lib/*.sh */lib/*.sh; do bash -n "$f" || echo "$f"; done',
    'bash',
    root,
  ]);
  expect(stdout).toBe('');
  expect(await readFile(join(root, 'lib', 'output.sh'), 'utf8')).toContain('fail()');
});
