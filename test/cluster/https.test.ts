// @module-tag pebble
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { httpsLocation } from '../../agent/api/dashboard/https-location.ts';
import type { HttpsResource } from '../../src/api/certificates/https.ts';
import { Pebble } from '../network/certificates/pebble.ts';
import { eventually } from '../helpers/eventually.ts';
import { SOON, useCluster, WAIT_MS } from './cluster.ts';
import type { DoctorResource } from '../../src/monitoring/problems/doctor.ts';
import { serialShown } from './serial-shown.ts';

const LONG = { timeout: 240_000 };
const WAIT = { withinMs: WAIT_MS, everyMs: 100 };
const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const pebble = new Pebble();

beforeAll(() => pebble.start());
afterAll(() => pebble[Symbol.asyncDispose]());

const https = (): Promise<HttpsResource> => ash.call('/kith/https');

/** Waits until a port serves a certificate for the name: from the given root, or else from Pebble. */
async function serves(url: string, servername: string, ca: string | null): Promise<void> {
  const { hostname: host, port } = new URL(url);
  await eventually(async () => {
    const socket = connect({
      host,
      port: Number(port),
      servername,
      ...(ca === null ? { rejectUnauthorized: false } : { ca }),
    });
    await once(socket, 'secureConnect');
    const shown = socket.getPeerX509Certificate();
    socket.destroy();
    return shown?.checkHost(servername) !== undefined && (ca !== null || shown.issuer.includes('Pebble'));
  }, WAIT);
}

test("the local root and the cluster's CA both verify local names on every host", LONG, async () => {
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  const { ca_cert: ca } = await ash.json<{ ca_cert: string }>(['cluster']);
  const root = (await https()).local_root ?? expect.unreachable();
  expect(await ash.kith(['certs:cluster'])).toContain(root.fingerprint);
  for (const { agent } of cluster.peers) {
    for (const trusted of [root.ca_cert, ca]) {
      await serves(agent.ready.http, 'notes.local', trusted);
      await serves(agent.ready.http, 'kith.local', trusted);
      await serves(agent.ready.api, 'kith.local', trusted);
    }
    const get = async (path: string): Promise<string> =>
      (await fetch(`${agent.ready.api}/trust${path}`)).text();
    expect(await get('')).toContain(root.fingerprint.replaceAll(':', ' '));
    expect(await get('/kith-local.crt')).toBe(root.ca_cert);
    expect(await get('/kith-local.mobileconfig')).toContain(
      new X509Certificate(root.ca_cert).raw.toString('base64'),
    );
  }
});

test('a link for another computer has HTTPS and the fingerprint that a browser shows', LONG, async () => {
  const port = Number(new URL(ash.api).port);
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { fingerprint256: shown } = socket.getPeerCertificate();
  socket.destroy();
  // This address leads to loopback without looking like it.
  const line = ['dashboard', '--host', `http://0.0.0.0:${port}`];
  const env = { KITH_TOKEN: ash.token };
  const { stdout, stderr } = await ash.tryKith(line, { env });
  expect(stdout).toContain(`https://0.0.0.0:${port}/#/sign-in/`);
  expect(stderr).toContain(shown);
});

test('a browser on another computer goes to HTTPS, unless a proxy or tunnel may be between', async () => {
  const { port } = new URL(ash.api);
  const ask = async (url: string, headers = {}, remoteAddress = '192.168.1.9', httpVersion = '1.1') =>
    httpsLocation(
      {
        url,
        httpVersion,
        headers: { host: `kith.local:${port}`, ...headers },
        socket: { remoteAddress, localAddress: '::ffff:192.168.1.7', localPort: Number(port) },
      } as unknown as IncomingMessage,
      () => ({ key: '', cert }),
    );
  const socket = connect({ host: '127.0.0.1', port: Number(port), rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const cert = String(socket.getPeerX509Certificate());
  socket.destroy();
  expect(await ask('/')).toBe(`https://kith.local:${port}/`);
  expect(await ask('/', { host: `192.168.1.7:${port}` })).toBe(`https://192.168.1.7:${port}/`);
  for (const location of [
    ask('/trust/local'),
    ask('/?plain'),
    ask('/', {}, '::ffff:127.0.0.1'),
    ask('/', {}, '192.168.1.9', '1.0'),
    ask('/', { 'x-forwarded-proto': 'https' }),
    ask('/', { 'sec-fetch-mode': 'navigate' }),
    ...['kith.local', `localhost:${port}`, `proxy.example:${port}`, `192.168.1.8:${port}`].map((host) =>
      ask('/', { host }),
    ),
  ])
    expect(await location).toBeNull();
});

test('one command secures all apps and the API on every host', LONG, async () => {
  expect((await ash.tryKith(['https:enable', 'lan'])).stderr).toContain('at least two parts');
  const { ca_cert: root } = await ash.json<HttpsResource>(['https:enable', '*.Home.lan']);
  await ash.kith(['apps:create', 'shop', '--no-remote']);
  await ash.kith(['domains:add', 'api.shop.home.lan', '-a', 'shop']);
  for (const { agent } of cluster.peers) {
    await serves(agent.ready.http, 'shop.home.lan', root);
    await serves(agent.ready.http, 'api.shop.home.lan', root);
    await serves(agent.ready.api, 'kith.home.lan', root);
  }
  expect(await ash.kith(['open', '-a', 'shop'])).toMatch(/^https:\/\/shop\.home\.lan:\d+\//);
});

test("clients that pin the cluster's CA still reach a host by its name under the domain", LONG, async () => {
  const { ca_cert: ca } = await ash.json<{ ca_cert: string }>(['cluster']);
  const { hostname: host, port } = new URL(ash.agent.ready.api);
  const socket = connect({
    host,
    port: Number(port),
    servername: 'ash.home.lan',
    ca,
    checkServerIdentity: () => undefined,
  });
  await once(socket, 'secureConnect');
  expect(socket.authorized).toBe(true);
  socket.destroy();
});

test('the page and both downloads carry the root, and need no token', LONG, async () => {
  const get = async (path: string): Promise<string> =>
    (await fetch(`${birch.agent.ready.api}/trust${path}`)).text();
  const root = new X509Certificate(await get('/kith.crt'));
  expect(root.fingerprint256).toBe((await https()).fingerprint);
  expect(await get('')).toContain(root.fingerprint256.replaceAll(':', ' '));
  expect(await get('/kith.mobileconfig')).toContain(root.raw.toString('base64'));
});

test('enabling the domain again keeps its root', LONG, async () => {
  const before = await https();
  await ash.kith(['https:disable']);
  expect(await ash.json(['https:enable', '*.Home.lan'])).toEqual(before);
});

test("a webhook proves an app's wildcard domain, and removes its record", LONG, async () => {
  const calls: string[] = [];
  await using webhook = createServer((request, response) => {
    void json(request).then(async (body) => {
      const { fqdn: host, value } = body as { fqdn: string; value: string };
      calls.push(`${request.url} ${host} ${request.headers.authorization}`);
      if (request.url === '/dns/present')
        await fetch(`${pebble.dnsApi}/set-txt`, { method: 'POST', body: JSON.stringify({ host, value }) });
      response.end();
    });
  });
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const url = `http://a:b@127.0.0.1:${(webhook.address() as AddressInfo).port}/dns`;
  const setHook = ['acme:dns:set', 'example.org', '--webhook', url, '--delay', '0'];
  await ash.kith(['networks:allow', '127.0.0.1']);
  await ash.kith(['acme:set', '--agree', '--directory', pebble.directory, '--ca', pebble.caFile]);
  await ash.kith(setHook);
  await ash.kith(['domains:clear', '-a', 'shop']);
  await ash.kith(['domains:add', '*.example.org', '-a', 'shop']);
  await ash.kith(['certs:auto:enable', '--wait', '-a', 'shop']);
  await serves(birch.agent.ready.http, 'any.example.org', null);
  await expect
    .poll(() => new Set(calls), SOON)
    .toEqual(
      new Set(
        ['present', 'cleanup'].map((action) => `/dns/${action} _acme-challenge.example.org. Basic YTpi`),
      ),
    );
  await ash.kith(['networks:refuse', '127.0.0.1']);
  expect((await ash.tryKith(setHook)).stderr).toContain('networks:allow');
});

test(
  'a command proves a public cluster domain, once it is installed',
  { ...LONG, tags: ['curl'] },
  async () => {
    const enable = ['https:enable', 'home.example.com', '--public', '--confirm', 'home.lan'];
    await ash.kith(['acme:dns:set', 'example.com', '--command', '--delay', '0']);
    await ash.kith(enable);
    await eventually(async () => (await https()).failure?.includes('must be executable') === true, WAIT);
    const script = `#!/bin/sh
[ "$1" = cleanup ] || printf '{"host":"%s","value":"%s"}' "$2" "$3" | curl -fsS --noproxy '*' -d @- ${pebble.dnsApi}/set-txt\n`;
    for (const { dir } of cluster.peers) writeFileSync(join(dir, 'dns-hook'), script, { mode: 0o700 });
    await ash.kith(enable);
    for (const { agent } of cluster.peers) {
      await serves(agent.ready.http, 'shop.home.example.com', null);
      await serves(agent.ready.api, 'kith.home.example.com', null);
    }
    await expect.poll(https, SOON).toMatchObject({ public: true, failure: null });
  },
);

test('doctor warns about a removed host until the root is replaced', LONG, async () => {
  await ash.kith(['https:enable', 'home.lan', '--confirm', 'home.example.com']);
  const before = await https();
  await ash.kith(['peers:remove', 'birch', '--confirm', 'birch']);
  const { problems } = await ash.call<DoctorResource>('/kith/doctor');
  expect(problems.map(({ id }) => id)).toContain('https_key_exposed');
  const after = await ash.json<HttpsResource>(['https:rotate', '--confirm', 'home.lan']);
  expect(after.exposed_to).toEqual([]);
  expect(after.fingerprint).not.toBe(before.fingerprint);
  await serves(ash.agent.ready.http, 'shop.home.lan', after.ca_cert);
});

test('a theft gives a public cluster domain a new certificate', { ...LONG, tags: ['curl'] }, async () => {
  const name = 'shop.home.example.com';
  await ash.kith(['https:enable', 'home.example.com', '--public', '--confirm', 'home.lan']);
  await expect.poll(https, SOON).toMatchObject({ exposed_to: [] });
  await serves(ash.agent.ready.http, name, null);
  const before = await serialShown(ash, name);
  await ash.kith(['peers:remove', 'birch', '--stolen', '--confirm', 'birch']);
  await eventually(async () => (await serialShown(ash, name)) !== before, WAIT);
  await serves(ash.agent.ready.http, name, null);
});
