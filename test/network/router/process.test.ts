import type { ServerResponse } from 'node:http';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { isRunning } from '../../../agent/lib/processes/is-running.ts';
import { openRouter } from '../../../agent/network/router/agent-side/handle.ts';
import { pino } from 'pino';
import { PackedLine } from '../../../src/monitoring/logs/packed-lines.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { send } from './helpers/client.ts';
import { httpDyno, type TestDyno } from './helpers/dynos.ts';
import { routerPid } from './helpers/router-pid.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';
import type { DynoId } from '../../../src/ids.ts';

const log = pino({ level: 'silent' });

test('keeps serving without an agent and delivers buffered log lines to the next one', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const { httpPort } = router.handle;
  const pid = routerPid(router.dir);
  await router.handle[Symbol.asyncDispose]();
  expect((await send(httpPort, { path: '/alone' })).body).toBe('here');
  const next = await router.reopen();
  expect(next.httpPort).toBe(httpPort);
  expect(routerPid(router.dir)).toBe(pid);
  await eventually(() => router.lines.some((line) => line.includes('path="/alone"')));
});

test('sends packed log lines to a current agent', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const line = new Promise((resolve) => router.handle.onLog(resolve));
  await send(router.handle.httpPort);
  expect(await line).toBeInstanceOf(PackedLine);
});

test('an agent that stops reads the log lines that are already on their way', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  await send(router.handle.httpPort, { path: '/last' });
  // Blocks this process, so that the router's batch stays unread.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  await router.handle[Symbol.asyncDispose]();
  await router.reopen();
  await eventually(() => router.lines.length > 0);
  expect(router.lines).toEqual([expect.stringContaining('path="/last"')]);
});

test('keeps only the newest log lines when the buffer is full', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({ logLinesMax: 5 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  await router.handle[Symbol.asyncDispose]();
  for (let i = 0; i < 12; i += 1) await send(router.handle.httpPort, { path: `/${i}` });
  await router.reopen();
  await eventually(() => router.lines.length >= 5);
  expect(router.lines.map((line) => /path="\/(\d+)"/.exec(line)?.[1])).toEqual(['7', '8', '9', '10', '11']);
});

test('restarts a dead router process with the same ports and table', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  // These ports must stay free while the process is down.
  await using router = await startRouter({}, { port: await freePort(), proxyPort: await freePort() });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const { httpPort } = router.handle;
  process.kill(routerPid(router.dir), 'SIGKILL');
  const isThere = async () => {
    const got = await send(httpPort);
    return got.status === 200 ? got : null;
  };
  const reply = await eventually(isThere, { withinMs: 60_000 });
  expect(reply.body).toBe('here');
  expect(router.handle.httpPort).toBe(httpPort);
});

test('reports a port that is in use, with a hint', async () => {
  await using router = await startRouter();
  await router.handle.shutdown(0);
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const options = {
    dir: router.dir,
    host: '127.0.0.1',
    port,
    httpsPort: null,
    proxyHost: '127.0.0.1',
    proxyPort: 0,
    trustProxy: null,
    log,
  };
  await expect(openRouter(options)).rejects.toMatchObject({
    code: 'conflict',
    message: `Cannot listen for HTTP requests on "127.0.0.1:${port}": another program uses this port`,
    hint: 'Choose another port, or stop the program that uses this one',
  });
  server.close();
});

test('picks another port if a program has taken the one that it only remembered', async () => {
  await using router = await startRouter();
  await router.handle.shutdown(0);
  await using other = await httpDyno((_request, response) => response.end());
  const { port } = other;
  const [host, proxyHost] = ['127.0.0.1', '127.0.0.1'];
  const ports = { port, httpsPort: port, proxyPort: port, movablePorts: [port] };
  const handle = await openRouter({ dir: router.dir, host, proxyHost, ...ports, trustProxy: null, log });
  await handle.shutdown(0);
  expect(new Set([0, port, handle.httpPort, handle.httpsPort, handle.proxyPort]).size).toBe(5);
});

test('shutdown waits for a request to finish before exiting', async () => {
  const asked = Promise.withResolvers<ServerResponse>();
  await using dyno = await httpDyno((_request, response) => asked.resolve(response));
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const pid = routerPid(router.dir);
  const reply = send(router.handle.httpPort);
  const response = await asked.promise;
  const ended = router.handle.shutdown(60_000);
  response.end('done');
  expect((await reply).body).toBe('done');
  await ended;
  expect(isRunning(pid)).toBe(false);
});

test('no request fails while dynos are continuously replaced under load', async () => {
  await using router = await startRouter();
  const { httpPort } = router.handle;
  const dynos: TestDyno[] = [];
  const start = async (): Promise<TestDyno> => {
    const dyno = await httpDyno((request, response) => {
      request.resume();
      request.on('end', () => setTimeout(() => response.end('ok'), Math.random() * 10));
    });
    dynos.push(dyno);
    return dyno;
  };
  const tableFor = (up: readonly TestDyno[], alive: readonly TestDyno[]) =>
    tableOf(routeApp(up.map((dyno) => target({ port: dyno.port }))), {
      localDynos: Object.fromEntries(
        alive.map((each) => [`dyno-${each.port}`, { host: '127.0.0.1', port: each.port }]),
      ),
    });
  let up = [await start(), await start()];
  await router.handle.setTable(tableFor(up, up));

  const over = new AbortController();
  const failures: string[] = [];
  let served = 0;
  const client = async (method: string): Promise<void> => {
    while (!over.signal.aborted) {
      const reply = await send(httpPort, {
        method,
        ...(method === 'POST' ? { body: 'x'.repeat(1_000) } : {}),
      });
      if (reply.status === 200) served += 1;
      else failures.push(`${method} ${reply.status}`);
    }
  };
  const clients = ['GET', 'GET', 'POST', 'POST', 'GET', 'POST'].map(client);
  const isEnough = (): boolean => served > 100 || failures.length > 0;
  for (let round = 0; round < 25 || !isEnough(); round += 1) {
    const [old, kept] = up;
    const fresh = await start();
    if (old === undefined || kept === undefined) throw new Error('two dynos are up at all times');
    up = [kept, fresh];
    await router.handle.setTable(tableFor(up, [old, kept, fresh]));
    await router.handle.drained(`dyno-${old.port}` as DynoId, AbortSignal.timeout(60_000));
    await old[Symbol.asyncDispose]();
    await router.handle.setTable(tableFor(up, up));
  }
  over.abort();
  await Promise.all(clients);
  expect(failures).toEqual([]);
  for (const dyno of dynos) await dyno[Symbol.asyncDispose]();
});

test('closes a connection that sends its request head too slowly', async () => {
  await using router = await startRouter({ headMs: 200 });
  await router.handle.setTable(tableOf(routeApp([])));
  const socket = connect(router.handle.httpPort, '127.0.0.1');
  socket.on('error', () => {}); // The router resets the connection if it closes with unread input.
  socket.write(`GET / HTTP/1.1\r\nHost: ${HOST}\r\n`);
  await new Promise((resolve) => socket.once('close', resolve));
});

test('holds a request until the first route table arrives', async () => {
  await using dyno = await httpDyno((request, response) => void request.pipe(response));
  await using router = await startRouter();
  const early = send(router.handle.httpPort, { method: 'POST', body: 'early' });
  const lost = send(router.handle.httpPort, { headers: { host: 'unknown.example.com' } });
  await sleep(100);
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  expect((await early).body).toBe('early');
  expect((await lost).status).toBe(404);
});
