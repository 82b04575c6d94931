import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { createClusterCa, createDomainCa, issueLeaf, type PemPair } from '../../agent/api/ca.ts';
import { serveOnePort } from '../../agent/api/one-port.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { peerOf } from './resources.ts';
import { fakeWorld, runKith } from './run-kith.ts';
import { parseHost } from '../../cli/lib/api/endpoint.ts';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { successorMark } from '../../src/lib/names/successor-mark.ts';

async function pairOf(ca: PemPair) {
  const leaf = await issueLeaf(ca, []);
  return { key: leaf.keyPem, cert: `${leaf.certPem}\n${ca.certPem}` };
}

/** An API port that speaks HTTP and TLS as an agent's does, and records how each token arrived. */
async function stage(peers: readonly unknown[] = [], address = '127.0.0.1') {
  const home = await tempDir();
  const ca = await createClusterCa();
  const state = { pair: (await pairOf(ca)) as Awaited<ReturnType<typeof pairOf>> | null, peers, ca };
  const tokens: string[] = [];
  const server = createServer((request, response) => {
    const token = request.headers.authorization?.replace('Bearer ', '');
    if (token !== undefined) tokens.push(`${'encrypted' in request.socket ? 'tls' : 'plain'} ${token}`);
    const answers: Record<string, unknown> = {
      '/account': { email: 'ada@x' },
      '/kith/cluster': { id: 'c1', ca_cert: state.ca.certPem },
      '/kith/peers': state.peers,
    };
    response.setHeader('connection', 'close').end(JSON.stringify(answers[request.url ?? ''] ?? []));
  });
  serveOnePort(server, {
    tls: () => state.pair,
    onRendezvous: (socket) => socket.destroy(),
    log: pino({ enabled: false }),
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `${address}:${(server.address() as AddressInfo).port}`;
  return {
    host,
    home: home.path,
    ca,
    state,
    fingerprint: new X509Certificate(ca.certPem).fingerprint256,
    /** The ways in which tokens arrived since the last call. */
    seen: () => [...new Set(tokens.splice(0))],
    kith: (line: string, stdin = 'secret', env = {}) =>
      runKith(line.split(' '), { env: { HOME: home.path, ...env }, stdin }),
    saved: async () =>
      JSON.parse(await readFile(join(home.path, '.config/kith/hosts.json'), 'utf8')).hosts[`http://${host}`],
    async [Symbol.asyncDispose]() {
      server.close();
      await home[Symbol.asyncDispose]();
    },
  };
}

test('a login uses TLS and shows the fingerprint, and so does every way to name its peer', async () => {
  await using peer = await stage();
  const login = await peer.kith(`login ${peer.host}`);
  expect(login).toMatchObject({ status: 0, stderr: expect.stringContaining(peer.fingerprint) });
  for (const line of [
    'apps',
    `apps --host ${peer.host}`,
    `apps --host http://${peer.host}`,
    `login http://${peer.host}`,
  ])
    expect((await peer.kith(line)).status).toBe(0);
  expect((await peer.kith('apps', '', { KITH_HOST: peer.host, KITH_TOKEN: 'other' })).status).toBe(0);
  expect(peer.seen()).toEqual(['tls secret', 'tls other']);
});

test('on loopback, http:// and KITH_HOST without a login keep using plain HTTP, until a login names no protocol', async () => {
  await using peer = await stage();
  expect(await peer.kith('apps', '', { KITH_HOST: peer.host, KITH_TOKEN: 'secret' })).toMatchObject({
    status: 0,
    stderr: '',
  });
  await peer.kith(`login http://${peer.host}`);
  await peer.kith('apps');
  expect(peer.seen()).toEqual(['plain secret']);
  await peer.kith('login');
  await peer.kith('apps');
  expect(peer.seen()).toEqual(['tls secret']);
});

test('at a terminal, Enter returns to a cluster with its saved token, unless the CA is another', async () => {
  await using peer = await stage();
  await using other = await stage();
  const pressEnter = (): Promise<number> => {
    const world = fakeWorld({ env: { HOME: peer.home }, stdin: '\r' });
    Object.assign(world.stdin, { isTTY: true });
    return runCli(['login', peer.host], world);
  };
  await peer.kith(`login ${peer.host}`);
  await peer.kith(`login ${other.host}`, 'other');
  expect((await peer.kith(`login ${peer.host}`, '')).stderr).toContain('No token was given');
  expect(await pressEnter()).toBe(0);
  expect((await peer.kith('auth:token')).stdout).toBe('secret\n');

  peer.seen();
  peer.state.pair = await pairOf(await createClusterCa());
  expect(await pressEnter()).toBe(2);
  expect(peer.seen()).toEqual([]);
});

/** It leads to loopback without looking like it. */
const FAR = '0.0.0.0';

test('a bare address means TLS, and the refusal of its certificate names steps that work in CI', async () => {
  await using peer = await stage([], FAR);
  const env = { KITH_HOST: peer.host, KITH_TOKEN: 'secret' };
  for (const { status, stderr } of [
    await peer.kith('apps', '', env),
    await peer.kith(`apps --host ${peer.host}`, '', env),
  ])
    expect([status, stderr]).toEqual([1, expect.stringContaining(`kith login ${peer.host} --fingerprint`)]);
  expect(peer.seen()).toEqual([]);
  expect((await peer.kith(`login --fingerprint ${peer.fingerprint}`, 'secret', env)).status).toBe(0);
  expect((await peer.kith('apps', '', env)).status).toBe(0);
  expect(peer.seen()).toEqual(['tls secret']);
  expect((await peer.kith('logout', '', env)).status).toBe(0);
});

test('a name that begins like a loopback address means TLS', () => {
  expect(parseHost('127.example.com', { HOME: '/nowhere' })).toMatchObject({
    base: 'https://127.example.com:5001',
  });
});

test('a login with http:// stays plain, but its bare address means TLS', async () => {
  await using peer = await stage([], FAR);
  await peer.kith(`login http://${peer.host}`);
  expect((await peer.kith('apps')).status).toBe(0);
  expect(peer.seen()).toEqual(['plain secret']);
  expect((await peer.kith(`apps --host ${peer.host}`)).status).toBe(0);
  expect(peer.seen()).toEqual(['tls secret']);
});

test('a login at a bare address never falls back to plain HTTP', async () => {
  await using peer = await stage([], FAR);
  peer.state.pair = null;
  const login = await peer.kith(`login ${peer.host}`);
  expect(login).toMatchObject({ status: 1, stderr: expect.stringContaining(`http://${peer.host}`) });
  expect(peer.seen()).toEqual([]);
});

test('git gets no token of a login with TLS for a plain remote, and does not ask for one', async () => {
  await using peer = await stage([], FAR);
  await peer.kith(`login ${peer.host}`);
  expect(await peer.kith('git:credentials get', `protocol=http\nhost=${peer.host}\n`)).toMatchObject({
    stdout: 'quit=1\n',
    stderr: expect.stringContaining('kith git:remote'),
  });
});

test('a pinned login never goes back to HTTP until the user logs out', async () => {
  await using peer = await stage();
  await peer.kith(`login ${peer.host}`);
  peer.seen();
  peer.state.pair = null;
  for (const line of ['apps', `login ${peer.host}`, `login http://${peer.host}`])
    expect((await peer.kith(line, 'new')).status).toBe(1);
  expect(peer.seen()).toEqual([]);
  await peer.kith(`logout ${peer.host}`);
  expect((await peer.kith(`login ${peer.host}`)).status).toBe(0);
});

test("the pin also guards a login at another address of the cluster's peers", async () => {
  await using second = await stage();
  await using first = await stage([peerOf({ addresses: { mesh: [], api: second.host, http: null } })]);
  await first.kith(`login ${first.host}`);
  expect((await first.kith(`login ${second.host}`)).status).toBe(1);
  second.state.pair = null;
  expect(await first.kith(`login ${second.host}`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`kith logout ${first.host}`),
  });
  expect(second.seen()).toEqual([]);
  second.state.pair = await pairOf(first.ca);
  expect((await first.kith(`login http://${second.host}`)).status).toBe(0);
  expect(second.seen()).toEqual(['tls secret']);
});

test("logging out at another peer's address ends the pinned login", async () => {
  await using second = await stage();
  await using first = await stage([peerOf({ addresses: { mesh: [], api: second.host, http: null } })]);
  await first.kith(`login ${first.host}`);
  expect((await first.kith(`apps --host ${second.host}`)).stderr).toContain(`kith logout ${second.host}`);
  expect((await first.kith(`logout ${second.host}`)).stdout).toBe(`Logged out of ${first.host}\n`);
  expect(await first.saved()).toBeUndefined();
});

test('git says why it cannot reach a pinned peer', async () => {
  await using peer = await stage();
  await peer.kith(`login ${peer.host}`);
  peer.seen();
  peer.state.pair = await pairOf(await createClusterCa());
  const helper = `alias.remote-kith=!${join(import.meta.dirname, '../../cli/kith')} git:transport`;
  const listing = promisify(execFile)(
    'git',
    ['-c', helper, 'ls-remote', `kith::http://${peer.host}/blog.git`],
    {
      cwd: peer.home,
      env: { PATH: process.env['PATH'], HOME: peer.home },
    },
  );
  await expect(listing).rejects.toThrow("not from your cluster's CA");
  expect(peer.seen()).toEqual([]);
});

test('another CA never gets the saved token, and a new token only after a warning', async () => {
  await using peer = await stage();
  await peer.kith(`login ${peer.host}`);
  peer.seen();
  const other = await createClusterCa();
  peer.state.pair = await pairOf(other);
  for (const line of ['apps', `login ${peer.host}`])
    expect(await peer.kith(line)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`kith logout ${peer.host}`),
    });
  expect(peer.seen()).toEqual([]);
  expect(await peer.kith(`login ${peer.host}`, 'new')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('has another CA'),
  });
  expect((await peer.saved()).pin.trim()).toBe(other.certPem.trim());
});

test('after the CA was replaced, its fingerprint keeps the token and renews all pins and the CA file', async () => {
  await using peer = await stage();
  const alias = peer.host.replace('127.0.0.1', 'localhost');
  for (const host of [alias, peer.host]) await peer.kith(`login ${host}`);
  const [next, office] = [await createClusterCa(), await createDomainCa('office.lan')];
  const file = join(peer.home, '.config/kith/ca-c1.pem');
  await writeFile(file, `${peer.ca.certPem}\n${office.certPem}\n`);
  Object.assign(peer.state, { ca: next, pair: await pairOf(next) });
  peer.seen();
  expect((await peer.kith('apps')).stderr).toContain(`kith login ${peer.host} --fingerprint SHA256`);
  expect((await peer.kith(`login ${peer.host}`, '')).status).toBe(2);
  expect(peer.seen()).toEqual([]);
  const { fingerprint256 } = new X509Certificate(next.certPem);
  expect((await peer.kith(`login ${peer.host} --fingerprint ${fingerprint256}`, '')).status).toBe(0);
  expect((await peer.kith(`apps --host ${alias}`)).status).toBe(0);
  expect(peer.seen()).toEqual(['tls secret']);
  expect(await readFile(file, 'utf8')).toBe(`${next.certPem.trim()}\n${office.certPem.trim()}\n`);
});

test('a peer with the pinned CA cannot make a login trust another CA', async () => {
  await using peer = await stage();
  await peer.kith(`login ${peer.host}`);
  peer.state.ca = await createClusterCa();
  expect((await peer.kith('peers --json')).status).toBe(0);
  expect((await peer.saved()).cluster.ca).toBe(peer.ca.certPem);
});

test('a login fails over past a reinstalled host, but names the next step after a theft', async () => {
  await using second = await stage();
  await using first = await stage([peerOf({ addresses: { mesh: [], api: second.host, http: null } })]);
  await first.kith(`login ${first.host}`);
  const [old, next] = [await pairOf(first.ca), await pairOf(await createClusterCa(successorMark('c1')))];
  [first.state.pair, second.state.pair] = [null, next];
  expect((await first.kith('apps')).stderr).toContain(`kith login ${second.host} --fingerprint`);
  [first.state.pair, second.state.pair] = [next, old];
  expect((await first.kith('apps')).stderr).toContain(`kith login ${first.host} --fingerprint`);
  expect(second.seen()).toEqual([]);
  first.state.pair = await pairOf(await createClusterCa());
  expect((await first.kith('apps')).status).toBe(0);
});

test('--fingerprint lets a login go on only with that CA', async () => {
  await using peer = await stage();
  expect((await peer.kith(`login ${peer.host} --fingerprint ${'0'.repeat(64)}`)).status).toBe(1);
  expect((await peer.kith(`login ${peer.host} --fingerprint abc`)).status).toBe(2);
  expect(peer.seen()).toEqual([]);
  const digits = peer.fingerprint.replaceAll(':', '').toLowerCase();
  expect((await peer.kith(`login ${peer.host} --fingerprint ${digits}`)).status).toBe(0);
});

test("a CA that is not a cluster's is never pinned", async () => {
  await using peer = await stage();
  peer.state.pair = await pairOf(await createDomainCa('home.lan'));
  expect((await peer.kith(`login ${peer.host}`)).status).toBe(1);
  expect(peer.seen()).toEqual([]);
});

test.each(['2001-01-01', '2099-01-01'])(
  'a certificate from a host whose clock says %s counts only if the pinned CA signed it',
  async (date) => {
    await using peer = await stage();
    const other = await createClusterCa();
    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.parse(date));
    const [own, foreign] = await Promise.all([pairOf(peer.ca), issueLeaf(other, [])]).finally(() =>
      clock.mockRestore(),
    );
    peer.state.pair = own;
    expect((await peer.kith(`login ${peer.host}`)).status).toBe(0);
    expect(peer.seen()).toEqual(['tls secret']);
    peer.state.pair = { key: foreign.keyPem, cert: `${foreign.certPem}\n${peer.ca.certPem}` };
    expect((await peer.kith('apps')).status).toBe(1);
    expect(peer.seen()).toEqual([]);
  },
);

test("a login on a host saves the other hosts' network addresses, and `kith peers` renews them", async () => {
  const onHost = (name: string, ip: string) =>
    peerOf({
      name,
      addresses: {
        mesh: [`/ip4/${ip}/tcp/4001`, '/ip4/127.0.0.1/tcp/4001', '/ip4/10.0.0.9/tcp/4001/p2p/x/p2p-circuit'],
        api: `${ip}:5001`,
        http: null,
      },
    });
  await using peer = await stage([onHost('attic', '10.0.0.2')]);
  await peer.kith(`login http://${peer.host}`);
  peer.state.peers = [onHost('attic', '10.0.0.2'), onHost('cellar', '10.0.0.3')];
  await peer.kith('peers --json');
  expect((await peer.saved()).cluster.apis).toEqual({ attic: ['10.0.0.2:5001'], cellar: ['10.0.0.3:5001'] });
});
