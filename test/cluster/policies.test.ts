// @module-tag python
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request, type IncomingMessage } from 'node:http';
import { request as secureRequest, type RequestOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { answers, deploy, formationMet, writeApp } from './apps.ts';
import { SOON, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Traffic } from './traffic.ts';

const LONG = { timeout: 300_000 };
const APP = 'shop';
const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const source = join(cluster.dir, 'source');

const kith = (...args: string[]): Promise<string> => ash.kith([...args, '-a', APP]);

async function ask(peer: Peer, options: RequestOptions = {}, cookie = ''): Promise<Record<string, unknown>> {
  const { port } = new URL(peer.agent.ready.http);
  const headers = { host: `${APP}.localhost:${port}`, cookie };
  const send = options.protocol === 'https:' ? secureRequest : request;
  const call = send({
    host: '127.0.0.1',
    port,
    headers,
    agent: false,
    rejectUnauthorized: false,
    ...options,
  }).end();
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  return { ...response.headers, status: response.statusCode, body: await text(response) };
}

/** The responses to 100 fixed sessions. */
async function sessions(peer: Peer): Promise<readonly unknown[]> {
  const bodies: unknown[] = [];
  for (let at = 0; at < 100; at += 1)
    bodies.push((await ask(peer, {}, `heroku-session-affinity=${String(at).padStart(36, '0')}.0`)).body);
  return bodies;
}

test('one canary is promoted and a crashing one aborted without a failed request', LONG, async () => {
  await deploy(ash, APP, writeApp(source));
  await kith('ps:scale', 'web=2');
  for (const peer of cluster.peers) await answers(peer, APP, /^one/);
  const traffic = new Traffic(cluster.peers, APP);
  onTestFinished(() => traffic.stop());
  await kith('ps:canary', 'next=5%');
  await deploy(birch, APP, writeApp(source, 'two'));
  await kith('ps:wait');
  await expect
    .poll(() => kith('ps'), SOON)
    .toMatch(/web\.101: up .*, canary v4.*\nCanary v4 gets 5% of requests; v3 gets the rest/);
  await kith('ps:canary', 'v4=20%');
  await kith('features:enable', 'http-session-affinity');
  for (const peer of cluster.peers) {
    await formationMet(peer, APP, 3);
    expect(await ask(peer)).toHaveProperty('set-cookie');
  }
  await expect
    .poll(async () => new Set(await sessions(ash)), SOON)
    .toEqual(new Set(['one web.1 -', 'one web.2 -', 'two web.101 -']));
  await expect
    .poll(async () => (await sessions(ash)).join() === (await sessions(birch)).join(), SOON)
    .toBe(true);
  await kith('ps:canary', '--promote');
  await formationMet(ash, APP, 2, (dynos) => dynos.every(({ release }) => release.version === 4));

  await kith('ps:canary', 'next=50%');
  writeFileSync(join(source, 'Procfile'), 'web: exit 1\n');
  await expect(deploy(ash, APP, source)).rejects.toThrow('v5 failed');
  await traffic.more(20);
  expect(await kith('ps:canary')).toContain('Canary v5 will get 50% of requests once it is up');
  await kith('ps:canary', '--abort');
  await formationMet(ash, APP, 2, (dynos) => dynos.every(({ release }) => release.version === 6));
  await answers(birch, APP, /^two/);
  expect(traffic.failures).toEqual([]);
});

test('another peer redirects to HTTPS and sends HSTS', LONG, async () => {
  await kith('https:hsts', '5m', '--subdomains');
  await kith('https:redirect', 'on');
  const location = `https://${APP}.localhost:${new URL(birch.agent.ready.http).port}/a?b`;
  expect(await ask(birch, { path: '/a?b' })).toMatchObject({ status: 301, location });
  expect(await ask(birch, { method: 'POST' })).toMatchObject({ status: 308 });
  expect(await ask(birch, { protocol: 'https:' })).toMatchObject({
    status: 200,
    'strict-transport-security': 'max-age=300; includeSubDomains',
  });
  await expect.poll(() => kith('logs'), SOON).toContain('status=308');
  await kith('https:redirect', 'off');
});

test('custom pages are refreshed, and outlast their server and a restart of the host', LONG, async () => {
  let edition = 'früh';
  const server = createServer(({ url }, response) => response.end(`${url} ${edition}`)).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const shows = (page: string): Promise<void> =>
    expect.poll(() => ask(birch), SOON).toMatchObject({ status: 503, body: expect.stringContaining(page) });
  await kith('ps:scale', 'web=0');
  await kith('config:set', `ERROR_PAGE_URL=${origin}/error`, `MAINTENANCE_PAGE_URL=${origin}/pause`);
  await shows('/error früh');
  edition = 'spät';
  await kith('maintenance:on');
  await shows('/pause spät');
  server.close();
  await birch.stop();
  await birch.start();
  await shows('/pause spät');
  await expect
    .poll(() => kith('logs'), SOON)
    .toContain('Cannot fetch MAINTENANCE_PAGE_URL on birch, so the last copy is used');
  await kith('config:unset', 'MAINTENANCE_PAGE_URL');
  await shows('Offline for Maintenance');
});
