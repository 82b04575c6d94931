// Serves a folder over HTTP, configured by static.json. The build writes the root and fallback page to `made.json`.
import { readFileSync, realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Files } from './files.mjs';
import { openPasswords } from './htpasswd.mjs';
import { pass } from './proxy.mjs';
import { readSite } from './read-site.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const app = join(here, '..', '..');
const { env } = process;
const made = JSON.parse(readFileSync(join(here, 'made.json'), 'utf8'));
const site = readSite(join(app, 'static.json'), env);
// Right after an awaited `realpath`, Node 24.24 drops uncaught errors, so a failed `listen` would exit with 0 and no message.
const files = new Files(realpathSync(join(app, made.root)), site);
const isWelcome = site.basicAuth ? openPasswords(passwordLines()) : () => true;

function passwordLines() {
  const { BASIC_AUTH_USERNAME: name, BASIC_AUTH_PASSWORD: password } = env;
  if (name !== undefined && password === undefined)
    console.error('The user in BASIC_AUTH_USERNAME cannot sign in until you set BASIC_AUTH_PASSWORD');
  const own = name === undefined || password === undefined ? [] : [`${name}:${password}`];
  try {
    return [...readFileSync(resolve(app, site.htpasswd), 'utf8').split('\n'), ...own];
  } catch {
    return own;
  }
}

async function answer(request, response) {
  // Collapse leading slashes, or a redirect to this path would point to another host.
  const [rawPath, ...query] = request.url.replace(/^\/+/, '/').split('?');
  const search = query.length > 0 ? `?${query.join('?')}` : '';
  const path = decode(rawPath);
  if (path === null) return response.writeHead(400).end('Bad request\n');
  const headers = site.headers.find(({ pattern }) => pattern.test(path));
  for (const [name, value] of headers?.values ?? []) response.setHeader(name, value);

  const scheme = request.headers['x-forwarded-proto'] ?? 'http';
  const host = (request.headers.host ?? '').replace(/:\d+$/, '').toLowerCase();
  const redirect = (location, status = 301) => response.writeHead(status, { location }).end();
  if (site.httpsOnly && scheme !== 'https') return redirect(`https://${host}${rawPath}${search}`);
  if (site.canonicalHost !== '' && host !== site.canonicalHost)
    return redirect(`${scheme}://${site.canonicalHost}${rawPath}${search}`);
  if (!isWelcome(request.headers.authorization))
    return response.writeHead(401, { 'www-authenticate': 'Basic realm="Restricted"' }).end('Unauthorized\n');

  const isRead = request.method === 'GET' || request.method === 'HEAD';
  const found = isRead ? await files.find(path) : null;
  if (found === 'folder') return redirect(`${rawPath}/${search}`);
  if (found !== null) return files.send(request, response, found);
  const proxy = site.proxies.find(({ prefix }) => rawPath.startsWith(prefix));
  // A path with `..` could escape the configured upstream path.
  if (proxy !== undefined && !path.split('/').includes('..')) return pass(request, response, proxy);
  const moved = site.redirects.find((one) => one.path === path);
  if (moved !== undefined) return redirect(moved.url, moved.status);
  if (!isRead) return response.writeHead(405, { allow: 'GET, HEAD' }).end();
  const page = await pageFor(request, path);
  if (page !== null) return files.send(request, response, page);
  const lost = await fileAt(site.errorPage);
  if (lost !== null) return files.send(request, response, lost, 404);
  return response.writeHead(404, { 'content-type': 'text/plain' }).end('Not found\n');
}

/** The matching route's file or, for page requests, the fallback page of a single-page app. */
async function pageFor(request, path) {
  const route = site.routes.find(({ pattern }) => pattern.test(path));
  if (route !== undefined) return await fileAt(route.file);
  const wantsPage = /text\/html|\*\/\*/.test(request.headers.accept ?? '*/*') && !/\.[a-z0-9]+$/i.test(path);
  return made.fallback !== undefined && wantsPage ? await fileAt(made.fallback) : null;
}

async function fileAt(name) {
  const found = await files.find(`/${name.replace(/^\/+/, '')}`);
  return found === 'folder' ? null : found;
}

function decode(path) {
  try {
    return decodeURIComponent(path);
  } catch {
    return null;
  }
}

// Accepts every head that the router forwards, such as one with another app's large cookies.
const server = createServer({ maxHeaderSize: 132 * 1024 }, (request, response) => {
  answer(request, response).catch((error) => {
    console.error(error);
    if (!response.headersSent) response.writeHead(500);
    response.end();
  });
});
server.keepAliveTimeout = 95_000;
// Node would end a proxied upload after five minutes. The router ends those that stall.
server.requestTimeout = 0;
server.listen(Number(env.PORT), () => console.log(`Serving "${made.root}" on port ${env.PORT}`));
process.once('SIGTERM', () => {
  server.close(() => process.exit(0));
  server.closeIdleConnections?.();
});
