import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
import { acceptBare, type BareConnection } from '../../../agent/network/router/io/bare-connection.ts';
import { Upstream, type UpstreamOwner } from '../../../agent/network/router/dynos/upstream.ts';
import { isBorrowed, viewOf } from '../../../agent/network/router/io/read-buffer.ts';
import { keep, Wire, wireOf, type Receiver } from '../../../agent/network/router/io/wire.ts';
import { sumOf } from '../../../src/monitoring/metrics/request-counts.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { rawDyno } from './helpers/dynos.ts';

const DEAF: Receiver = { onData() {}, onEnd() {}, onClose() {}, onDrain() {} };

async function pair(): Promise<{ wire: Wire; other: Socket }> {
  const accepted = Promise.withResolvers<Socket>();
  const server = await rawDyno(accepted.resolve);
  const other = connect(server.port, '127.0.0.1');
  onTestFinished(async () => {
    other.destroy();
    await server[Symbol.asyncDispose]();
  });
  return { wire: wireOf(await accepted.promise), other };
}

test('bypasses the stream in both directions on this version of Node', async () => {
  const { wire, other } = await pair();
  const spies = [vi.spyOn(wire.socket, 'push'), vi.spyOn(wire.socket, 'write')];
  wire.attach({ ...DEAF, onData: (data) => wire.write(`${data.toString()}\xff`) });
  other.write('a');
  expect(await once(other, 'data')).toEqual([Buffer.from([0x61, 0xff])]);
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
});

test('keeps the bytes of several slow connections apart and in order', async () => {
  const echo = async (): Promise<boolean> => {
    const { wire, other } = await pair();
    wire.attach({
      ...DEAF,
      onData: (data) => wire.write(data) || wire.pause(),
      onDrain: () => wire.resume(),
      onEnd: () => wire.end(),
    });
    const sent = randomBytes(24 * 1024 * 1024);
    other.end(sent);
    await eventually(() => wire.socket.isPaused());
    return sent.equals(await buffer(other));
  };
  expect(await Promise.all([echo(), echo()])).toEqual([true, true]);
});

test('reads more at once during a fast transfer, and less again after a pause', async () => {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const { wire, other } = await barePair();
  const received: Buffer[] = [];
  wire.attach({ ...DEAF, onData: (data) => received.push(keep(data)) });
  const sent = randomBytes(32 * 1024 * 1024);
  const largestRead = async (): Promise<number> => {
    received.length = 0;
    other.write(sent);
    await vi.waitUntil(() => sumOf(received.map(({ length }) => length)) === sent.length, 60_000);
    expect(Buffer.concat(received).equals(sent)).toBe(true);
    return Math.max(...received.slice(1).map(({ length }) => length));
  };
  expect(await largestRead()).toBeGreaterThan(256 * 1024);
  clock.mockImplementation(() => (now += 50));
  expect(await largestRead()).toBeLessThanOrEqual(256 * 1024);
});

test.for([
  ['does not reuse', 'fast', 0],
  ['reuses', 'slow', 50],
] as const)('%s a connection after a %s transfer', async ([, speed, msPerRead]) => {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += msPerRead));
  onTestFinished(() => clock.mockRestore());
  const { wire, other } = await barePair();
  const ended = Promise.withResolvers<boolean>();
  const owner = { onHead() {}, onResponseBody() {}, onFlush() {}, onEnd: ended.resolve, onBroken() {} };
  new Upstream(wire, 'GET', true, owner as unknown as UpstreamOwner).write('GET / HTTP/1.1\r\n\r\n');
  const body = Buffer.alloc(16 * 1024 * 1024);
  other.write(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n`);
  other.resume().write(body);
  expect(await ended.promise).toBe(speed === 'slow');
});

test('loses nothing when a socket changes between stream and wire', async () => {
  const { wire, other } = await pair();
  other.write('one');
  await eventually(() => wire.socket.readableLength > 0);
  const first = await new Promise<Buffer>(
    (resolve) => void wire.attach({ ...DEAF, onData: (data) => resolve(keep(data)) }),
  );
  other.end('two');
  expect([await text(wire.release()), first.toString()]).toEqual(['two', 'one']);
});

test('refuses writes after it is destroyed', async () => {
  const old = await pair();
  old.wire.destroy();
  expect(old.wire.write('late'.repeat(10_000))).toBe(false);
});

async function barePair() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = Promise.withResolvers<BareConnection>();
  acceptBare(server, accepted.resolve);
  server.on('connection', () => accepted.reject(new Error('This version of Node created a socket')));
  const other = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => {
    other.destroy();
    server.close();
  });
  const onClosed = vi.fn<() => void>();
  await once(other, 'connect');
  return { wire: new Wire(await accepted.promise, onClosed), other, onClosed };
}

test('answers and closes a bare connection without creating a socket', async () => {
  const { wire, other, onClosed } = await barePair();
  const socket = vi.spyOn(wire, 'socket', 'get');
  wire.attach({ ...DEAF, onData: (data) => wire.write(data), onEnd: () => wire.close() });
  expect(await text(other.end('hello'))).toBe('hello');
  expect(socket).not.toHaveBeenCalled();
  expect(onClosed).toHaveBeenCalledOnce();
});

test('gives a bare connection a socket when its output has to wait', async () => {
  const { wire, other, onClosed } = await barePair();
  const sent = 'abc'.repeat(8_000_000);
  wire.attach({ ...DEAF, onData: () => wire.write(sent), onEnd: () => wire.end() });
  expect((await text(other.end('?'))) === sent).toBe(true);
  await eventually(() => onClosed.mock.calls.length === 1);
});

test('reports the reset of a bare connection once, and writes nothing afterwards', async () => {
  const { wire, other, onClosed } = await barePair();
  const onClose = vi.fn<() => void>();
  wire.attach({ ...DEAF, onClose });
  other.resetAndDestroy();
  await eventually(() => onClose.mock.calls.length > 0);
  wire.write('late');
  wire.end();
  wire.abort();
  await Promise.resolve();
  expect(onClosed).toHaveBeenCalledOnce();
});

test('closes a bare connection that is answered after the client has finished sending', async () => {
  const { wire, other, onClosed } = await barePair();
  const onEnd = vi.fn<() => void>(() => {
    wire.write('refused');
    wire.end();
  });
  wire.attach({ ...DEAF, onEnd });
  expect(await text(other.end('GET'))).toBe('refused');
  await eventually(() => onClosed.mock.calls.length === 1);
  expect(onEnd).toHaveBeenCalledOnce();
});

test('a stray byte after the close does not cut off a large response', async () => {
  const { wire, other } = await pair();
  const sent = randomBytes(256 * 1024);
  const heard = new Promise((resolve) =>
    wire.attach({ ...DEAF, onData: resolve, onClose: () => resolve(null) }),
  );
  wire.write(sent);
  wire.close();
  other.write('\r\n');
  expect(await heard).not.toBeNull();
  expect(sent.equals(await buffer(other))).toBe(true);
});

async function tlsPair(): Promise<{ wire: Wire; other: TLSSocket }> {
  const accepted = Promise.withResolvers<TLSSocket>();
  const { cert, key, ca } = await certificateFor('localhost');
  const server = createTlsServer({ cert, key, allowHalfOpen: true }, accepted.resolve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const other = connectTls({ host: '127.0.0.1', port, servername: 'localhost', ca });
  const wire = wireOf(await accepted.promise);
  onTestFinished(() => {
    other.destroy();
    wire.destroy();
    server.close();
  });
  return { wire, other };
}

test('TLS has no use for borrowed bytes once a write returns, even if nobody reads', async () => {
  const { wire, other } = await tlsPair();
  const write = vi.spyOn(wire.socket, 'write');
  const blocks = Array.from({ length: 48 }, (_, at) => Buffer.alloc(200_000, at));
  for (const block of blocks) {
    wire.write(viewOf(block.length).fill(block));
    viewOf(block.length).fill(255);
    await new Promise(setImmediate);
  }
  wire.end();
  expect((await buffer(other)).equals(Buffer.concat(blocks))).toBe(true);
  expect(isBorrowed(write.mock.calls[0]?.[0] as Buffer)).toBe(true);
});

test.for(['flowing', 'paused', 'released'] as const)(
  'joins TLS records, and a %s wire delivers all of them before the end',
  async (how) => {
    const { wire, other } = await tlsPair();
    const sent = randomBytes(60_000);
    const received: Buffer[] = [];
    const onData = (data: Buffer): void => void received.push(keep(data));
    const ended = new Promise<number>((resolve) => {
      const onEnd = (): void => resolve(sumOf(received.map(({ length }) => length)));
      wire.attach({ ...DEAF, onData, onEnd });
      // Runs in the turn that reads the records, before they are delivered.
      const interrupt = (): void => {
        if (how === 'released') return void wire.release().on('data', onData).on('end', onEnd);
        wire.pause();
        setImmediate(() => wire.resume());
      };
      const push = wire.socket.push.bind(wire.socket);
      wire.socket.push = (chunk: unknown): boolean => {
        if (chunk === null && how !== 'flowing') interrupt();
        return push(chunk);
      };
    });
    other.end(sent);
    expect(await ended).toBe(sent.length);
    expect(Buffer.concat(received).equals(sent)).toBe(true);
  },
);

test('passes a fast TLS transfer on in pieces larger than a record', async () => {
  const { wire, other } = await tlsPair();
  const lengths: number[] = [];
  wire.attach({ ...DEAF, onData: ({ length }) => lengths.push(length) });
  other.write(Buffer.alloc(4_000_000));
  await eventually(() => sumOf(lengths) === 4_000_000);
  expect(Math.max(...lengths)).toBeGreaterThan(16 * 1024);
  expect(Math.max(...lengths)).toBeLessThan(400 * 1024);
});
