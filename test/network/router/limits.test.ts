import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { connectionsWithin } from '../../../agent/network/router/io/open-files.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { processSettings } from '../../../agent/network/router/workers/process-settings.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const UPGRADE = `GET / HTTP/1.1\r\nHost: ${HOST}\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n`;
const SWITCHED = 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n';

/** Connects, sends the text and leaves the connection open. */
async function say(port: number, text: string, localAddress = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', localAddress }).on('error', () => {});
  await once(socket, 'connect');
  socket.write(text);
  return socket;
}

async function firstLine(socket: Socket): Promise<string> {
  const [data] = (await once(socket, 'data')) as [Buffer];
  return data.toString().split('\r\n')[0] ?? '';
}

test('limits upgraded connections separately from ordinary requests', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'), {
    onUpgrade: (_request, socket) => socket.write(SWITCHED),
  });
  await using router = await startRouter({ inFlightPerDynoMax: 2, upgradesPerDynoMax: 6 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const port = router.handle.httpPort;
  for (let i = 0; i < 3; i += 1) expect(await firstLine(await say(port, UPGRADE))).toMatch(/ 101 /);
  expect((await send(port)).body).toBe('here');
  expect(await firstLine(await say(port, UPGRADE))).toMatch(/ 503 /);
  expect(await eventually(() => router.lines.find((line) => line.includes('code=H11')))).toContain('dyno= ');
});

test('slow uploads from one client leave capacity for others and all complete', async () => {
  const uploads = new Set<string | undefined>();
  await using dyno = await httpDyno((request, response) => {
    if (request.method === 'POST') uploads.add(request.url);
    request.resume().on('end', () => response.end('here'));
  });
  await using router = await startRouter({ inFlightPerDynoMax: 4 }, { trustProxy: ['127.0.0.1'] });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const port = router.handle.httpPort;
  const clients: Socket[] = [];
  for (let i = 0; i < 8; i += 1) {
    const head = `POST /${i} HTTP/1.1\r\nHost: ${HOST}\r\nX-Forwarded-For: 192.0.2.1\r\nContent-Length: 2\r\n\r\n`;
    clients.push(await say(port, `${head}a`));
  }
  await eventually(() => uploads.size === 2);
  expect((await send(port, { headers: { 'x-forwarded-for': '192.0.2.2' } })).body).toBe('here');
  expect(uploads.size).toBe(2);
  const answers = clients.map(firstLine);
  for (const client of clients) client.write('b');
  for (const answer of await Promise.all(answers)) expect(answer).toMatch(/ 200 /);
});

test('one client cannot use all connections or fill the wait queue', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({ clientConnectionsMax: 8, heldPerAppMax: 4 });
  await router.handle.setTable(tableOf(routeApp([], { starting: true })));
  const port = router.handle.httpPort;
  const get = `GET / HTTP/1.1\r\nHost: ${HOST}\r\n\r\n`;
  const waiting = [await say(port, get), await say(port, get)];
  expect(await firstLine(await say(port, get))).toMatch(/ 503 /);
  const idle = await say(port, '');
  const refused = await say(port, get);
  await eventually(() => refused.destroyed);
  const other = await say(port, get, '127.0.0.2');
  const answers = [...waiting, other].map(firstLine);
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  for (const answer of await Promise.all(answers)) expect(answer).toMatch(/ 200 /);
  idle.destroy();
  // Closed connections no longer count against the limit.
  for (let i = 0; i < 8; i += 1) await eventually(async () => (await send(port).catch(() => null)) !== null);
});

test('derives the connection limit from the open file limit', () => {
  expect([524_288, 20_000, 4_096, 1_024].map(connectionsWithin)).toEqual([261_144, 9_000, 1_048, 256]);
});

test('eight processes divide the limits on load, but not the limit on waiting requests', () => {
  expect(processSettings(DEFAULT_SETTINGS, 8)).toMatchObject({
    inFlightPerDynoMax: 125,
    dynoClosesMax: 750,
    heldPerAppMax: 1_000,
  });
});

test("several processes take short turns with a dyno's only thread", () => {
  expect([1, 2].map((count) => processSettings(DEFAULT_SETTINGS, count).dynoReuseMs)).toEqual([2_000, 100]);
});
