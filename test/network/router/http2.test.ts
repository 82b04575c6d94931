import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { finished } from 'node:stream/promises';
import { setImmediate as turn } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { afterAll, afterEach, beforeEach, expect, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { RESETS, STREAMS_MAX } from '../../../agent/network/router/http2/limits.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { answerOf, resetCodeOf } from './helpers/http2.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const held = new Map<string, ServerResponse>();
const webSockets = new WebSocketServer({ noServer: true });

function serve(request: IncomingMessage, response: ServerResponse): void {
  if (request.url === '/') response.end(JSON.stringify(request.headers));
  else if (request.url === '/echo') request.pipe(response);
  else held.set(request.url ?? '', response);
}

const parts = new AsyncDisposableStack();
const dyno = parts.use(
  await httpDyno(serve, {
    onUpgrade(request, socket, head) {
      if (request.url === '/') socket.end('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n');
      else webSockets.handleUpgrade(request, socket, head, (ws) => ws.on('message', (data) => ws.send(data)));
    },
  }),
);
const router = parts.use(await startRouter());
const own = await certificateFor(HOST);
const table = tableOf(routeApp([target({ port: dyno.port })]));
router.handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: own }, fallback: own });
await router.handle.setTable(table);
let session: ClientHttp2Session;

beforeEach(async () => {
  session = connect(`https://127.0.0.1:${router.handle.httpPort}`, {
    servername: HOST,
    ca: own.ca,
    maxSendHeaderBlockLength: 2 ** 20,
  });
  await once(
    session.on('error', () => {}),
    'remoteSettings',
  );
});
afterEach(() => session.destroy());
afterAll(() => parts.disposeAsync());

function ask(path: string, headers: OutgoingHttpHeaders = {}): ClientHttp2Stream {
  return session.request({ ':authority': HOST, ':path': path, ...headers }).on('error', () => {});
}
const heldAt = (path: string): Promise<ServerResponse> => eventually(() => held.get(path));
const logged = (pattern: RegExp): Promise<string> =>
  eventually(() => router.lines.find((line) => pattern.test(line)));
const POST = { ':method': 'POST' };
const WEB_SOCKET = { ':method': 'CONNECT', ':protocol': 'websocket', 'sec-websocket-version': '13' };

test('joins cookies, sets Host, strips internal headers and logs the request', async () => {
  const seen: unknown = JSON.parse(
    (await answerOf(ask('/', { cookie: ['a=1', 'b=2'], 'kith-dyno': 'x', 'x-real-ip': '6.6.6.6' }))).body,
  );
  expect(seen).toMatchObject({ host: HOST, cookie: 'a=1; b=2', 'x-forwarded-proto': 'https' });
  expect(seen).toHaveProperty('x-real-ip', '127.0.0.1');
  expect(seen).not.toHaveProperty('kith-dyno');
  await logged(/^at=info method=GET path="\/" .*status=200 .*protocol=https tls=true/);
});

test.for([{}, { 'content-length': 3_000_000 }])('echoes a large body with %o', async (headers) => {
  const { body } = await answerOf(ask('/echo', { ...POST, ...headers }).end('x'.repeat(3_000_000)));
  expect(body.length).toBe(3_000_000);
});

test.for([
  ['HEAD', { ':method': 'HEAD' }, 200],
  ['another hostname of the cluster', { ':authority': 'blog.localhost' }, 200],
  ['a foreign hostname', { ':authority': 'other.example.com' }, 421],
  ['a Host that contradicts :authority', { host: 'blog.localhost' }, 400],
  ['a long header', { cookie: Array.from({ length: 22 }, () => 'x'.repeat(3_000)) }, 431],
  ['CONNECT for another protocol', { ...WEB_SOCKET, ':protocol': 'other' }, 405],
  ['a WebSocket that the app ignores', WEB_SOCKET, 502],
] as const)('answers %s and keeps the connection', async ([, headers, status]) => {
  expect(await once(ask('/', headers), 'response')).toHaveProperty([0, ':status'], status);
  expect((await answerOf(ask('/'))).status).toBe(200);
});

test('ends the downloads of clients that reset their connections', async () => {
  const film = Buffer.alloc(32 * 2 ** 20);
  const paths = Array.from({ length: 20 }, (_, at) => `/film-${at}`);
  for (const path of paths) {
    const socket = connectTcp(router.handle.httpPort, '127.0.0.1');
    const viewer = connect(`https://${HOST}`, {
      settings: { initialWindowSize: film.length },
      createConnection: () => connectTls({ socket, servername: HOST, ca: own.ca, ALPNProtocols: ['h2'] }),
    }).on('error', () => {});
    await once(viewer, 'connect');
    viewer.setLocalWindowSize(film.length);
    const started = once(
      viewer.request({ ':path': path }).on('error', () => {}),
      'data',
    );
    (await heldAt(path)).write(film);
    await started;
    await turn();
    socket.resetAndDestroy();
  }
  for (const path of paths) await logged(new RegExp(`code=H27 .*path="${path}"`));
});

test('offers HTTP/2 to a client that must repeat its TLS hello', async () => {
  // A new certificate for the app, so that it shares no state with the fallback.
  const other = await certificateFor(HOST);
  router.handle.setCerts({ certs: {}, ofDomains: {}, ofApps: { [APP]: other }, fallback: own });
  await router.handle.setTable(table);
  // The router rejects the first curve, which is the only one that the hello has a key for.
  const options = {
    servername: HOST,
    ca: own.ca,
    ecdhCurve: 'brainpoolP256r1tls13:X25519',
    ALPNProtocols: ['h2'],
  };
  const socket = connectTls(router.handle.httpPort, '127.0.0.1', options);
  await once(socket, 'secureConnect');
  expect(socket.alpnProtocol).toBe('h2');
  socket.destroy();
});

test('forwards 32 KiB of cookies as one header', async () => {
  const cookie = Array.from({ length: 8 }, (_, at) => `s${at}=${'x'.repeat(4_096)}`);
  expect(JSON.parse((await answerOf(ask('/', { cookie }))).body)).toHaveProperty('cookie', cookie.join('; '));
});

test('forwards early hints and repeated headers', async () => {
  const stream = ask('/hints');
  const response = await heldAt('/hints');
  response.writeEarlyHints({ link: '</a.css>; rel=preload' });
  expect(await once(stream, 'headers')).toHaveProperty([0, ':status'], 103);
  response.writeHead(200, { etag: ['a', 'a'] as unknown as string, 'set-cookie': ['a=1', 'b=2'] }).end();
  expect((await answerOf(stream)).headers).toMatchObject({ etag: 'a', 'set-cookie': ['a=1', 'b=2'] });
});

test.for([1, 99])('resets a body that contradicts a length of %i', async (length) => {
  const stream = ask('/length', { ...POST, 'content-length': length }).end('hello');
  expect(await resetCodeOf(stream)).not.toBe(constants.NGHTTP2_NO_ERROR);
});

test('streams events, and resets the stream when the dyno breaks off', async () => {
  const stream = ask('/events').setEncoding('utf8');
  const response = await heldAt('/events');
  response.write('data: 1\n\n');
  expect(await once(stream, 'data')).toEqual(['data: 1\n\n']);
  response.destroy();
  expect(await resetCodeOf(stream)).toBe(constants.NGHTTP2_INTERNAL_ERROR);
  await logged(/code=H18.*"\/events"/);
});

test.for(['stream', 'session'])('an upload does not look complete after its %s ends', async (what) => {
  const stream = ask(`/${what}`, POST);
  stream.write('half');
  const { req } = await heldAt(`/${what}`);
  if (what === 'stream') stream.destroy();
  else session.destroy();
  await expect(finished(req.resume())).rejects.toThrow('aborted');
  await logged(new RegExp(`code=H27.*"/${what}"`));
});

test('a side that does not read holds back the other side, but no other stream', async () => {
  const large = Buffer.alloc(64 * 1024);
  const stream = ask('/stalled', POST);
  const response = await heldAt('/stalled');
  const sent = { up: 0, down: 0 };
  const up = (error?: Error | null): unknown =>
    error ?? (stream.writable && ++sent.up && stream.write(large, up));
  const down = (error?: Error | null): unknown => error ?? (++sent.down && response.write(large, down));
  up();
  down();
  await eventually(async () => {
    const before = sent.up + sent.down;
    for (let round = 0; round < 5; round += 1) await answerOf(ask('/'));
    return sent.up + sent.down === before;
  });
  // Kernel buffers take most of this.
  expect(Math.max(sent.up, sent.down) * large.length).toBeLessThan(50_000_000);
});

test('carries a WebSocket and its closing handshake', async () => {
  const stream = ask('/socket', WEB_SOCKET);
  expect(await once(stream, 'response')).toHaveProperty([0, ':status'], 200);
  stream.write(Buffer.from([0x82, 0x81, 0, 0, 0, 0, 42]));
  expect(await once(stream, 'data')).toEqual([Buffer.from([0x82, 1, 42])]);
  const code = resetCodeOf(stream);
  stream.end(Buffer.from([0x88, 0x80, 0, 0, 0, 0]));
  expect(await once(stream, 'data')).toEqual([Buffer.from([0x88, 0])]);
  expect(await code).toBe(constants.NGHTTP2_NO_ERROR);
  await logged(/^at=info.*"\/socket".*status=101/);
});

test('limits streams and header fields', async () => {
  expect(session.remoteSettings.maxConcurrentStreams).toBe(STREAMS_MAX);
  const stream = ask('/', { a: Array.from({ length: 2_000 }, () => 'b') });
  expect(await resetCodeOf(stream)).toBe(constants.NGHTTP2_ENHANCE_YOUR_CALM);
});

const [HEADERS, RST_STREAM, SETTINGS, GOAWAY, CONTINUATION] = [1, 3, 4, 7, 9];
/** `GET http://HOST/r` in HPACK. */
const GET = [0x82, 0x86, 4, 2, ...Buffer.from('/r'), 1, HOST.length, ...Buffer.from(HOST)];

function frame(type: number, flags: number, stream: number, payload: readonly number[]): number[] {
  return [0, 0, payload.length, type, flags, 0, 0, stream >> 8, stream & 255, ...payload];
}

/** Sends frames in cleartext, and returns what arrived until the router closed the connection. */
async function sendFrames(frames: readonly number[], port = router.handle.httpPort): Promise<Buffer> {
  const socket = connectTcp(port, '127.0.0.1').on('error', () => {});
  const received: Buffer[] = [];
  socket.write(
    Buffer.from([
      ...Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
      ...frame(SETTINGS, 0, 0, []),
      ...frames,
    ]),
  );
  await new Promise((resolve) =>
    socket.on('data', (data: Buffer) => received.push(data)).on('close', resolve),
  );
  return Buffer.concat(received);
}

test('closes a connection that resets too many requests', async () => {
  const ids = Array.from({ length: RESETS.burst * 1.9 }, (_, at) => 2 * at + 1);
  const received = await sendFrames(
    ids.flatMap((id) => [...frame(HEADERS, 5, id, GET), ...frame(RST_STREAM, 0, id, [0, 0, 0, 8])]),
  );
  expect(received.includes(Buffer.from([0, 0, 8, GOAWAY]))).toBe(true);
  expect((await answerOf(ask('/'))).status).toBe(200);
});

test('closes a connection whose head never ends', async () => {
  await sendFrames([
    ...frame(HEADERS, 1, 1, GET),
    ...Array.from({ length: 50 }, () => frame(CONTINUATION, 0, 1, [])).flat(),
  ]);
  expect((await answerOf(ask('/'))).status).toBe(200);
});

test('closes a connection whose head stalls', async () => {
  await using hasty = await startRouter({ headMs: 300, lingerMs: 100 });
  await expect(sendFrames(frame(HEADERS, 1, 1, GET), hasty.handle.httpPort)).resolves.toBeDefined();
});

test('sends GOAWAY at shutdown and finishes open requests', async () => {
  await using leaving = await startRouter();
  await leaving.handle.setTable(table);
  const plain = connect(`http://127.0.0.1:${leaving.handle.httpPort}`);
  const answer = answerOf(plain.request({ ':authority': HOST, ':path': '/last' }));
  const response = await heldAt('/last');
  const stopped = leaving.handle.shutdown(30_000);
  expect(await once(plain, 'goaway')).toHaveProperty([0], constants.NGHTTP2_NO_ERROR);
  response.end('done');
  expect((await answer).body).toBe('done');
  await stopped;
});
