import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdir } from 'node:fs/promises';
import { createServer, request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { mediaTypes } from '../../../agent/deploys/builds/buildpacks/media-types.ts';
import { writeFiles, type Files } from '../builds/build-peer.ts';
import { freePort } from '../../helpers/free-port.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { SEEDED, textOf } from '../../parsers/inputs.ts';

const SERVER = join(import.meta.dirname, '../../../buildpacks/lib/node-site');
const json = (value: unknown): string => JSON.stringify(value);

type Answer = { readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: string };
type Ask = (path: string, headers?: Record<string, string>, method?: string) => Promise<Answer>;

/** Serves the `dist` folder as a dyno would, and passes a request function to `use`. */
async function serve(
  files: Files,
  use: (ask: Ask) => Promise<void>,
  env: Readonly<Record<string, string>> = {},
  fallback?: string,
): Promise<void> {
  await using dir = await tempDir();
  const place = join(dir.path, '.kith/static');
  await mkdir(place, { recursive: true });
  await cp(SERVER, place, { recursive: true });
  await writeFiles(dir.path, {
    ...files,
    '.kith/static/mime.types': mediaTypes(),
    '.kith/static/made.json': json({ root: 'dist', fallback }),
  });
  const port = await freePort();
  const server = spawn(process.execPath, [join(place, 'server.mjs')], {
    env: { PORT: String(port), ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  try {
    // A server that cannot start fails the test with its own error message.
    const line = await Promise.race([once(server.stdout, 'data'), text(server.stderr)]);
    expect(String(line)).toBe(`Serving "dist" on port ${port}\n`);
    await use(async (path, headers = {}, method = 'GET') => {
      const asked = request({
        port,
        path,
        method,
        headers: { host: 'site.example', ...headers },
        agent: false,
      });
      asked.end();
      const [response] = (await once(asked, 'response')) as [IncomingMessage];
      const chunks: Buffer[] = [];
      for await (const chunk of response) chunks.push(chunk as Buffer);
      const bytes = Buffer.concat(chunks);
      const isZipped = response.headers['content-encoding'] === 'gzip' && method !== 'HEAD';
      const body = (isZipped ? gunzipSync(bytes) : bytes).toString();
      return { status: response.statusCode ?? 0, headers: response.headers, body };
    });
  } finally {
    server.kill('SIGKILL');
  }
}

const summary = ({ status, headers, body }: Answer) => [status, headers.location ?? body];

test('redirects folders to a trailing slash, and serves clean URLs and /.well-known/', async () => {
  const files = {
    'dist/index.html': 'home',
    'dist/docs/index.html': 'docs',
    'dist/about.html': 'about',
    'dist/.well-known/security.txt': 'contact',
    'dist/.env': 'secret',
    'dist/.git/config': 'secret',
    'static.json': json({ root: 'dist/' }),
  };
  await serve(files, async (ask) => {
    expect(summary(await ask('/'))).toEqual([200, 'home']);
    expect(summary(await ask('/docs?page=1'))).toEqual([301, '/docs/?page=1']);
    expect(summary(await ask('//docs'))).toEqual([301, '/docs/']);
    expect(summary(await ask('/docs/'))).toEqual([200, 'docs']);
    expect(summary(await ask('/about'))).toEqual([200, 'about']);
    expect(summary(await ask('/.well-known/security.txt'))).toEqual([200, 'contact']);
    for (const path of ['/.env', '/.git/config', '/.well-known/../.env', '/%2e%2e/static.json', '/nothing'])
      expect((await ask(path)).status, path).toBe(404);
    expect((await ask('/', {}, 'POST')).status).toBe(405);
  });
});

test('applies routes, redirects, headers and the error page from static.json', async () => {
  const files = {
    'dist/index.html': 'home',
    'dist/assets/app.js': 'code',
    'dist/lost.html': 'lost',
    'static.json': json({
      routes: { '/assets/*': '/assets/', '/shop/**': 'index.html', '/*.php': 'index.html' },
      redirects: { '/old': { url: '${NEW}/new', status: 302 }, '/older': { url: '/old' } },
      headers: {
        '/**': { 'X-Frame-Options': 'DENY', 'X-All': 'yes' },
        '/assets/*': { 'Cache-Control': 'max-age=9' },
      },
      error_page: 'lost.html',
    }),
  };
  const use = async (ask: Ask): Promise<void> => {
    expect(summary(await ask('/shop/a/b'))).toEqual([200, 'home']);
    expect(summary(await ask('/index.php'))).toEqual([200, 'home']);
    expect(summary(await ask('/a/index.php'))).toEqual([404, 'lost']);
    expect(summary(await ask('/assets/gone.js'))).toEqual([404, 'lost']);
    expect(summary(await ask('/old'))).toEqual([302, 'https://new.example/new']);
    expect(summary(await ask('/older'))).toEqual([301, '/old']);
    expect((await ask('/')).headers).toMatchObject({ 'x-frame-options': 'DENY', 'x-all': 'yes' });
    const { headers } = await ask('/assets/app.js');
    expect([headers['cache-control'], headers['x-all']]).toEqual(['max-age=9', undefined]);
  };
  await serve(files, use, { NEW: 'https://new.example' });
});

test('enforces https_only, canonical_host and basic authentication', async () => {
  const files = {
    'dist/index.html': 'home',
    'static.json': json({ https_only: true, canonical_host: '${HOST}' }),
  };
  // The hash is from `openssl passwd -apr1 -salt abcdefgh opensesame`.
  const env = {
    HOST: 'www.example',
    BASIC_AUTH_USERNAME: 'ann',
    BASIC_AUTH_PASSWORD: '$apr1$abcdefgh$hnz8AY7O7E7QvKAVjuw920',
  };
  const login = (pair: string) => `Basic ${Buffer.from(pair).toString('base64')}`;
  const https = { 'x-forwarded-proto': 'https', host: 'www.example' };
  await serve(
    files,
    async (ask) => {
      expect(summary(await ask('/a?b'))).toEqual([301, 'https://site.example/a?b']);
      expect(summary(await ask('/a?b', { ...https, host: 'site.example:8443' }))).toEqual([
        301,
        'https://www.example/a?b',
      ]);
      expect((await ask('/', https)).status).toBe(401);
      expect((await ask('/', { ...https, authorization: login('ann:wrong') })).status).toBe(401);
      expect(summary(await ask('/', { ...https, authorization: login('ann:opensesame') }))).toEqual([
        200,
        'home',
      ]);
    },
    env,
  );
});

test('admits nobody while the user has no password', async () => {
  const use = async (ask: Ask) => {
    expect((await ask('/')).status).toBe(401);
    expect((await ask('/', { authorization: `Basic ${btoa('ann:')}` })).status).toBe(401);
  };
  await serve({ 'dist/index.html': 'home' }, use, { BASIC_AUTH_USERNAME: 'ann' });
});

test('proxies requests and rewrites upstream redirects', async () => {
  const other = createServer((asked, response) => {
    void text(asked).then((body) => {
      if (asked.url === '/v1/broken') response.writeHead(302, { location: 'http://[' });
      if (asked.url === '/v1/moved')
        response.writeHead(302, { location: `http://${asked.headers.host}/v1/here` });
      response.end(`${asked.method} ${asked.url} ${body}`);
    });
  });
  other.listen(0, '127.0.0.1');
  await once(other, 'listening');
  const files = {
    'dist/index.html': 'home',
    'static.json': json({ proxies: { '/api/': { origin: '${API}/v1/' } }, routes: { '/**': 'index.html' } }),
  };
  const use = async (ask: Ask): Promise<void> => {
    expect(summary(await ask('/api/items?x=1'))).toEqual([200, 'GET /v1/items?x=1 ']);
    expect(summary(await ask('/api/items', {}, 'DELETE'))).toEqual([200, 'DELETE /v1/items ']);
    expect(summary(await ask('/api/broken'))).toEqual([302, 'http://[']);
    expect(summary(await ask('/api/moved'))).toEqual([302, '/api/here']);
    expect(summary(await ask('/api/../secret'))).toEqual([200, 'home']);
    other.closeAllConnections();
    other.close();
    await once(other, 'close');
    expect((await ask('/api/items')).status).toBe(502);
  };
  await serve(files, use, { API: `http://127.0.0.1:${(other.address() as AddressInfo).port}` });
});

test('compresses no file that would grow, and obeys a refusal of gzip beside a wildcard', async () => {
  const noise = createHash('shake256', { outputLength: 600 }).update('seed').digest().toString('ascii');
  await serve({ 'dist/index.html': 'long '.repeat(200), 'dist/noise.txt': noise }, async (ask) => {
    expect((await ask('/noise.txt', { 'accept-encoding': 'gzip' })).headers['content-length']).toBe('600');
    expect((await ask('/', { 'accept-encoding': 'gzip;q=0, *' })).headers['content-length']).toBe('1000');
  });
});

test('supports ETags, range requests and text compression', async () => {
  const page = 'long '.repeat(200);
  await serve({ 'dist/index.html': page, 'dist/film.mp4': '0123456789' }, async (ask) => {
    const { headers, body } = await ask('/', { 'accept-encoding': 'br, gzip' });
    expect([headers['content-encoding'], headers.vary, body]).toEqual(['gzip', 'accept-encoding', page]);
    expect((await ask('/', { 'if-none-match': headers.etag! })).status).toBe(304);
    expect((await ask('/', { 'accept-encoding': 'gzip;q=0' })).headers['content-length']).toBe('1000');
    const film = (range: string, more = {}) => ask('/film.mp4', { range, ...more });
    expect(summary(await film('bytes=2-4'))).toEqual([206, '234']);
    expect((await film('bytes=2-4')).headers['content-range']).toBe('bytes 2-4/10');
    expect(summary(await film('bytes=-3'))).toEqual([206, '789']);
    expect(summary(await film('bytes=8-'))).toEqual([206, '89']);
    expect((await film('bytes=10-')).status).toBe(416);
    expect(summary(await film('bytes=2-4', { 'if-range': '"other"' }))).toEqual([200, '0123456789']);
    expect(summary(await ask('/film.mp4', {}, 'HEAD'))).toEqual([200, '']);
  });
});

test('serves a single-page app for page URLs but not for missing files', async () => {
  const files = { 'dist/index.html': 'home' };
  const use = async (ask: Ask): Promise<void> => {
    expect(summary(await ask('/users/7', { accept: 'text/html' }))).toEqual([200, 'home']);
    expect((await ask('/assets/old.js')).status).toBe(404);
    expect((await ask('/users/7', { accept: 'application/json' })).status).toBe(404);
  };
  await serve(files, use, {}, 'index.html');
});

test('says why it cannot start if its port is taken', async () => {
  await using other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const env = { PORT: String((other.address() as AddressInfo).port) };
  const serving = serve({ 'dist/index.html': 'home' }, () => Promise.resolve(), env);
  await expect(serving).rejects.toMatchObject({ actual: expect.stringContaining('EADDRINUSE') });
});

test('reports the invalid key in static.json', async () => {
  await using dir = await tempDir();
  const check = async (content: string) => {
    await writeFiles(dir.path, { 'static.json': content });
    const args = [join(SERVER, 'read-site.mjs'), join(dir.path, 'static.json')];
    return await promisify(execFile)(process.execPath, args).catch((error: { stderr: string }) => error);
  };
  expect((await check('{"root": "dist",}')).stderr).toMatch(
    /^Cannot read static.json: it is not valid JSON \(.*\)\.\n$/,
  );
  expect((await check(json({ routes: ['/**'] }))).stderr).toContain(
    'routes must be an object with paths as its keys',
  );
  expect((await check(json({ root: '../x' }))).stderr).toContain(
    'root must be a folder of the app, not "../x"',
  );
  expect((await check(json({ https_only: 'yes' }))).stderr).toContain(
    'https_only must be true or false, not "yes"',
  );
  expect((await check(json({ proxies: { '/a/': { origin: 'a.example' } } }))).stderr).toContain(
    'proxies["/a/"].origin must begin with http:// or https://, not "a.example"',
  );
  expect((await check(json({ headers: { '/': { 'X Y': 1 } } }))).stderr).toContain(
    'invalid header: "X Y: 1"',
  );
  expect(await check(json({ root: '/dist/', route: {} }))).toMatchObject({
    stdout: 'dist\n',
    stderr: 'static.json: "route" is not a known setting and is ignored\n',
  });
});

test('no path reveals a private file, redirects to another host or causes a server error', async () => {
  const files = {
    'dist/index.html': 'open',
    'dist/a/index.html': 'open',
    'dist/.env': 'secret',
    'dist/a/.env': 'secret',
    key: 'secret',
  };
  const part = fc.constantFrom('', 'a', '.', '..', '%2e%2e', '.well-known', '%00', '%ff', '\\');
  const folders = fc.array(fc.tuple(part, fc.constantFrom('/', '%2f')), { maxLength: 2 });
  await serve(files, (ask) =>
    fc.assert(
      fc.asyncProperty(folders, fc.constantFrom('', 'a', '.env', '%2eenv', 'key'), async (parts, name) => {
        const { status, headers, body } = await ask(`/${parts.flat().join('')}${name}`);
        expect([200, 301, 400, 404]).toContain(status);
        expect(body).not.toContain('secret');
        expect(new URL(headers.location ?? '/', 'http://site.example').host).toBe('site.example');
      }),
      SEEDED,
    ),
  );
});

test('any Range header gets the bytes that the response names, or a refusal', async () => {
  const whole = '0123456789';
  const place = fc.oneof(
    fc.nat(12).map(String),
    fc.constantFrom('', '9'.repeat(400)),
    textOf('0', '1', '-', ',', ' '),
  );
  await serve({ 'dist/a.txt': whole }, (ask) =>
    fc.assert(
      fc.asyncProperty(place, place, async (first, last) => {
        const { status, headers, body } = await ask('/a.txt', { range: `bytes=${first}-${last}` });
        const [start, end] = [Number(body[0]), Number(body.at(-1))];
        expect([
          [200, undefined, whole],
          [206, `bytes ${start}-${end}/10`, whole.slice(start, end + 1)],
          [416, 'bytes */10', ''],
        ]).toContainEqual([status, headers['content-range'], body]);
      }),
      SEEDED,
    ),
  );
});

test('gives less common files their media types', async () => {
  const files = { 'dist/a.xhtml': 'x', 'dist/a.M4V': 'x', 'dist/a.m3u8': 'x', 'dist/a.unknown': 'x' };
  await serve(files, async (ask) => {
    const answers = await Promise.all(Object.keys(files).map((path) => ask(path.slice('dist'.length))));
    expect(answers.map(({ headers }) => headers['content-type']?.split(';')[0])).toEqual([
      'application/xhtml+xml',
      'video/x-m4v',
      'application/vnd.apple.mpegurl',
      'application/octet-stream',
    ]);
  });
});
