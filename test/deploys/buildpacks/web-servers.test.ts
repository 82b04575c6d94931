import { spawn } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmod, cp } from 'node:fs/promises';
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { mediaTypes } from '../../../agent/deploys/builds/buildpacks/media-types.ts';
import { writeFiles, type Files } from '../builds/build-peer.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import type { NeedName } from '../../helpers/needs.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { inDyno } from './in-dyno.ts';

/** Each app answers `/app/sum.php` with the hash of the body, and `/app/events.php` with one event. That ends once `app/stop` exists. */
type WebServer = {
  readonly tags: NeedName[];
  readonly command: string;
  /** A folder of buildpacks/, which becomes `.kith/FOLDER`. */
  readonly bundled?: string;
  readonly folder?: string;
  readonly files: Files;
  /** Targets by path, besides that of `/docs`. */
  readonly redirects?: Readonly<Record<string, string>>;
};

const PHP: Files = {
  'app/sum.php': '<?php echo hash_file("sha1", "php://input");',
  'app/events.php':
    '<?php while (ob_get_level()) ob_end_flush(); echo "data: 1\\n\\n"; flush(); while (!file_exists("stop")) usleep(20000);',
  'self.php':
    '<?php header("Location: $_SERVER[REQUEST_SCHEME]://$_SERVER[SERVER_NAME]:$_SERVER[SERVER_PORT]/new");',
  'docs/index.php': '',
};

const RACK = `require 'digest'
require 'rack'
map('/app/sum.php') { run ->(env) { [200, {}, [Digest::SHA1.hexdigest(env['rack.input'].read)]] } }
map('/app/events.php') { run ->(_) { [200, { 'content-type' => 'text/event-stream' }, Enumerator.new { |out| out << "data: 1\\n\\n"; sleep 0.02 until File.exist?('app/stop') }] } }
map('/docs') { run ->(env) { [301, { 'location' => Rack::Request.new(env).url + '/' }, []] } }
`;

const SERVERS: Readonly<Record<string, WebServer>> = {
  'PHP with Apache': {
    tags: ['php'],
    command: '.kith/server/serve apache2',
    bundled: 'php/server',
    files: {
      ...PHP,
      '.htaccess': `Redirect 308 /moved /new
Redirect /away http://other.test/
RewriteEngine On
RewriteRule ^old$ /new [R,L]
RewriteCond %{REQUEST_FILENAME} !-f
RewriteCond %{REQUEST_FILENAME} !-d
RewriteRule ^ self.php [L]
`,
    },
    redirects: { '/any': '/new', '/old': '/new', '/moved': '/new', '/away': 'http://other.test/' },
  },
  'PHP with nginx': {
    tags: ['php'],
    command: '.kith/server/serve nginx',
    bundled: 'php/server',
    files: PHP,
    redirects: { '/self.php': '/new' },
  },
  'a static site with a proxy': {
    tags: ['nodejs'],
    command: 'node origin.cjs',
    bundled: 'lib/node-site',
    files: {
      '.kith/server/made.json': '{"root":"."}',
      'static.json': '{"proxies":{"/app/":{"origin":"http://${ORIGIN}/"}}}',
      'docs/index.html': '',
      'origin.cjs': `const origin = require('http').createServer((request, response) => {
  if (request.method === 'GET') response.write('data: 1\\n\\n');
  else request.pipe(require('crypto').createHash('sha1').setEncoding('hex')).pipe(response);
}).listen(0, '127.0.0.1', () => {
  process.env.ORIGIN = '127.0.0.1:' + origin.address().port;
  import('./.kith/server/server.mjs');
});`,
    },
  },
  'Django with gunicorn and no buffering router': {
    tags: ['django'],
    command: `PYTHONPATH=.kith/server:.kith/server/own-buffering gunicorn 'kith_wsgi:load("shop")'`,
    bundled: 'python/lib',
    files: {
      'shop.py': `import hashlib, os, time
from django import conf, http, urls
from django.core.wsgi import get_wsgi_application
conf.settings.configure(ROOT_URLCONF="shop", ALLOWED_HOSTS=["*"], SECRET_KEY="x")
def events():
    yield "data: 1\\n\\n"
    while not os.path.exists("app/stop"): time.sleep(0.02)
urlpatterns = [
    urls.path("app/sum.php", lambda request: http.HttpResponse(hashlib.sha1(request.read()).hexdigest())),
    urls.path("app/events.php", lambda request: http.StreamingHttpResponse(events())),
    urls.path("docs", lambda request: http.HttpResponseRedirect(request.build_absolute_uri("/docs/"))),
]
application = get_wsgi_application()
`,
    },
  },
  'Rack with Puma': {
    tags: ['puma'],
    command: 'puma -e production -p $PORT',
    files: { 'config.ru': RACK },
  },
  'Rack with WEBrick': {
    tags: ['puma'],
    command:
      '. .kith/rubylib/webrick-profile.sh; RUBYLIB=lib exec rackup -q -s webrick -E production -o 127.0.0.1 -p $PORT 2>/dev/null',
    bundled: 'ruby/lib',
    folder: 'rubylib',
    files: {
      'config.ru': `${RACK}map('/old') { run ->(_) { [301, { 'location' => '/new' }, []] } }
`,
    },
    redirects: { '/old': '/new' },
  },
};

/** The larger one exceeds every server's buffer, and PHP's `post_max_size`. */
const BODIES = [randomBytes(10), randomBytes(12 * 2 ** 20)];

async function startServer(
  { command, bundled, folder = 'server', files }: WebServer,
  root: string,
  port: number,
): Promise<AsyncDisposable> {
  await writeFiles(root, { ...files, [`.kith/${folder}/mime.types`]: mediaTypes() });
  if (bundled !== undefined)
    await cp(join(import.meta.dirname, '../../../buildpacks', bundled), join(root, '.kith', folder), {
      recursive: true,
    });
  await chmod(root, 0o1777);
  const [file, args, options] = inDyno(root, command, { PORT: String(port), TMPDIR: root });
  // Neither PHP-FPM nor Apache runs as root.
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
  const dyno = spawn(file, args, { ...options, ...user, detached: true });
  const ended = once(dyno, 'exit');
  return {
    async [Symbol.asyncDispose]() {
      await writeFiles(root, { 'app/stop': '' });
      process.kill(-dyno.pid!, 'SIGTERM');
      await ended;
    },
  };
}

for (const [name, server] of Object.entries(SERVERS)) {
  test(
    `${name} reads whole uploads, keeps the scheme in redirects and streams events`,
    { timeout: 120_000, tags: server.tags },
    async () => {
      await using dir = await tempDir();
      const port = await freePort();
      await using _ = await startServer(server, dir.path, port);
      const ask = (path: string, headers: OutgoingHttpHeaders = {}, body?: Buffer) =>
        new Promise<IncomingMessage>((resolve, reject) => {
          const method = body === undefined ? 'GET' : 'POST';
          request(
            {
              signal: AbortSignal.timeout(25_000),
              host: '127.0.0.1',
              port,
              path,
              method,
              headers,
              agent: false,
            },
            resolve,
          )
            .on('error', reject)
            .end(body);
        });
      await eventually(async () => (await ask('/docs')).resume(), { withinMs: 60_000 });

      for (const body of BODIES) {
        for (const framing of [{ 'transfer-encoding': 'chunked' }, { 'content-length': body.length }]) {
          const response = await ask(
            '/app/sum.php',
            { ...framing, 'content-type': 'application/octet-stream' },
            body,
          );
          expect.soft(await text(response), JSON.stringify(framing)).toBe(hash('sha1', body));
        }
      }

      for (const origin of ['https://shop.test', 'https://shop.test:8443', 'http://shop.test']) {
        const [scheme, host] = origin.split('://');
        for (const [path, target] of Object.entries({ '/docs': '/docs/', ...server.redirects })) {
          const { headers } = (await ask(path, { host, 'x-forwarded-proto': scheme })).resume();
          expect.soft(new URL(headers.location ?? '', origin).href, path).toBe(new URL(target, origin).href);
        }
      }

      const events = await ask('/app/events.php');
      expect(String(await once(events, 'data'))).toBe('data: 1\n\n');
      events.destroy();
    },
  );
}
