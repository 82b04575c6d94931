import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, DEFAULT_CIPHERS, TLSSocket, type ConnectionOptions } from 'node:tls';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { serveOnePort } from '../../../agent/api/one-port.ts';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import { dialLink } from '../../../agent/sites/link/handshake.ts';
import { connectToCluster } from '../../../cli/lib/api/cluster-tls.ts';
import { cipherOptions, cipherOptionsFor } from '../../../outside/ciphers.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { allLinked, introduce, log, startPeer } from '../../hosts/mesh/peers.ts';
import { APP, HOST, routeApp, startRouter, tableOf } from './helpers/test-router.ts';

vi.mock('../../../outside/ciphers.ts', { spy: true });

const CPUS = {
  pi4: 'processor\t: 0\nFeatures\t: fp asimd evtstrm crc32 cpuid\n',
  pi5: 'processor\t: 0\nFeatures\t: fp asimd evtstrm aes pmull sha1 sha2 crc32\n',
  atom: 'flags\t\t: fpu sse2 ssse3 movbe\nvmx flags\t: vnmi\n',
  pc: 'flags\t\t: fpu sse2 popcnt aes xsave avx\n',
  unknown: '',
};
/** What this computer's own processor allows at best. */
const BEST = /\baes\b/.test(readFileSync('/proc/cpuinfo', 'latin1')) ? /AES/ : /CHACHA20/;

const parts = new AsyncDisposableStack();
afterAll(() => parts.disposeAsync());
const pc = parts.use(await startRouter());
vi.stubEnv('NODE_OPTIONS', `--require "${join(import.meta.dirname, 'helpers', 'no-aes.cjs')}"`);
const pi = parts.use(await startRouter());
vi.unstubAllEnvs();
const own = await certificateFor(HOST);
for (const { handle, peer } of [pc, pi]) {
  handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: own }, fallback: own });
  await handle.setTable(tableOf(routeApp([]), { self: peer, members: [pc.peer, pi.peer] }));
}

/** Gives the TLS contexts that this process creates next another processor. */
function actAs(cpuInfo: string): void {
  vi.mocked(cipherOptions).mockReturnValue(cipherOptionsFor(cpuInfo));
}

async function cipherAt(port: number, options: ConnectionOptions): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, ...options });
  await once(socket, 'secureConnect');
  const { name } = socket.getCipher();
  socket.destroy();
  return name;
}

test('prefers ChaCha20 only on processors that list no AES instructions', () => {
  const preferring = Object.entries(CPUS).filter(([, info]) => cipherOptionsFor(info).honorCipherOrder);
  expect(preferring.map(([name]) => name)).toEqual(['pi4', 'atom']);
});

test.for(['TLSv1.2', 'TLSv1.3'] as const)(
  'a client of %s gets ChaCha20 if either end lacks AES',
  async (maxVersion) => {
    const browser = { servername: HOST, ca: own.ca, maxVersion, ciphers: DEFAULT_CIPHERS };
    const phone = { ...browser, ...cipherOptionsFor(CPUS.pi4) };
    expect(await cipherAt(pc.handle.httpPort, browser)).toMatch(BEST);
    expect(await cipherAt(pc.handle.httpPort, phone)).toMatch(/CHACHA20/);
    expect(await cipherAt(pi.handle.httpPort, browser)).toMatch(/CHACHA20/);
  },
);

test.for([
  ['TLSv1.3', 'TLS_AES_128_GCM_SHA256'],
  ['TLSv1.2', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLSv1.2', 'ECDHE-ECDSA-AES128-SHA'],
] as const)(
  'a host without AES still accepts a client of %s that only has %s',
  async ([maxVersion, ciphers]) => {
    expect(await cipherAt(pi.handle.httpPort, { servername: HOST, ca: own.ca, maxVersion, ciphers })).toBe(
      ciphers,
    );
  },
);

test('a link between routers uses ChaCha20 if either end lacks AES', async () => {
  const from = (cpuInfo: string): ConnectionOptions => {
    actAs(cpuInfo);
    return new PeerTls(pc.dir).clientOptions();
  };
  expect(await cipherAt(pc.handle.proxyPort, from(CPUS.pc))).toMatch(BEST);
  expect(await cipherAt(pc.handle.proxyPort, from(CPUS.pi4))).toMatch(/CHACHA20/);
  expect(await cipherAt(pi.handle.proxyPort, from(CPUS.pc))).toMatch(/CHACHA20/);
});

const PAIRS = [
  ['pc', 'pc', /AES/],
  ['pc', 'pi4', /CHACHA20/],
  ['pi4', 'pc', /CHACHA20/],
] as const;

test.for(PAIRS)('the mesh between a %s and a %s uses %s', async ([one, other, cipher]) => {
  const names: string[] = [];
  const handshakes = vi.spyOn(TLSSocket.prototype, 'emit').mockImplementation(function (
    this: TLSSocket,
    ...args
  ) {
    if ((args[0] as string) === 'secure') names.push(this.getCipher().name);
    return EventEmitter.prototype.emit.apply(this, args as unknown as [string]);
  });
  onTestFinished(() => handshakes.mockRestore());
  actAs(CPUS[one]);
  await using first = await startPeer();
  actAs(CPUS[other]);
  await using second = await startPeer();
  introduce([first, second]);
  await allLinked([first, second]);
  expect([...new Set(names)]).toEqual([expect.stringMatching(cipher)]);
});

async function apiOn(cpuInfo: string): Promise<number> {
  const server = createServer();
  const tls = (): typeof own => {
    actAs(cpuInfo);
    return own;
  };
  serveOnePort(server, { tls, onRendezvous: () => {}, log });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test.for(PAIRS)('the CLI on a %s and the API on a %s use %s', async ([client, server, cipher]) => {
  const port = await apiOn(CPUS[server]);
  actAs(CPUS[client]);
  const socket = connectToCluster({ host: '127.0.0.1', port }, own.ca);
  await once(socket, 'secureConnect');
  expect(socket.getCipher().name).toMatch(cipher);
  socket.destroy();
});

test('a site without AES gets ChaCha20 on its link to the office', async () => {
  const port = await apiOn(CPUS.pc);
  actAs(CPUS.pi4);
  const socket = await dialLink(`127.0.0.1:${port}`, 'shop', new AbortController().signal);
  expect(socket.getCipher().name).toMatch(/CHACHA20/);
  socket.destroy();
});
