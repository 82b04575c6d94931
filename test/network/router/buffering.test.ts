import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BodyRoom, StoredBody } from '../../../agent/network/router/bodies/stored-body.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { farTarget, listenAt, NUMBER, ownHost, routePort } from './helpers/ports.ts';
import { routerPid } from './helpers/router-pid.ts';
import { HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

const MIB = 1024 ** 2;
const parts = new AsyncDisposableStack();
const ways = new Map<string, () => Socket>();
const seen: string[] = [];
let home: TestRouter;
let dynoPort: number;

const head = (path: string, more = ''): string =>
  `POST ${path} HTTP/1.1\r\nHost: ${HOST}\r\nTransfer-Encoding: chunked\r\n${more}\r\n`;
const chunk = (body: string): string => `${body.length.toString(16)}\r\n${body}\r\n`;
const answerTo = (body: string): string => `${body.length} ${hash('sha1', body)}`;

async function storedFiles(): Promise<number> {
  const dir = `/proc/${routerPid(home.dir)}/fd`;
  const paths = await Promise.all((await readdir(dir)).map((fd) => readlink(`${dir}/${fd}`).catch(() => '')));
  return paths.filter((path) => path.includes('/body-')).length;
}

function hear(socket: Socket): (words: string) => Promise<unknown> {
  let heard = '';
  socket.on('data', (data) => (heard += String(data)));
  return (words) => eventually(() => heard.includes(words));
}

beforeAll(async () => {
  const dyno = await httpDyno(
    (request, response) => {
      seen.push(request.url ?? '');
      void buffer(request).then((body) =>
        response.end(`${request.headers['content-length']} ${hash('sha1', body)}`),
      );
    },
    {
      onUpgrade: (_request, socket) => {
        socket.write('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
        socket.on('error', () => {}).pipe(socket);
      },
    },
  );
  dynoPort = parts.use(dyno).port;
  home = parts.use(await startRouter({ bodyBytesPerDynoMax: 4 * MIB }));
  const other = parts.use(await startRouter());
  for (const [name, router, to] of [
    ['its host', home, target({ port: dyno.port })],
    ['another host', other, farTarget(home, dyno)],
  ] as const) {
    const internalHost = ownHost();
    const table = tableOf(routeApp([to]), {
      self: router.peer,
      members: [home.peer, other.peer],
      internalHost,
      ports: { [NUMBER]: routePort([to]) },
      bufferedDynos: to.local ? [to.dyno] : [],
    });
    await listenAt(router, table);
    ways.set(name, () => connect(router.handle.httpPort, '127.0.0.1'));
    ways.set(`an internal port of ${name}`, () => connect(NUMBER, internalHost));
  }
});
afterAll(() => parts.disposeAsync());

describe.each([
  'its host',
  'another host',
  'an internal port of its host',
  'an internal port of another host',
])('through %s', (way) => {
  const open = (): Socket => ways.get(way)!().on('error', () => {});

  test('gives each body of a connection its length, and leaves an upgrade alone', async () => {
    const socket = open();
    const until = hear(socket);
    socket.write(head('/', 'Expect: 100-continue\r\n'));
    await until('100 Continue');
    socket.write(`${chunk('ab')}${chunk('c')}0\r\nX-Sum: 1\r\n\r\n`);
    await until(answerTo('abc'));
    const large = '0123456'.repeat(400_000);
    socket.write(`${head('/')}${chunk(large)}${chunk('')}`);
    await until(answerTo(large));
    socket.write(
      `POST / HTTP/1.1\r\nHost: ${HOST}\r\nContent-Length: ${head('/').length}\r\n\r\n${head('/')}`,
    );
    await until(answerTo(head('/')));
    socket.write(head('/') + chunk(''));
    await until(answerTo(''));
    socket.write(`GET / HTTP/1.1\r\nHost: ${HOST}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
    await until('HTTP/1.1 101');
    socket.write(head('/echo'));
    await until(head('/echo'));
    socket.destroy();
  });

  test('drops an aborted or invalid upload unseen', async () => {
    for (const last of ['', 'no size\r\n']) {
      const socket = open().resume();
      socket.write(head('/broken') + chunk('x'.repeat(2 * MIB)));
      await eventually(async () => (await storedFiles()) === 1);
      socket.end(last);
      await eventually(async () => (await storedFiles()) === 0);
    }
    expect(seen).not.toContain('/broken');
  });

  test('answers 507 to an upload above the limit', async () => {
    const socket = open();
    socket.write(head('/huge') + chunk('x'.repeat(4 * MIB + 1)));
    expect(await text(socket)).toMatch(/^HTTP\/1.1 507/);
    await eventually(async () => (await storedFiles()) === 0);
    expect(seen).not.toContain('/huge');
  });
});

test('passes another protocol on an internal port at once', async () => {
  const socket = ways.get('an internal port of its host')!().on('error', () => {});
  socket.write('PING');
  expect(String(await once(socket, 'data'))).toContain('400 Bad Request');
  socket.destroy();
});

test('serves small bodies while the disk is full', async () => {
  await using router = await startRouter({ bodyReserveBytes: Number.MAX_SAFE_INTEGER });
  const to = target({ port: dynoPort });
  await router.handle.setTable(tableOf(routeApp([to]), { bufferedDynos: [to.dyno] }));
  const post = (body: string) =>
    send(router.handle.httpPort, { method: 'POST', headers: { 'transfer-encoding': 'chunked' }, body });
  expect((await post('x'.repeat(2 * MIB))).status).toBe(507);
  expect((await post('small')).body).toBe(answerTo('small'));
});

test('tells a failed write from a lack of room, and logs its cause', async () => {
  await using router = await startRouter({ bodyReserveBytes: 0 });
  const to = target({ port: dynoPort });
  await router.handle.setTable(tableOf(routeApp([to]), { bufferedDynos: [to.dyno] }));
  execFileSync('prlimit', [`--pid=${routerPid(router.dir)}`, `--fsize=${MIB / 2}`]);
  const answer = await send(router.handle.httpPort, {
    method: 'POST',
    headers: { 'transfer-encoding': 'chunked' },
    body: 'x'.repeat(2 * MIB),
  });
  expect(answer.status).toBe(503);
  expect(answer.body).toContain('failed to store this upload');
  expect(await readFile(`${router.dir}/router.log`, 'utf8')).toMatch(/Cannot store an upload in .*EFBIG/);
});

test('needs no disk for a small body that arrives in many pieces', async () => {
  const body = new StoredBody(new BodyRoom('/absent', DEFAULT_SETTINGS), target({ port: dynoPort }).dyno);
  const lines = Array.from({ length: 1_000 }, (_, index) => `${index}\n`);
  for (const line of lines) await body.add(Buffer.from(line));
  expect(await text(body.read())).toBe(lines.join(''));
});
