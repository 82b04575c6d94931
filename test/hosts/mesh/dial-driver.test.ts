import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import type { Multiaddr } from '@multiformats/multiaddr';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { DialDriver } from '../../../agent/hosts/mesh/dial-driver.ts';
import type { Libp2pNode } from '../../../agent/hosts/mesh/libp2p-node.ts';
import type { PeerId } from '../../../src/ids.ts';
import { createSigner } from '../../../src/ledger/signing.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';

const log = pino({ level: 'silent' });
/** The lowest id, so this peer dials the others immediately. */
const self = '1' as PeerId;

function peersAt(count: number, ...ports: number[]): { peer: PeerId; addrs: string[] }[] {
  const addrs = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`);
  return Array.from({ length: count }, () => ({ peer: createSigner(randomBytes(32)).peer, addrs }));
}

test('relays wait for a host that has booted since its last dial, but not for a link that was just lost', async () => {
  const port = await freePort();
  const libp2p = { dial: () => new Promise(() => {}) } as unknown as Libp2pNode;
  const driver = new DialDriver(self, libp2p, new Tasks(log), log);
  const missed = new Promise<PeerId>((resolve) => driver.onMissed(resolve));
  driver.step({ tag: 'members', members: peersAt(1, port) });
  const peer = await missed;
  expect(await driver.expectsLink(peer)).toBe(false);
  await using _ = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  await eventually(() => driver.expectsLink(peer));
  driver.step({ tag: 'up', peer });
  driver.step({ tag: 'down', peer });
  expect(await driver.expectsLink(peer)).toBe(false);
  driver.stop();
});

test('offline hosts do not block dials to other peers', async () => {
  const server = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const dialled = new Set<string>();
  // Dials that never finish.
  const dial = (addr: Multiaddr): Promise<never> => {
    dialled.add(addr.toString());
    return new Promise(() => {});
  };
  const driver = new DialDriver(self, { dial } as unknown as Libp2pNode, new Tasks(log), log);
  const missed = new Set<PeerId>();
  driver.onMissed((peer) => missed.add(peer));
  const off = peersAt(3, await freePort(), await freePort());
  driver.step({ tag: 'members', members: off });
  await eventually(() => missed.size === off.length);
  const on = peersAt(3, (server.address() as AddressInfo).port);
  driver.step({ tag: 'members', members: [...off, ...on] });
  await eventually(() => dialled.size === on.length);
  expect([...dialled].every((addr) => on.some(({ peer }) => addr.endsWith(peer)))).toBe(true);
  driver.stop();
  server.close();
});
