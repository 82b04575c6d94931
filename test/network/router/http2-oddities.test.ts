import { once } from 'node:events';
import { connect, constants, type ClientHttp2Stream, type OutgoingHttpHeaders } from 'node:http2';
import { connect as connectTcp, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno, rawDyno, type TestDyno } from './helpers/dynos.ts';
import { answerOf, http2Dyno } from './helpers/http2.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const LINGER_MS = 100;
const parts = new AsyncDisposableStack();
const router = parts.use(await startRouter({ lingerMs: LINGER_MS }));
const session = connect(`http://127.0.0.1:${router.handle.httpPort}`);
parts.defer(() => session.destroy());
afterAll(() => parts.disposeAsync());

async function route(dyno: TestDyno, protocol: 'http1' | 'http2' = 'http1'): Promise<void> {
  const local = target({ port: parts.use(dyno).port });
  await router.handle.setTable(
    tableOf(routeApp([local]), { http2Dynos: protocol === 'http2' ? [local.dyno] : [] }),
  );
}

function ask(headers: OutgoingHttpHeaders = {}, over = session): ClientHttp2Stream {
  return over.request({ ':authority': HOST, ...headers }).on('error', () => {});
}

const headEcho = (): Promise<TestDyno> =>
  httpDyno((request, response) => response.end(request.rawHeaders.join('|')));

test('trims blanks around values, and capitalises names as HTTP/1.1 clients do', async () => {
  await route(await headEcho());
  const { body } = await answerOf(
    ask({ authorization: 'Bearer x ', 'sec-websocket-protocol': '\tchat', cookie: 'a=1; ' }),
  );
  expect(body).toContain('|Authorization|Bearer x|Sec-WebSocket-Protocol|chat|Cookie|a=1;|');
});

test('does not chunk a request that ends with an empty frame', async () => {
  await route(await headEcho());
  const socket = connectTcp(router.handle.httpPort, '127.0.0.1');
  parts.defer(() => void socket.destroy());
  const settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
  const post = [
    0,
    0,
    5 + HOST.length,
    1,
    4,
    0,
    0,
    0,
    1,
    0x83,
    0x86,
    0x84,
    1,
    HOST.length,
    ...Buffer.from(HOST),
  ];
  const end = [0, 0, 0, 0, 1, 0, 0, 0, 1];
  socket.write(
    Buffer.from([...Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), ...settings, ...post, ...end]),
  );
  let received = '';
  socket.on('data', (data: Buffer) => (received += data.toString('latin1')));
  await eventually(() => /Content-Length\|0|chunked/.test(received));
  expect(received).not.toContain('chunked');
});

test.for([204, 205, 304])('delivers a %i that has a body', async (status) => {
  await route(
    await rawDyno((socket) =>
      socket.once('data', () => socket.end(`HTTP/1.1 ${status} X\r\nContent-Length: 2\r\n\r\nok`)),
    ),
  );
  expect(await answerOf(ask())).toMatchObject({ status, body: '' });
});

test('does not join two locations into one that does not exist', async () => {
  await route(
    await httpDyno((_, response) => response.writeHead(302, ['Location', '/a', 'Location', '/b']).end()),
  );
  expect((await answerOf(ask())).headers.location).toBe('/a');
});

test('keeps a response that waits behind a download on a stalled network', async () => {
  await route(
    await httpDyno(({ url }, response) =>
      url === '/'
        ? response.end(Buffer.alloc(30_000_000))
        : setTimeout(() => response.writeHead(304).end(), 4 * LINGER_MS),
    ),
  );
  const ends: Socket[] = [];
  await using network = await rawDyno((client) =>
    ends.push(client, client.pipe(connectTcp(router.handle.httpPort, '127.0.0.1').on('error', () => {}))),
  );
  const slow = connect(`http://127.0.0.1:${network.port}`, { settings: { initialWindowSize: 2 ** 30 } });
  await once(
    slow.on('error', () => {}),
    'connect',
  );
  slow.setLocalWindowSize(2 ** 30);
  const waiting = ask({ ':path': '/cached' }, slow);
  ask({}, slow).resume();
  await eventually(() => router.lines.some((line) => line.includes('/cached')));
  await sleep(8 * LINGER_MS);
  const [client, toRouter] = ends as [Socket, Socket];
  toRouter.pipe(client);
  expect(await Promise.race([once(waiting, 'response'), once(waiting, 'close')])).toHaveProperty(
    [0, ':status'],
    304,
  );
  slow.destroy();
  toRouter.destroy();
});

test('keeps a gRPC message that ends with a blank', async () => {
  await route(
    await http2Dyno((stream) => stream.respond({ 'grpc-message': 'Bad name: ' }, { endStream: true })),
    'http2',
  );
  expect((await answerOf(ask())).headers).toHaveProperty('grpc-message', 'Bad name:');
});

test.for([
  [
    'resends a POST that the dyno refused',
    constants.NGHTTP2_REFUSED_STREAM,
    1,
    { status: 200, body: 'hello' },
    2,
  ],
  ['resends a refused POST only once', constants.NGHTTP2_REFUSED_STREAM, 9, { status: 503 }, 2],
  [
    'does not resend a POST that the dyno may have handled',
    constants.NGHTTP2_INTERNAL_ERROR,
    1,
    { status: 503 },
    1,
  ],
] as const)('%s', async ([, code, resets, answer, sends]) => {
  let seen = 0;
  await route(
    await http2Dyno((stream) => (++seen <= resets ? stream.close(code) : stream.pipe(stream))),
    'http2',
  );
  expect(await answerOf(ask({ ':method': 'POST' }).end('hello'))).toMatchObject(answer);
  expect(seen).toBe(sends);
});

test('gives each of many assets its own response', async () => {
  await route(await httpDyno(({ url }, response) => response.end(url)));
  const paths = Array.from({ length: 40 }, (_, at) => `/${at}.png`);
  const answers = await Promise.all(
    paths.map((path) => answerOf(ask({ ':path': path, 'sec-fetch-dest': 'image' }))),
  );
  expect(answers.map(({ body }) => body)).toEqual(paths);
});
