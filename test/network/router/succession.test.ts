import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { freePort } from '../../../agent/boot/network/ports.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';
import { sendJson } from '../../../agent/lib/processes/json-lines.ts';
import { hostProcesses } from '../../../scripts/lib/host-processes.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno, rawDyno } from './helpers/dynos.ts';
import { ask, dial, farTarget, listenAt, ownHost, portTable, routePort } from './helpers/ports.ts';
import {
  bundledRouter,
  PATIENT,
  HOST,
  routeApp,
  startRouter,
  tableOf,
  target,
  type TestRouter,
} from './helpers/test-router.ts';

/** Acts as an agent of another version. */
async function replace(router: TestRouter, entry = bundledRouter().main): Promise<void> {
  await router.handle[Symbol.asyncDispose]();
  const socket = connect(join(router.dir, 'router', 'router.sock')).resume();
  sendJson(socket, { t: 'replace', node: process.execPath, args: [entry, router.dir, '{}'] });
  await once(socket, 'close');
  await router.reopen();
}

test('internal ports and their connections survive two replacements, and a shutdown ends all routers', async () => {
  await using dyno = await rawDyno((socket) => void socket.pipe(socket));
  await using router = await startRouter();
  const host = ownHost();
  await listenAt(router, portTable(host, routePort([target({ port: dyno.port })])));
  const open = await dial(host);
  await replace(router);
  await replace(router);
  expect(hostProcesses(router.dir)).toHaveLength(3);
  expect(await ask(host, 'new')).toBe('new');
  expect(await text(open.end('old'))).toBe('old');
  await router.handle.shutdown(0);
  await eventually(() => hostProcesses(router.dir).length === 0);
});

test("the cluster's ports reach workers and successors, and close without touching the router's own", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('ok'));
  await using taken = await httpDyno((_request, response) => response.end('other'));
  await using router = await startRouter({}, { processes: 2 });
  const free = await freePort('127.0.0.1');
  const own = router.handle.httpPort;
  const follow = (fields: Partial<RouteTable>): Promise<void> =>
    router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), fields));
  const isOpen = (port: number): Promise<boolean> =>
    send(port).then(
      ({ body }) => body === 'ok',
      () => false,
    );

  await follow({ webPorts: [free, taken.port] });
  await eventually(() => router.handle.webPorts.listening.includes(free));
  expect(router.handle.webPorts.failed).toEqual([{ port: taken.port, code: 'EADDRINUSE' }]);
  expect(await isOpen(free)).toBe(true);

  // A new size makes the agent replace the router.
  await router.handle[Symbol.asyncDispose]();
  await router.reopen(1);
  expect(await isOpen(free)).toBe(true);
  await follow({});
  await eventually(async () => !(await isOpen(free)));
  expect(await isOpen(own)).toBe(true);

  await follow({ webPorts: [free], isClosed: true });
  expect([await isOpen(own), await isOpen(free)]).toEqual([false, false]);
  await follow({ webPorts: [free] });
  await eventually(() => router.handle.webPorts.listening.length === 2);
  expect([await isOpen(own), await isOpen(free)]).toEqual([true, true]);
});

test("an old connection follows the new agent's routes, and its request is logged", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('moved'));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([], { starting: true })));
  const open = await dial('127.0.0.1', router.handle.httpPort);
  open.write('GET /old HTTP/1.1\r\n');
  await replace(router);
  await router.handle.setTable(tableOf(routeApp([], { starting: true })));
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  open.write(`Host: ${HOST}\r\n\r\n`);
  expect(await text(open)).toMatch(/connection: close.*moved/is);
  await eventually(() => router.lines.some((line) => line.includes('path="/old"')));
});

test('a replaced router sends GOAWAY and finishes its HTTP/2 streams', async () => {
  await using dyno = await httpDyno((request, response) => void request.pipe(response));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const session = connectHttp2(`http://127.0.0.1:${router.handle.httpPort}`);
  const stream = session.request({ ':authority': HOST, ':method': 'POST' });
  stream.write('before ');
  await once(stream, 'response');
  await Promise.all([once(session, 'goaway'), replace(router)]);
  expect(await text(stream.end('after'))).toBe('before after');
});

test('a slow POST from another peer finishes, and its dyno is not drained before', async () => {
  const held: ServerResponse[] = [];
  await using dyno = await httpDyno((request, response) =>
    request.method === 'POST' ? held.push(response) : response.end(),
  );
  await using near = await startRouter(PATIENT);
  await using far = await startRouter();
  const members = [near.peer, far.peer];
  const local = target({ port: dyno.port });
  await far.handle.setTable(tableOf(routeApp([local]), { self: far.peer, members }));
  await near.handle.setTable(tableOf(routeApp([farTarget(far, dyno)]), { self: near.peer, members }));
  const slow = send(near.handle.httpPort, { method: 'POST', body: 'order' });
  await eventually(() => held.length === 1);
  await replace(far);
  const drained = far.handle
    .drained(local.dyno, new AbortController().signal)
    .then(() => held[0]?.writableEnded);
  for (let i = 0; i < 5; i += 1) expect((await send(near.handle.httpPort)).status).toBe(200);
  held[0]?.end('paid');
  expect((await slow).body).toBe('paid');
  expect(await drained).toBe(true);
});

test('keeps serving if the new router does not start', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  await replace(router, 'missing.js');
  expect((await send(router.handle.httpPort)).body).toBe('here');
});
