import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { buffer, text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { addressOfRepository } from '../../../agent/deploys/lib/git-address.ts';
import { downloadSigned } from '../../../cli/lib/deploys/import/platform/downloads.ts';
import { KeptLinks } from '../../../outside/kept-links.ts';
import { send, type SendOptions } from '../../../outside/send.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { freePort } from '../../helpers/free-port.ts';
import { serve, serveProxy } from './servers.ts';

// 0.0.0.0 stands in for a public address: it is not private, and yet leads to the test's servers.
vi.mock('node:dns/promises', () => ({
  lookup(name: string): Promise<unknown> {
    const address = { 'public.example': '0.0.0.0', 'near.example': '127.0.0.1' }[name];
    const missing = Object.assign(new Error(`ENOTFOUND ${name}`), {
      code: 'ENOTFOUND',
      syscall: 'getaddrinfo',
    });
    return address === undefined ? Promise.reject(missing) : Promise.resolve([{ address, family: 4 }]);
  },
}));

const tls = await certificateFor('public.example', 'near.example', 'unknown.example');
const rules = { allowed: ['0.0.0.0', '127.0.0.1'] };
const echo: RequestListener = (request, response) =>
  void text(request).then((body) => response.end(`${request.headers.host?.split(':')[0]} ${body}`));
const via = (port: number, login = ''): Record<string, string> => ({
  http_proxy: `http://${login}127.0.0.1:${port}`,
  HTTPS_PROXY: `http://${login}127.0.0.1:${port}`,
});

async function post(url: string, options: Partial<SendOptions>): Promise<string> {
  const asked = { rules, ca: tls.ca, env: {}, method: 'POST', body: 'hi', ...options };
  const { status, body } = await send(new URL(url), asked);
  return `${status} ${await text(body)}`;
}

test('tunnels HTTPS through the proxy with its login, also to a name that only the proxy can resolve', async () => {
  using server = await serve(echo, tls);
  using proxy = await serveProxy();
  const env = via(proxy.port, 'me:p%40ss@');
  for (const host of ['public.example', 'unknown.example']) {
    expect(await post(`https://${host}:${server.port}`, { env })).toBe(`200 ${host} hi`);
    expect(proxy.asked.at(-1)).toBe(`CONNECT ${host}:${server.port} me:p@ss`);
  }
  await expect(post(`https://other.example:${server.port}`, { env })).rejects.toThrow(/altnames/);
});

test("forwards an admin's plain HTTP, and gives the proxy only the checked address of a member's", async () => {
  using server = await serve(echo);
  using proxy = await serveProxy();
  const [env, port] = [via(proxy.port, 'me:pw@'), server.port];
  const admins = { env, rules: { ...rules, trustsProxy: true } };
  expect(await post(`http://unknown.example:${port}/a`, admins)).toBe('200 unknown.example hi');
  expect(await post(`http://public.example:${port}/a`, { env })).toBe('200 public.example hi');
  await expect(post(`http://unknown.example:${port}/a`, { env })).rejects.toThrow('ENOTFOUND');
  expect(proxy.asked).toEqual([
    `POST http://unknown.example:${port}/a me:pw`,
    `CONNECT 0.0.0.0:${port} me:pw`,
  ]);
});

test('never asks the proxy for a forbidden address, a private one or one in no_proxy', async () => {
  using server = await serve(echo, tls);
  using proxy = await serveProxy();
  const env = via(proxy.port);
  const [near, far] = [`https://near.example:${server.port}`, `https://public.example:${server.port}`];
  await expect(post(near, { env, rules: { allowed: [] } })).rejects.toThrow('belongs to this host');
  expect(await post(near, { env })).toBe('200 near.example hi');
  expect(await post(far, { env: { ...env, no_proxy: '.example' } })).toBe('200 public.example hi');
  expect(proxy.sockets).toEqual([]);
});

test('connects directly if the proxy refuses or is down', async () => {
  using plain = await serve(echo);
  using secure = await serve(echo, tls);
  using proxy = await serveProxy({ refusal: 403 });
  for (const env of [via(proxy.port), via(await freePort())]) {
    for (const url of [`http://public.example:${plain.port}`, `https://public.example:${secure.port}`])
      expect(await post(url, { env, rules: null })).toBe('200 public.example hi');
  }
  expect(proxy.asked).toHaveLength(2);
});

test('does not repeat a POST that may have reached the server through the proxy', async () => {
  let posts = 0;
  using server = await serve((_, response) => {
    posts += 1;
    response.writeHead(504).end();
  });
  using proxy = await serveProxy();
  expect(await post(`http://public.example:${server.port}`, { env: via(proxy.port), rules: null })).toBe(
    '504 ',
  );
  expect([proxy.asked.length, posts]).toEqual([1, 1]);
});

test("reports the proxy's refusal, without its password, if there is no other way", async () => {
  using proxy = await serveProxy({ refusal: 407 });
  const options = { env: via(proxy.port, 'me:secret@'), rules: null };
  await expect(post('https://unknown.example', options)).rejects.toMatchObject({
    message: `the proxy "127.0.0.1:${proxy.port}" failed: it responded with status 407. Check the login in its URL`,
  });
  expect(await post('http://unknown.example', options)).toBe('407 ');
});

test('keeps one connection for several requests, and replaces it once the server closes it', async () => {
  using server = await serve((request, response) => {
    if (request.url === '/last') response.setHeader('Connection', 'close');
    echo(request, response);
  }, tls);
  using kept = new KeptLinks();
  const counts: number[] = [];
  for (const path of ['/', '/', '/last', '/', '/']) {
    expect(await post(`https://near.example:${server.port}${path}`, { kept })).toBe('200 near.example hi');
    counts.push(server.sockets.length);
  }
  expect(counts).toEqual([1, 1, 1, 2, 2]);
});

test('gives up on a silent server, before and during its response', async () => {
  using server = await serve(({ url }, response) => void (url === '/some' && response.write('some')));
  const url = `http://near.example:${server.port}`;
  await expect(post(url, { idleMs: 20 })).rejects.toThrow('timed out');
  await expect(post(`${url}/some`, { idleMs: 20 })).rejects.toThrow('timed out');
});

test('waits for a reader that pauses for longer than the idle limit', async () => {
  const bytes = Buffer.alloc(1_000_000);
  using server = await serve((_, response) => response.end(bytes));
  const { body } = await send(new URL(`http://near.example:${server.port}`), {
    rules,
    env: {},
  });
  await once(body, 'readable');
  await once(body.socket.setTimeout(1), 'timeout');
  expect(await buffer(body)).toHaveLength(bytes.length);
});

test("rejects with the signal's reason", async () => {
  const stop = new AbortController();
  using server = await serve(() => stop.abort(new Error('enough')));
  await expect(post(`http://near.example:${server.port}`, { signal: stop.signal })).rejects.toThrow('enough');
});

test('fails if the server switches to another protocol', async () => {
  using server = await serve(({ socket }) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n');
  });
  await expect(post(`http://near.example:${server.port}`, {})).rejects.toThrow('without an HTTP response');
});

test.for(['identity', 'gzip'])(
  'an import reads the whole of a download in %s whose connection closes first',
  async (encoding) => {
    const bytes = randomBytes(600_000);
    const sent = encoding === 'gzip' ? gzipSync(bytes) : bytes;
    const headers = { Connection: 'close', 'Content-Length': sent.length, 'Content-Encoding': encoding };
    using server = await serve((_, response) => response.writeHead(200, headers).end(sent));
    const url = `http://near.example:${server.port}/slug.tgz`;
    const chunks: Uint8Array[] = [];
    for await (const chunk of downloadSigned(() => Promise.resolve({ url }), { pollMs: 0, env: {} })) {
      chunks.push(chunk);
      await new Promise(setImmediate);
    }
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
  },
);

test('git gets an unresolved name only together with a proxy, and goes directly to a private address', async () => {
  using server = await serve(echo);
  const envOf = async (url: string, env: Record<string, string>): Promise<unknown> =>
    (await addressOfRepository(url, rules, env)).env;
  const env = { HTTP_PROXY: 'http://proxy:1' };
  expect(await envOf('http://unknown.example/a.git', env)).toEqual({ http_proxy: 'http://proxy:1/' });
  expect(await envOf('http://public.example/a.git', env)).toEqual({});
  expect(await envOf(`http://near.example:${server.port}/a.git`, env)).toMatchObject({ no_proxy: '*' });
  for (const other of [
    { no_proxy: 'a' },
    { ...env, no_proxy: 'unknown.example' },
    { https_proxy: 'proxy:1' },
  ])
    await expect(envOf('http://unknown.example/a.git', other)).rejects.toThrow('ENOTFOUND');
});
