import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { duplexPair, type Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createServer, type TLSSocket } from 'node:tls';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { createClusterCa } from '../../../agent/api/ca.ts';
import { Connection } from '../../../outside/channels/connection.ts';
import { dialLink, greet, readGreeting, type Credentials } from '../../../agent/sites/link/handshake.ts';
import {
  Allowance,
  DIAL_RATE,
  HANDSHAKE_BYTES,
  KNOCK_BYTES,
  redialMs,
} from '../../../src/sites/link/costs.ts';
import { encodeFrame, FRAME } from '../../../src/sites/link/frames.ts';
import { appId, testSigner } from '../../ledger/builders.ts';

const MONTH_MS = 30 * 24 * 3_600_000;
afterEach(() => void vi.useRealTimers());

function connected() {
  const [near, far] = duplexPair();
  const accepted: Duplex[] = [];
  const traffic = { bytes: 0 };
  const onChannel = (channel: Duplex) => accepted.push(channel);
  const dialler = new Connection(near, {
    isDialler: true,
    onChannel,
    onTraffic: (bytes) => (traffic.bytes += bytes),
  });
  const acceptor = new Connection(far, { isDialler: false, onChannel });
  onTestFinished(() => [dialler, acceptor].forEach((each) => each.close()));
  return { near, far, dialler, acceptor, accepted, traffic };
}

async function pass(seconds: number) {
  for (let at = 0; at < seconds; at += 5) {
    vi.advanceTimersByTime(5_000);
    await nextTurn();
  }
}

test('an unread channel holds back its writer, and delays no other channel', async () => {
  const { dialler, acceptor, accepted } = connected();
  const data = randomBytes(3_000_000);
  const unread = dialler.open().end(data);
  await nextTurn();
  const echoed = acceptor.open().end(data);
  await nextTurn();
  accepted[1]!.pipe(accepted[1]!);
  expect((await buffer(echoed)).equals(data)).toBe(true);
  expect(unread.writableFinished).toBe(false);
  expect(accepted[0]!.readableLength).toBeLessThan(700_000);
  expect((await buffer(accepted[0]!)).equals(data)).toBe(true);
});

test('a channel can answer after its request was read to the end, and is reset if the reader stops early', async () => {
  const { dialler, accepted } = connected();
  const asking = dialler.open().end('question');
  const dropped = dialler.open();
  dropped.write('part');
  await nextTurn();
  expect(String(await buffer(accepted[0]!))).toBe('question');
  accepted[0]!.end('answer');
  expect(String(await buffer(asking))).toBe('answer');
  const reader = accepted[1]![Symbol.asyncIterator]();
  await reader.next();
  await reader.return?.();
  await expect(buffer(dropped)).rejects.toThrow('closed the channel');
});

test('a lost connection fails unfinished channels, and leaves finished ones readable', async () => {
  const { dialler, accepted, far } = connected();
  dialler.open().end('whole');
  dialler.open().write('part');
  await nextTurn();
  await once(far.destroy(), 'close');
  expect(String(await buffer(accepted[0]!))).toBe('whole');
  await expect(buffer(accepted[1]!)).rejects.toThrow('was lost');
});

test('an end that ignores the limits gets neither more channels nor more memory', async () => {
  const { near, accepted } = connected();
  const payload = Buffer.alloc(1);
  for (let n = 0; n < 500; n += 1) near.write(encodeFrame({ type: FRAME.open, channel: 2 * n + 1, payload }));
  for (let n = 0; n < 100; n += 1)
    near.write(encodeFrame({ type: FRAME.data, channel: 1, payload: Buffer.alloc(16_000) }));
  await nextTurn();
  expect(accepted).toHaveLength(128);
  expect(accepted[0]!.errored?.message).toContain('sent too much');
});

test('an idle connection stays up for less than 12 MB a month, and both ends notice silence', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  const { near, far, dialler, acceptor, traffic } = connected();
  await pass(3_600);
  expect([dialler.closed.aborted, acceptor.closed.aborted]).toEqual([false, false]);
  expect(traffic.bytes * 24 * 30).toBeLessThan(12e6);
  near.pause();
  far.pause();
  await pass(100);
  expect([dialler.closed.aborted, acceptor.closed.aborted]).toEqual([true, true]);
});

test.each([KNOCK_BYTES, 12 * KNOCK_BYTES, HANDSHAKE_BYTES])(
  'a month of failed attempts of %i bytes costs less than 25 MB',
  (bytes) => {
    const allowance = new Allowance(DIAL_RATE);
    let failures = 0;
    for (let now = 0; now < MONTH_MS; failures += 1)
      now += redialMs(failures, allowance.spend(bytes, now), 0.5);
    expect(failures * bytes).toBeLessThan(25e6);
    expect(allowance.spend(0, MONTH_MS)).toBeLessThanOrEqual(15 * 60_000);
  },
);

async function tlsPair(): Promise<[TLSSocket, TLSSocket]> {
  const { certPem: cert, keyPem: key } = await createClusterCa();
  const server = createServer({ cert, key }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'secureConnection');
  const near = await dialLink(
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
    appId(1),
    AbortSignal.timeout(60_000),
  );
  const [far] = (await accepted) as [TLSSocket];
  far.on('error', () => far.destroy());
  server.close();
  onTestFinished(() => [near, far].forEach((each) => each.destroy()));
  return [near, far];
}

const common = { site: appId(1), ticket: null, isEmpty: false, isDirect: false, formerKey: () => null };
const SITE: Credentials = { ...common, side: 'site', key: testSigner(1), pin: testSigner(2).peer };
const OFFICE: Credentials = { ...common, side: 'office', key: testSigner(2), pin: testSigner(1).peer };

test('both ends prove their former keys if both have new ones', async () => {
  const [near, far] = await tlsPair();
  const atSite = greet(near, { ...SITE, key: testSigner(3), formerKey: () => SITE.key });
  const atOffice = greet(
    far,
    { ...OFFICE, key: testSigner(4), formerKey: () => OFFICE.key },
    await readGreeting(far),
  );
  expect(await atSite).toMatchObject({ key: testSigner(4).peer, formerKey: SITE.pin });
  expect(await atOffice).toMatchObject({ key: testSigner(3).peer, formerKey: OFFICE.pin });
});

test('both ends refuse a proxy that opens TLS', async () => {
  const [[near, inner], [outer, far]] = [await tlsPair(), await tlsPair()];
  inner.pipe(outer).pipe(inner);
  const ends = [greet(near, SITE), readGreeting(far).then((heard) => greet(far, OFFICE, heard))];
  await Promise.all(ends.map((end) => expect(end).rejects.toThrow('signature is wrong')));
});
