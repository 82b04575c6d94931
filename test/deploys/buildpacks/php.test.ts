// @module-tag php
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, readFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { openBuildPeer, writeFiles, type Files } from '../builds/build-peer.ts';
import { IMPORTED } from '../builds/fake-host.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { withAssetTool } from './asset-tool.ts';
import { inDyno } from './in-dyno.ts';

const PACK_MS = 300_000;

/** Serves one package as a zip, as Packagist's hosts do. */
async function packageServer(dir: string, files: Files): Promise<Server> {
  await writeFiles(join(dir, 'files'), files);
  const zip = 'import shutil, sys; shutil.make_archive(sys.argv[1], "zip", sys.argv[2])';
  await promisify(execFile)('/usr/bin/python3', ['-c', zip, join(dir, 'package'), join(dir, 'files')]);
  const bytes = await readFile(join(dir, 'package.zip'));
  const server = createServer((_, response) => response.end(bytes));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

test(
  "installs a PHP app's packages and serves it with Apache and nginx",
  { timeout: PACK_MS, tags: ['python'] },
  async () => {
    await using dir = await tempDir();
    await using server = await packageServer(dir.path, {
      'composer.json': '{"name":"kith/greet"}',
      'src/Greet.php': '<?php class Greet { const WORD = "from the package"; }',
    });
    const { port: at } = server.address() as AddressInfo;
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('shop');
    const locked = {
      name: 'kith/greet',
      version: '1.0.0',
      dist: { type: 'zip', url: `http://127.0.0.1:${at}/greet.zip`, reference: '1' },
      autoload: { classmap: ['src/'] },
      type: 'library',
    };
    const { outcome, output } = await peer.build(app, {
      'composer.json': `\uFEFF${JSON.stringify({ require: { 'kith/greet': '^1.0' }, config: { 'secure-http': false } })}`,
      'composer.lock': JSON.stringify({
        packages: [locked],
        'packages-dev': [],
        'plugin-api-version': '2.3.0',
      }),
      'public/index.php':
        '<?php require "../vendor/autoload.php"; echo Greet::WORD, " ", $_SERVER["HTTPS"] ?? "plain", " ", $_SERVER["REQUEST_URI"], " ", getenv("TARGET"), " ", $_SERVER["HTTP_HOST"];',
      'public/.htaccess':
        'RewriteEngine On\nRewriteCond %{REQUEST_FILENAME} !-f\nRewriteCond %{REQUEST_FILENAME} !-d\nRewriteRule ^ index.php [L]\n',
      'public/docs/index.html': 'x',
      'public/style.css': 'p {}',
      'public/.env': 'secret',
      // Uses a template and Heroku's named location. https://devcenter.heroku.com/articles/custom-php-settings#nginx
      'nginx.conf.php': `location / { try_files $uri $uri/ @app; }
location @app { rewrite ^(.*)$ /index.php$1 last; }
location ~ ^/index\\.php(/|$) { try_files @heroku-fcgi @heroku-fcgi; internal; }
location /root { return 200 <?= basename(getenv('DOCUMENT_ROOT')) ?>; }
`,
    });
    expect(outcome.status, output).toBe('succeeded');
    const { slug } = peer.localPeer.current(app.id);
    expect(slug).toMatchObject({ buildpack: 'PHP', processTypes: { web: 'heroku-php-apache2 public/' } });
    const root = await peer.slug(app);
    // Neither PHP-FPM nor Apache runs as root, and no dyno does.
    const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
    await chmod(peer.dir, 0o711);
    for (const command of [
      slug!.processTypes['web']!,
      'vendor/bin/heroku-php-nginx -C nginx.conf.php public/',
    ]) {
      const port = await freePort();
      const [file, args, options] = inDyno(root, command, { PORT: String(port), TARGET: 'ours' });
      const dyno = spawn(file, args, { ...options, ...user });
      const ended = once(dyno, 'exit');
      const get = async (path: string) => {
        const response = await fetch(`http://127.0.0.1:${port}${path}`, {
          headers: { 'x-forwarded-proto': 'https' },
        });
        const { status, headers } = response;
        return [status, headers.get('content-type'), await response.text()];
      };
      try {
        await eventually(() => get('/'), { withinMs: 60_000 });
        expect(await get('/a/b?c')).toEqual([
          200,
          'text/html; charset=UTF-8',
          `from the package on /a/b?c ours 127.0.0.1:${port}`,
        ]);
        expect(await get('/style.css')).toEqual([200, 'text/css', 'p {}']);
        expect((await get('/.env'))[0]).toBe(403);
        expect((await get('/docs/'))[2]).toBe('x');
        if (command.includes('nginx')) expect((await get('/root'))[2]).toBe('public');
      } finally {
        dyno.kill('SIGTERM');
      }
      expect(await ended).toEqual([0, null]);
    }
  },
);

test('rejects a PHP app without a lockfile', { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const { output } = await peer.build(app, { 'composer.json': '{"require":{"php":">=8","a/b":"*"}}' });
  expect(output).toContain('There is no composer.lock.');
});

test("says how to keep Laravel's tables, if they are in SQLite", { timeout: PACK_MS }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop');
  const files = { artisan: '', 'composer.json': '{"repositories":[{"packagist":false}]}' };
  expect((await peer.build(app, files)).output).toContain('kith ps:exec -a shop -- php artisan migrate');
  peer.localPeer.setConfig(app.id, { DB_CONNECTION: 'mysql' });
  expect((await peer.build(app, files)).output).not.toContain('SQLite');
});

const OWN_KEY = `APP_KEY="base64:${'a'.repeat(43)}="\n`;

test.for([
  ['no .env', {}, true],
  ['an empty key in .env', { '.env': 'APP_KEY=\n' }, true],
  ['a key in .env', { '.env': OWN_KEY }, false],
  ['a key in .env.production', { '.env.production': OWN_KEY }, false],
  ['a key in a file that it does not read', { '.env': OWN_KEY, '.env.production': '' }, true],
] as const)(
  'makes a key only if Laravel would have none: %s',
  { timeout: PACK_MS },
  async ([, files, isMade]) => {
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('shop');
    const { outcome, output } = await peer.build(app, { artisan: '', 'index.php': '', ...files });
    expect(outcome.status, output).toBe('succeeded');
    expect(output.includes('the app needs: APP_KEY')).toBe(isMade);
  },
);

test.each([true, false])(
  "builds Laravel's assets with Composer's packages (strict: %s)",
  { timeout: PACK_MS },
  async (isStrict) => {
    await using peer = await openBuildPeer();
    const app = peer.localPeer.createApp('shop', { ...(!isStrict && IMPORTED) });
    const { outcome, output } = await peer.build(app, {
      ...withAssetTool('bundle-up vendor/autoload.php bundled'),
      artisan: '',
      'composer.json': '{"scripts":{"compile":"cp bundled compiled"},"repositories":[{"packagist":false}]}',
    });
    expect(outcome.status, output).toBe('succeeded');
    expect(output.match(/Installing packages with Composer/g)).toHaveLength(1);
    expect(output.includes('Trying that again')).toBe(!isStrict);
    const dir = await peer.slug(app);
    expect(await readFile(join(dir, 'compiled'), 'utf8')).toContain('ComposerAutoloaderInit');
    expect(await readFile(join(dir, 'runs'), 'utf8')).toBe('x');
    expect(existsSync(join(dir, 'node_modules/bundle-up'))).toBe(false);
  },
);

test(
  'gives the attached PostgreSQL only to a new Laravel app that has no other database',
  async () => {
    const url = 'postgres://ann:secret@db/shop';
    await using peer = await openBuildPeer();
    const deploy = async (name: string, files: Files = {}) => {
      const app = peer.localPeer.createApp(name);
      await peer.build(app, { artisan: '', 'index.php': '', ...files });
      return app;
    };
    const seen = async (dir: string, env: Readonly<Record<string, string>> = {}) => {
      const [file, args, options] = inDyno(dir, 'echo $DB_CONNECTION $DB_URL', { DATABASE_URL: url, ...env });
      const { stdout, stderr } = await promisify(execFile)(file, args, { cwd: dir, env: options.env });
      return [stdout.trim(), stderr];
    };
    const imported = peer.localPeer.createApp('imported', IMPORTED);
    await peer.build(imported, { artisan: '', 'index.php': '' });
    expect(await seen(await peer.slug(imported))).toEqual(['', '']);
    const own = await deploy('own', { 'config/database.php': "<?php return ['default' => 'legacy'];" });
    expect(await seen(await peer.slug(own))).toEqual(['', '']);

    const dir = await peer.slug(await deploy('shop'));
    expect(await seen(dir)).toEqual([
      `pgsql ${url}`,
      expect.stringContaining('uses the attached PostgreSQL'),
    ]);
    expect(await seen(dir, { DYNO: 'run.1' })).toEqual([`pgsql ${url}`, '']);
    expect(await seen(dir, { DB_CONNECTION: 'sqlite' })).toEqual(['sqlite', '']);
    expect(await seen(dir, { DB_HOST: 'elsewhere' })).toEqual(['', '']);
    expect(await seen(dir, { DATABASE_URL: 'mysql://db/shop' })).toEqual(['', '']);
    await writeFiles(dir, { 'database/database.sqlite': 'rows' });
    expect(await seen(dir)).toEqual(['', expect.stringContaining('keeps using database/database.sqlite')]);
    expect((await seen(dir, { DB_CONNECTION: 'pgsql' }))[0]).toBe(`pgsql ${url}`);
    await writeFiles(dir, { 'database/database.sqlite': '', '.env': 'DB_CONNECTION=mysql\n' });
    expect(await seen(dir)).toEqual(['', expect.stringContaining('.env file names a database')]);
  },
  PACK_MS,
);
