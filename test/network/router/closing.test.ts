import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { farReply } from '../../../agent/network/router/clients/reply.ts';
import { cut } from '../../../agent/lib/splice.ts';
import { wireOf } from '../../../agent/network/router/io/wire.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno, rawDyno } from './helpers/dynos.ts';
import { routerPid } from './helpers/router-pid.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test.for([
  { bytes: 5, resets: true },
  { bytes: 200_000, resets: false },
])(
  'after many POSTs of $bytes bytes to one dyno, closes with a reset: $resets',
  async ({ bytes, resets }) => {
    const wereReset: boolean[] = [];
    await using dyno = await httpDyno((request, response) => {
      let isReset = false;
      request.socket.on('error', () => (isReset = true)).on('close', () => wereReset.push(isReset));
      void request.toArray().then((chunks) => response.end(Buffer.concat(chunks)));
    });
    await using router = await startRouter({ dynoClosesMax: 2 });
    await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
    for (let count = 1; count <= 4; count += 1) {
      const { body } = await send(router.handle.httpPort, { method: 'POST', body: 'x'.repeat(bytes) });
      expect(body.length).toBe(bytes);
      await eventually(() => wereReset.length === count);
    }
    expect(wereReset).toEqual([false, false, resets, resets]);
    expect(router.suspects).toEqual([]);
  },
);

test('resets a connection that has a socket', async () => {
  await using server = await rawDyno((socket) => {
    const wire = wireOf(socket);
    wire.mayReset = true;
    wire.destroy();
  });
  expect(await once(connect(server.port, '127.0.0.1'), 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
});

test('closes a socket that is cut during its half-close', async () => {
  await using server = await rawDyno(() => {});
  const socket = connect(server.port, '127.0.0.1');
  await once(socket, 'connect');
  socket.end();
  await new Promise((resolve) => process.nextTick(resolve));
  cut(socket);
  expect(await once(socket, 'close')).toEqual([false]);
});

test('waits for a free file descriptor, and does not blame the dyno', async () => {
  await using dyno = await httpDyno((_request, response) => response.end());
  await using router = await startRouter({ ejectMs: 3_600_000 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const limitFiles = (count: number) =>
    execFileSync('prlimit', [`--pid=${routerPid(router.dir)}`, `--nofile=${count}:`]);
  const post = `POST / HTTP/1.1\r\nHost: ${HOST}\r\nContent-Length: 0\r\n`;
  const client = connect(router.handle.httpPort, '127.0.0.1');
  client.write(`${post}\r\n`);
  await once(client, 'data');
  limitFiles(10);
  client.write(`${post}Connection: close\r\n\r\n`);
  await eventually(() =>
    /out of open files.*EMFILE/.test(readFileSync(join(router.dir, 'router.log'), 'utf8')),
  );
  limitFiles(1_000);
  expect(await text(client)).toMatch(/^HTTP\/1.1 200 /);
  expect(router.suspects).toEqual([]);
});

test('a slow client gets its last response whole, even if it sends more requests meanwhile', async () => {
  const body = 'x'.repeat(1_000_000);
  await using dyno = await httpDyno((_request, response) => response.end(body));
  await using router = await startRouter({ busyClientRequests: 1, lingerMs: 10, dropMs: 10 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const client = connect({ host: '127.0.0.1', port: router.handle.httpPort, allowHalfOpen: true }).pause();
  client.on('error', () => {});
  for (let count = 0; count < 3; count += 1) {
    client.write(`GET / HTTP/1.1\r\nHost: ${HOST}\r\n\r\n`);
    await sleep(500);
  }
  const [head, ...bodies] = (await text(client)).split('\r\n\r\n');
  client.destroy();
  expect(head).toContain('Connection: close');
  expect(bodies.map((each) => each.length)).toEqual([body.length]);
});

test('reports a shortage to other routers as a refusal, which every version retries', () => {
  expect(farReply('shortage', true)).toContain('\r\nkith-error: refused\r\n');
});
