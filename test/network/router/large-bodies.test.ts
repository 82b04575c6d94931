/* The router reuses its buffers. Every visitor here has bytes of their own, and must get exactly those. */
import { createCipheriv, createHash } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  connect,
  constants,
  createServer,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type ClientSessionOptions,
  type ServerHttp2Stream,
} from 'node:http2';
import { request } from 'node:https';
import { connect as connectTcp, type AddressInfo } from 'node:net';
import { Duplex, PassThrough, Readable, type Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { joinUpload } from '../../../agent/network/router/http2/join-upload.ts';
import { STREAM_WINDOW_BYTES, WIDE } from '../../../agent/network/router/http2/limits.ts';
import type { DynoId } from '../../../src/ids.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { routerPid, rssMiB } from './helpers/router-pid.ts';
import { APP, HOST, PATIENT, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const MIB = 1024 * 1024;
const CLIENT_WINDOW_BYTES = 64 * MIB;
const BLOCK = Buffer.alloc(64 * 1024);

function bytesOf(seed: number, length: number): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(length));
}

async function digestOf(body: AsyncIterable<Buffer> | Iterable<Buffer>, isSlow = false): Promise<string> {
  const hash = createHash('sha256');
  let sinceRest = 0;
  for await (const chunk of body) {
    hash.update(chunk);
    sinceRest += chunk.length;
    if (!isSlow || sinceRest < MIB / 2) continue;
    sinceRest = 0;
    await sleep(15);
  }
  return hash.digest('hex');
}

/** Writes until the stream is full or closed, and again whenever it has room. */
function flood(stream: Writable, sent = { bytes: 0 }): { bytes: number } {
  const write = (error?: Error | null): void => {
    if (error != null || !stream.writable) return;
    sent.bytes += BLOCK.length;
    stream.write(BLOCK, write);
  };
  write();
  return sent;
}

const held = new Map<string, IncomingMessage>();
const floods = { bytes: 0 };

function serve(incoming: IncomingMessage, response: ServerResponse): void {
  const url = incoming.url ?? '';
  const [, action, seed, length, framing] = url.split('/');
  if (action === 'get') {
    if (framing === 'length') response.setHeader('content-length', Number(length));
    response.write(bytesOf(Number(seed), Number(length)));
    response.end();
  } else if (action === 'digest')
    digestOf(incoming, seed === 'slow').then(
      (digest) => response.end(digest),
      () => {},
    );
  else if (action === 'flood') flood(response, floods);
  else if (action === 'hold') held.set(url, incoming);
  else incoming.resume().on('end', () => response.end());
}

const parts = new AsyncDisposableStack();
afterAll(() => parts.disposeAsync());
const dyno = parts.use(await httpDyno(serve));
const own = await certificateFor(HOST);
const [home, away] = await Promise.all([startRouter(PATIENT), startRouter(PATIENT)]);
const members = [home.peer, away.peer];
const far = {
  dyno: `dyno-${dyno.port}` as DynoId,
  peer: home.peer,
  local: false,
  port: home.handle.proxyPort,
};
for (const router of [home, away]) {
  parts.use(router).handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: own }, fallback: own });
  const up = [target(router === home ? { port: dyno.port } : far)];
  await router.handle.setTable(tableOf(routeApp(up), { self: router.peer, members }));
}

/**
 * A connection that goes on reading while a write waits. Node's HTTP/2 does not, so its client and the router would wait
 * for each other once the kernel's buffers are full in both directions. docs/reference/http.md lists this limit.
 */
function readingAhead({ protocol, hostname, port }: URL): Duplex {
  const address = { host: hostname, port: Number(port) };
  const socket =
    protocol === 'https:'
      ? connectTls({ ...address, servername: HOST, ca: own.ca, ALPNProtocols: ['h2'] })
      : connectTcp(address);
  onTestFinished(() => void socket.destroy());
  const readable = socket.setNoDelay().pipe(new PassThrough({ highWaterMark: CLIENT_WINDOW_BYTES }));
  return Duplex.from({ readable, writable: socket });
}

function open(port: number, scheme = 'https', extra: ClientSessionOptions = {}): ClientHttp2Session {
  const options = {
    servername: HOST,
    ca: own.ca,
    maxSessionMemory: 500,
    settings: { initialWindowSize: MIB },
    ...extra,
  };
  const session = connect(`${scheme}://127.0.0.1:${port}`, options).on('error', () => {});
  session.once('connect', () => session.setLocalWindowSize(CLIENT_WINDOW_BYTES));
  onTestFinished(() => session.destroy());
  return session;
}

function ask(session: ClientHttp2Session, path: string, method = 'GET', headers = {}): ClientHttp2Stream {
  return session
    .request({ ':authority': HOST, ':path': path, ':method': method, ...headers })
    .on('error', () => {});
}

type Client = (path: string, body?: Buffer, hasLength?: boolean) => Promise<Readable>;

function clientsOf(port: number): readonly Client[] {
  const headersOf = (body?: Buffer, hasLength = false) =>
    hasLength ? { 'content-length': body?.length ?? 0 } : {};
  const http1: Client = async (path, body, hasLength) => {
    const headers = { host: HOST, ...headersOf(body, hasLength) };
    const method = body === undefined ? 'GET' : 'POST';
    const out = request({ host: '127.0.0.1', port, path, method, headers, servername: HOST, ca: own.ca });
    Readable.from(body === undefined ? [] : [body]).pipe(out);
    return ((await once(out, 'response')) as [IncomingMessage])[0];
  };
  const http2 =
    (session: ClientHttp2Session): Client =>
    async (path, body, hasLength) =>
      body === undefined
        ? ask(session, path)
        : ask(session, path, 'POST', headersOf(body, hasLength)).end(body);
  return [
    http1,
    ...['https', 'http'].map((scheme) => http2(open(port, scheme, { createConnection: readingAhead }))),
  ];
}

/** Waits until several requests have passed while `count` stood still. */
async function untilStalled(session: ClientHttp2Session, count: () => number): Promise<void> {
  await eventually(async () => {
    const before = count();
    for (let round = 0; round < 5; round += 1) await text(ask(session, '/'));
    return count() === before;
  });
}

const WAYS = [
  ['on the same host', home],
  ['through another host', away],
] as const;

test.for(WAYS)('slow, fast and vanishing visitors each get their own bytes %s', async ([, { handle }]) => {
  let seed = 0;
  const visits = clientsOf(handle.httpPort).flatMap((client) =>
    [false, true].flatMap((isSlow) =>
      [false, true].map(async (hasLength) => {
        for (const size of [300_000, isSlow ? 5 * MIB : MIB]) {
          const mine = (seed += 1);
          const body = bytesOf(mine, size + mine);
          const path = `/get/${mine}/${body.length}/${hasLength ? 'length' : 'chunks'}`;
          const digests = await Promise.all([
            client(path).then((response) => digestOf(response, isSlow)),
            client(`/digest/${isSlow ? 'slow' : 'fast'}`, body, hasLength).then(text),
            client('/get/255/2000000/length').then(async (response) => {
              await once(response, 'readable');
              response.destroy();
            }),
          ]);
          const expected = await digestOf([body]);
          expect(digests[1], `the upload beside ${path}, answered with ${digests[1]}`).toBe(expected);
          expect(digests[0], `the download of ${path}`).toBe(expected);
        }
      }),
    ),
  );
  await Promise.all(visits);
});

test.for(WAYS)('stalled downloads keep memory flat %s', async ([, { handle, dir }]) => {
  const pid = routerPid(dir);
  const before = rssMiB(pid);
  const session = open(handle.httpPort);
  const responses = await Promise.all(
    clientsOf(handle.httpPort).flatMap((client) => Array.from({ length: 8 }, () => client('/flood'))),
  );
  onTestFinished(() => responses.forEach((response) => response.destroy()));
  await untilStalled(session, () => floods.bytes);
  expect(rssMiB(pid) - before).toBeLessThan(100);
});

test('a fast upload widens the window, and stalled uploads narrow it without holding up another', async () => {
  const session = open(home.handle.httpPort);
  const windowOf = (): number | undefined => session.remoteSettings.initialWindowSize;
  const fast = ask(session, '/', 'POST');
  const sentFast = flood(fast);
  await eventually(() => windowOf() === WIDE.streamBytes);

  const stalled = Array.from({ length: WIDE.seats }, (_, at) => ask(session, `/hold/${at}`, 'POST'));
  const body = bytesOf(1, 6 * MIB);
  for (const stream of stalled) stream.write(body.subarray(0, MIB));
  await eventually(() => windowOf() === STREAM_WINDOW_BYTES);
  const narrowedAt = sentFast.bytes;
  await eventually(() => sentFast.bytes > narrowedAt + 4 * MIB);
  fast.close(constants.NGHTTP2_CANCEL);
  const [first] = stalled;
  const sent = flood(first!);
  await untilStalled(session, () => sent.bytes);
  // Kernel buffers take most of this.
  expect(sent.bytes).toBeLessThan(50 * MIB);
  expect(await text(ask(session, '/digest/fast', 'POST').end(body))).toBe(await digestOf([body]));

  const stalledAt = sent.bytes;
  held.get('/hold/0')?.resume();
  await eventually(() => sent.bytes > stalledAt + 4 * MIB);
});

test('stalled uploads on many connections share the wide windows, and keep memory flat', async () => {
  const pid = routerPid(home.dir);
  const before = rssMiB(pid);
  const sessions = Array.from({ length: WIDE.seats + 8 }, () => open(home.handle.httpPort));
  const sent = { bytes: 0 };
  const countWide = (): number =>
    sessions.filter(({ remoteSettings }) => remoteSettings.initialWindowSize === WIDE.streamBytes).length;
  let wideMax = 0;
  for (const [at, session] of sessions.entries()) {
    session.on('remoteSettings', () => (wideMax = Math.max(wideMax, countWide())));
    flood(ask(session, `/hold/many/${at}`, 'POST'), sent);
  }
  await eventually(() => held.has(`/hold/many/${sessions.length - 1}`));
  await untilStalled(open(home.handle.httpPort), () => sent.bytes);
  expect(wideMax).toBeLessThanOrEqual(WIDE.seats);
  expect(rssMiB(pid) - before).toBeLessThan(120);
});

test.for([64, 128])('an upload goes on after pauses within its first %i KiB', async (kib) => {
  const server = createServer({ settings: { initialWindowSize: STREAM_WINDOW_BYTES } }).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const body = bytesOf(1, MIB);
  const waiting = kib * 1024;
  const upload = ask(open((server.address() as AddressInfo).port, 'http'), '/', 'POST');
  upload.write(body.subarray(0, waiting));
  const [stream] = (await once(server, 'stream')) as [ServerHttp2Stream];
  stream.read(0);
  await eventually(() => stream.readableLength === waiting);

  const received: Buffer[] = [];
  const take = (data: Buffer): void => void received.push(Buffer.from(data));
  stream.on('data', (data: Buffer) => {
    take(data);
    if (stream.readableLength === 0) upload.end(body.subarray(waiting));
    else {
      stream.pause();
      setImmediate(() => stream.resume());
    }
  });
  joinUpload(stream, take, () => {});
  await once(stream, 'end');
  expect(Buffer.concat(received).equals(body)).toBe(true);
});
