// @module-tag nodejs
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { freePort } from '../../agent/boot/network/ports.ts';
import { eventually } from '../helpers/eventually.ts';
import { answers, formationMet } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { pushEcho } from './echo-app.ts';
import type { Peer } from './peer.ts';

const TEST_MS = 480_000;
const APP = 'echo';
const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');

test("every peer routes to an app's only dyno", { timeout: TEST_MS }, async () => {
  await pushEcho(ash, APP, join(cluster.dir, 'source'));
  for (const peer of cluster.peers) {
    await formationMet(peer, APP, 1);
    await answers(peer, APP, /^one/);
  }
  for (const peer of cluster.peers)
    expect(await ask(peer, '/')).toMatchObject({ status: 200, text: 'one web.1 -' });
});

test(
  "the app receives Heroku's headers, and the client receives the app's headers",
  { timeout: TEST_MS },
  async () => {
    const forwarded = { 'x-forwarded-for': '203.0.113.9' };
    expect(await ask(birch, '/headers', forwarded)).toMatchObject({ status: 403 });
    await ash.kith(['cluster:set', 'private-names=off']);
    for (const peer of cluster.peers) {
      expect((await ask(peer, '/', forwarded)).status).toBe(200);
      const { text, headers } = await ask(peer, '/headers', forwarded);
      const seen = JSON.parse(text) as Record<string, string>;
      expect(seen).toMatchObject({
        host: `${APP}.localhost`,
        'x-forwarded-for': '203.0.113.9, 127.0.0.1',
        'x-forwarded-proto': 'http',
        'x-forwarded-port': new URL(peer.agent.ready.http).port,
        via: expect.stringMatching(/^1\.1 \w/),
        'x-request-id': expect.stringMatching(/^[\da-f-]{36}$/),
        'x-request-start': expect.stringMatching(/^\d{13}$/),
      });
      expect(headers.via).toMatch(/^1\.1 /);
    }
  },
);

test(
  'every peer compresses for a new app, and follows rules for responses',
  { timeout: TEST_MS },
  async () => {
    const headersAt = async (peer: Peer): Promise<unknown> =>
      (await ask(peer, '/page', { 'accept-encoding': 'gzip' })).headers;
    const checkAll = async (check: (headers: unknown) => void): Promise<void> => {
      for (const peer of cluster.peers) check(await headersAt(peer));
    };
    await checkAll((headers) => expect(headers).toHaveProperty('content-encoding', 'gzip'));
    await ash.kith(['routing:set', 'compression=off', 'header:X-Frame-Options=DENY', '-a', APP]);
    await checkAll((headers) =>
      expect(headers).toMatchObject({ 'content-length': '5000', 'x-frame-options': 'DENY' }),
    );
    await ash.kith(['routing:unset', 'compression', 'header:X-Frame-Options', '-a', APP]);
  },
);

test("every peer asks for an app's login, and redirects its domain", { timeout: TEST_MS }, async () => {
  const rules = { 'basic-auth:ada': 'secret', 'redirect:www.example.com': 'example.com', allow: 'home' };
  expect(await ash.kith(['domains:add', 'www.example.com', '-a', APP])).toContain(
    'A custom domain is public',
  );
  await ash.kith(['routing:set', ...Object.entries(rules).map((rule) => rule.join('=')), '-a', APP]);
  const checkAll = async (status: number): Promise<void> => {
    for (const peer of cluster.peers) expect((await ask(peer, '/')).status).toBe(status);
  };
  await checkAll(401);
  for (const peer of cluster.peers) {
    const { text } = await ask(peer, '/headers', { authorization: `Basic ${btoa('ada:secret')}` });
    expect(JSON.parse(text)).toMatchObject({ 'remote-user': 'ada' });
    expect((await ask(peer, '/a', { host: 'www.example.com' })).headers.location).toBe(
      'http://example.com/a',
    );
  }
  await ash.kith(['routing:unset', ...Object.keys(rules), '-a', APP]);
  await ash.kith(['domains:remove', 'www.example.com', '-a', APP]);
  await checkAll(200);
});

test(
  'every peer streams request and response bodies without buffering them',
  { timeout: TEST_MS },
  async () => {
    for (const peer of cluster.peers) {
      const call = open(peer, '/echo', { 'transfer-encoding': 'chunked' }, 'POST');
      call.write('first');
      const [response] = (await once(call, 'response')) as [IncomingMessage];
      response.setEncoding('utf8');
      expect(await once(response, 'data')).toEqual(['first']);
      call.write('second');
      expect(await once(response, 'data')).toEqual(['second']);
      call.end();
      response.resume();
      await once(response, 'end');
    }
  },
);

test('a WebSocket works through every peer', { timeout: TEST_MS }, async () => {
  for (const peer of cluster.peers) {
    const { host } = new URL(peer.agent.ready.http);
    const socket = new WebSocket(`ws://${host}/chat`, { headers: { host: `${APP}.localhost` } });
    await once(socket, 'open');
    for (const word of ['one', 'two']) {
      socket.send(word);
      const [data] = (await once(socket, 'message')) as [Buffer];
      expect(data.toString()).toBe(`web.1: ${word}`);
    }
    socket.close();
    await once(socket, 'close');
  }
});

test('APP.local and kith.local work on a port that the cluster opens', { timeout: TEST_MS }, async () => {
  const own = new URL(ash.agent.ready.http).port;
  const apiPort = new URL(ash.agent.ready.api).port;
  expect((await ask(birch, '/', { host: `${APP}.local` })).status).toBe(200);
  expect((await ask(ash, '/apps', { host: `kith.local:${own}` })).headers.location).toBe(
    `http://kith.local:${apiPort}/apps`,
  );
  expect((await ask(ash, '/', { host: 'kith.local' })).headers.location).toBe(
    `https://kith.local:${apiPort}/`,
  );
  expect((await ash.tryKith(['cluster:set', `web-ports=${apiPort},443`])).stderr).toContain(
    'the agent on "ash" uses it',
  );
  expect((await ash.tryKith(['cluster:set', 'web-ports=80'])).stderr).toContain('Use two different ports');

  // The three peers share a host, so ash keeps its own port, and one of them gets the other.
  const free = await freePort('127.0.0.1');
  const { stderr } = await birch.tryKith(['cluster:set', `web-ports=${own},${free}`, 'local-names=off']);
  expect(stderr).toMatch(
    new RegExp(`"birch" does not serve apps on the cluster's port ${own}: node \\(pid \\d+\\) uses it`),
  );
  expect((await ask(birch, '/', { host: `${APP}.local` })).status).toBe(404);
  expect((await ask(birch, '/')).status).toBe(200);
  await ash.kith(['cluster:set', 'web-ports=off']);
});

test('every peer routes a custom domain until it is removed', { timeout: TEST_MS }, async () => {
  expect((await ask(birch, '/', { host: 'www.example.com' })).status).toBe(404);
  await birch.kith(['domains:add', 'www.example.com', '-a', APP]);
  for (const peer of cluster.peers) {
    expect((await ask(peer, '/', { host: 'www.example.com:8001' })).status).toBe(200);
  }
  expect(await cedar.kith(['domains', '-a', APP])).toContain('www.example.com');
  await cedar.kith(['domains:remove', 'www.example.com', '-a', APP]);
  expect((await ask(ash, '/', { host: 'www.example.com' })).status).toBe(404);
});

test('the receiving peer logs one router line per request', { timeout: TEST_MS }, async () => {
  const { headers } = await ask(cedar, '/?q=1', { 'x-request-id': 'a-request-of-mine-0001' });
  expect(headers).toBeDefined();
  const line = await eventually(
    async () => {
      const lines = await birch.kith(['logs', '-n', '200', '--dyno', 'router', '-a', APP]);
      return lines.split('\n').find((text) => text.includes('a-request-of-mine-0001'));
    },
    { withinMs: WAIT_MS },
  );
  expect(line).toMatch(
    /heroku\[router\]: at=info method=GET path="\/\?q=1" host=echo\.localhost request_id=a-request-of-mine-0001 fwd="127\.0\.0\.1" dyno=web\.1 connect=\d+ms service=\d+ms status=200 bytes=\d+ protocol=http$/,
  );
});

test(
  'explains errors for an unknown app, maintenance mode, no web dynos and a crashed app',
  { timeout: TEST_MS },
  async () => {
    expect(await ask(cedar, '/', { host: 'nobody.localhost' })).toMatchObject({
      status: 404,
      text: expect.stringContaining('No such app'),
    });

    await ash.kith(['maintenance:on', '-a', APP]);
    await answersWith('H80');
    await birch.kith(['maintenance:off', '-a', APP]);
    expect((await ask(cedar, '/')).status).toBe(200);

    await ash.kith(['ps:scale', 'web=0', '-a', APP]);
    await answersWith('H14');
    await ash.kith(['config:set', 'GREETING=crash', '-a', APP]);
    await ash.kith(['ps:scale', 'web=1', '-a', APP]);
    await ash.tryKith(['releases:retry', '--force', '-a', APP]);
    await answersWith('H10');
  },
);

/** Waits until every peer responds with this error code and the code appears in the app's log. */
async function answersWith(code: string): Promise<void> {
  for (const peer of cluster.peers) {
    await eventually(
      async () => {
        const { status } = await ask(peer, `/${code}-${peer.name}`);
        if (status !== 503) throw new Error(`"${peer.name}" answered ${status}`);
        const lines = await ash.kith(['logs', '-n', '200', '--dyno', 'router', '-a', APP]);
        return lines
          .split('\n')
          .some((line) => line.includes(`code=${code}`) && line.includes(`path="/${code}-${peer.name}"`));
      },
      { withinMs: WAIT_MS, everyMs: 200 },
    );
  }
}

type Answer = {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
};

function open(peer: Peer, path: string, headers: Readonly<Record<string, string>> = {}, method = 'GET') {
  const { hostname, port } = new URL(peer.agent.ready.http);
  return request({
    hostname,
    port,
    path,
    method,
    headers: { host: `${APP}.localhost`, ...headers },
    agent: false,
    signal: AbortSignal.timeout(WAIT_MS),
  });
}

async function ask(
  peer: Peer,
  path: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const call = open(peer, path, headers);
  call.end();
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  response.setEncoding('utf8');
  let text = '';
  for await (const chunk of response) text += String(chunk);
  return { status: response.statusCode ?? 0, headers: response.headers, text };
}
