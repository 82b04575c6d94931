import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { dial } from './helpers/ports.ts';
import { HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';
import { atWorker, listeningWorker, pidOf } from './helpers/workers.ts';

/** Until the first comparison, every busy client moves. */
const NO_COMPARISON = { compareLoadsMs: 3_600_000 };
const REQUEST = 'HEAD / HTTP/1.1\r\nHost: unknown\r\n\r\n';

/** Sends requests on one connection. Returns the number of the response that announces its close, if any does. */
async function closingResponse(router: TestRouter, headers: Record<string, string>): Promise<number | null> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  for (let count = 1; count <= 1_001; count += 1) {
    const sent = get({ host: '127.0.0.1', port: router.handle.httpPort, headers, agent });
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    expect(await text(response)).toMatch(headers['host'] === HOST ? /^here$/ : /<\/html>/);
    expect(sent.reusedSocket).toBe(count > 1);
    if (response.headers.connection === 'close') return count;
  }
  return null;
}

test.each([
  [1, null],
  [2, 1_000],
])('with %i processes, the response that asks a client to connect again is %s', async (processes, last) => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter(NO_COMPARISON, { processes });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const kinds = [{ host: HOST }, { host: HOST, 'x-forwarded-for': '192.0.2.1' }, { host: 'unknown' }];
  for (const headers of kinds) expect(await closingResponse(router, headers)).toBe(last);
});

test("a busy client moves to another process after its connection's last response", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({ ...NO_COMPARISON, busyClientRequests: 2 }, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  const ask = async (): Promise<string> => {
    const sent = get({ host: '127.0.0.1', port: router.handle.httpPort, headers: { host: HOST }, agent });
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return text(response);
  };
  expect(await atWorker(router, async () => [await ask(), await ask()])).toEqual(['here', 'here']);
  const worker = pidOf(router, 'worker');
  process.kill(worker, 'SIGSTOP');
  try {
    expect(await ask()).toBe('here');
  } finally {
    process.kill(worker, 'SIGCONT');
  }
});

test.each([
  ['primary', 'worker'],
  ['worker', 'primary'],
] as const)('a client stays with an idle %s, and moves once it keeps that process busy', async (_, other) => {
  await using router = await startRouter({ busyClientRequests: 1, compareLoadsMs: 50 }, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([])));
  await listeningWorker(router);
  const client = await eventually(async () => {
    // Lets the processes compare their loads after the last attempt.
    await sleep(200);
    process.kill(pidOf(router, other), 'SIGSTOP');
    try {
      const socket = await dial('127.0.0.1', router.handle.httpPort);
      onTestFinished(() => void socket.destroy());
      socket.write(REQUEST);
      return /connection: close/i.test(String(await once(socket, 'data'))) ? null : socket;
    } finally {
      process.kill(pidOf(router, other), 'SIGCONT');
    }
  });
  const burst = REQUEST.repeat(1_000);
  const flood = (): void => {
    while (client.writable && client.write(burst));
  };
  let last = '';
  client.on('drain', flood).on('data', (data: Buffer) => (last = (last + String(data)).slice(-1_000)));
  flood();
  await once(client, 'end');
  client.destroy();
  expect(last).toMatch(/connection: close/i);
});

test('a worker that hangs does not stop the comparisons', async () => {
  await using router = await startRouter({ busyClientRequests: 1, compareLoadsMs: 1_000 }, { processes: 2 });
  await router.handle.setTable(tableOf(routeApp([])));
  const worker = await listeningWorker(router);
  process.kill(worker, 'SIGSTOP');
  try {
    await eventually(async () => {
      const client = await dial('127.0.0.1', router.handle.httpPort);
      client.write(REQUEST);
      const response = String(await once(client, 'data'));
      client.destroy();
      expect(response).not.toMatch(/connection: close/i);
      return true;
    });
  } finally {
    process.kill(worker, 'SIGCONT');
  }
});
