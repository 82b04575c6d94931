import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, statSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { readConfig } from '../../../agent/boot/config/config.ts';
import { isRunning } from '../../../agent/lib/processes/is-running.ts';
import { logSocketPath } from '../../../agent/network/router/workers/log-link.ts';
import { hostProcesses } from '../../../scripts/lib/host-processes.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { dial } from './helpers/ports.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';
import { atWorker, listeningWorker, pidOf } from './helpers/workers.ts';

test("a worker's requests are logged and counted, and crashed processes are replaced", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({}, { processes: 2 });
  const ask = async (): Promise<string> => (await send(router.handle.httpPort)).body;
  const counted = async (): Promise<number | undefined> => (await router.handle.counts())?.apps[APP]?.[1];
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  expect(await atWorker(router, ask)).toBe('here');
  await eventually(async () => router.lines.length === 1 && (await counted()) === 1);

  const first = pidOf(router, 'worker');
  process.kill(first, 'SIGKILL');
  await eventually(() => pidOf(router, 'worker') !== first);
  expect(await ask()).toBe('here');
  await eventually(async () => (await counted()) === 2);

  const second = pidOf(router, 'worker');
  process.kill(pidOf(router, 'primary'), 'SIGKILL');
  await eventually(async () => !isRunning(second) && (await ask()) === 'here');
  await eventually(() => hostProcesses(router.dir).length === 2);
});

test("a worker's request counts against its part of a limit, outlasts a succession and delays a drain", async () => {
  const held: ServerResponse[] = [];
  await using dyno = await httpDyno((_request, response) => held.push(response));
  await using router = await startRouter({ inFlightPerDynoMax: 4, holdMs: 100 }, { processes: 2 });
  const local = target({ port: dyno.port });
  await router.handle.setTable(tableOf(routeApp([local])));
  const [slow] = await atWorker(router, async () => {
    const sent = send(router.handle.httpPort, { method: 'POST', body: 'order' });
    await eventually(() => held.length === 1);
    expect((await send(router.handle.httpPort)).status).toBe(503);
    return [sent] as const;
  });
  await router.handle[Symbol.asyncDispose]();
  await router.reopen(3);
  await eventually(() => hostProcesses(router.dir).length === 5);
  const drained = router.handle
    .drained(local.dyno, new AbortController().signal)
    .then(() => held[0]?.writableEnded);
  for (let i = 0; i < 5; i += 1) await router.handle.setTable(tableOf(routeApp([])));
  held[0]?.end('paid');
  expect((await slow).body).toBe('paid');
  expect(await drained).toBe(true);
  await eventually(() => router.lines.some((line) => line.includes('method=POST')));
  await router.handle.shutdown(0);
  await eventually(() => hostProcesses(router.dir).length === 0);
});

test("a worker's log lines bypass the primary, also after the agent restarts", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({}, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const sent: string[] = [];
  const ask = async (): Promise<void> => {
    sent.push(`/${sent.length}`);
    await send(router.handle.httpPort, { path: sent.at(-1) ?? '' });
  };
  const logged = (): readonly string[] => router.lines.map((line) => /path="(.*?)"/.exec(line)?.[1] ?? '');
  const askUntilLogged = (): Promise<unknown> => {
    const first = sent.length;
    return eventually(async () => {
      await ask();
      return sent.slice(first).some((path) => logged().includes(path));
    });
  };
  await atWorker(router, askUntilLogged);
  expect(statSync(logSocketPath(router.dir)).mode & 0o777).toBe(0o600);
  await router.handle[Symbol.asyncDispose]();
  await atWorker(router, ask);
  await router.reopen();
  await atWorker(router, askUntilLogged);
  await eventually(() => logged().length >= sent.length);
  expect(logged().toSorted()).toEqual(sent.toSorted());
});

test("a worker's log lines stay in order while the agent is behind", async () => {
  await using router = await startRouter({}, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([], { maintenance: true })));
  const count = 900;
  // Runs in another process, and blocks this one, which stands in for the agent. The lines take about 3 MB.
  const client = `
    const socket = net.connect(${router.handle.httpPort}, '127.0.0.1').resume();
    for (let n = 1; n <= ${count}; n += 1) {
      const close = n === ${count} ? 'Connection: close\\r\\n' : '';
      socket.write('HEAD /n' + n + '/' + 'x'.repeat(3000) + ' HTTP/1.1\\r\\nHost: ${HOST}\\r\\n' + close + '\\r\\n');
    }`;
  await atWorker(router, () =>
    eventually(async () => (await send(router.handle.httpPort)).status === 503 && router.lines.length > 0),
  );
  await atWorker(router, async () => void execFileSync(process.execPath, ['-e', client]));
  const numbers = (): readonly number[] =>
    router.lines.flatMap((line) => /"\/n(\d+)\//.exec(line)?.slice(1).map(Number) ?? []);
  await eventually(() => numbers().length === count);
  expect(numbers()).toEqual(Array.from({ length: count }, (_, at) => at + 1));
});

test("a worker's log lines pass through the primary if the agent cannot listen for them", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({}, { processes: 2 });
  await router.handle[Symbol.asyncDispose]();
  mkdirSync(logSocketPath(router.dir));
  await router.reopen();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  for (const count of [1, 2]) {
    expect((await atWorker(router, () => send(router.handle.httpPort))).body).toBe('here');
    await eventually(() => router.lines.length === count);
  }
});

test('a request at a worker wakes a sleeping app', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('awake'));
  await using router = await startRouter({}, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([]), { sleepers: [APP] }));
  const used = new Promise((resolve) => router.handle.onActivity(resolve));
  const client = await atWorker(router, async () => {
    const socket = await dial('127.0.0.1', router.handle.httpPort);
    socket.write('HEAD / HTTP/1.1\r\nHost: unknown\r\n\r\n');
    await once(socket, 'data');
    return socket.pause();
  });
  client.write(`GET / HTTP/1.1\r\nHost: ${HOST}\r\nConnection: close\r\n\r\n`);
  expect(await used).toEqual([APP]);
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  expect(await text(client)).toContain('awake');
});

const HANG = { concurrent: true, timeout: 180_000 };

test.for(['SIGSTOP', 'SIGKILL'])(
  'an agent starts although a worker hangs and its primary got %s',
  HANG,
  async (signal) => {
    await using router = await startRouter({}, { processes: 2, port: await freePort() });
    const [worker, primary] = [await listeningWorker(router), pidOf(router, 'primary')];
    await router.handle[Symbol.asyncDispose]();
    process.kill(worker, 'SIGSTOP');
    process.kill(primary, signal);
    await router.reopen();
    expect([worker, primary].filter(isRunning)).toEqual([]);
  },
);

test('a replaced router that hangs is killed, and its idle successor is not', HANG, async () => {
  await using router = await startRouter();
  const old = pidOf(router, 'primary');
  await router.handle[Symbol.asyncDispose]();
  const client = await dial('127.0.0.1', router.handle.httpPort);
  await router.reopen(2);
  process.kill(old, 'SIGSTOP');
  client.destroy();
  const others = hostProcesses(router.dir).filter((pid) => pid !== old);
  await router.handle.drained(target({ port: 1 }).dyno, new AbortController().signal);
  await eventually(() => !isRunning(old));
  expect(others.filter(isRunning)).toHaveLength(2);
});

test('a worker that hangs is killed before a table is confirmed', HANG, async () => {
  await using router = await startRouter({}, { processes: 2 });
  const worker = await listeningWorker(router);
  process.kill(worker, 'SIGSTOP');
  await router.handle.setTable(tableOf(routeApp([])));
  expect(isRunning(worker)).toBe(false);
});

test('the router is not a child of the agent, which could not reap it after an upgrade', async () => {
  await using router = await startRouter();
  expect(readFileSync(`/proc/${pidOf(router, 'primary')}/status`, 'utf8')).not.toContain(
    `PPid:\t${process.pid}\n`,
  );
});

test.each(['0', '17', '1.5', 'all'])('--router-processes rejects "%s"', (value) => {
  expect(() => readConfig(['--data', '/nowhere', '--router-processes', value], {})).toThrow(/Invalid value/);
});
