import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { PortRoutes } from '../../../agent/network/router/ports/port-routes.ts';
import { Routes } from '../../../agent/network/router/routes.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { parsePortKey } from '../../../src/network/routing/ports/port-key.ts';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { dial, listenAt, NUMBER, ownHost, portTable, routePort } from './helpers/ports.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

/** Opening a connection causes one report, so a second one shows that the open connection counts. */
async function nextTwoReports({ handle }: TestRouter): Promise<readonly string[]> {
  const reported: string[] = [];
  handle.onActivity((apps) => reported.push(...apps));
  await eventually(() => reported.length >= 2);
  return reported.slice(0, 2);
}

test('keeps reporting an app with a silent WebSocket', async () => {
  const sockets = new WebSocketServer({ noServer: true });
  await using dyno = await httpDyno(() => {}, {
    onUpgrade: (incoming, socket, head) => sockets.handleUpgrade(incoming, socket, head, () => {}),
  });
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), { sleepers: [APP] }));
  const ws = new WebSocket(`ws://127.0.0.1:${router.handle.httpPort}/`, { headers: { host: HOST } });
  await once(ws, 'open');
  expect(await nextTwoReports(router)).toEqual([APP, APP]);
  ws.terminate();
});

test.each(['open', 'waiting'])(
  'keeps reporting an app while a connection to its internal port is %s',
  async (state) => {
    await using dyno = await httpDyno(() => {});
    await using router = await startRouter();
    const host = ownHost();
    const up = state === 'open' ? [target({ port: dyno.port })] : [];
    await listenAt(router, portTable(host, routePort(up, { app: APP, wanted: 1 }), { sleepers: [APP] }));
    const reports = nextTwoReports(router);
    const socket = await dial(host);
    expect(await reports).toEqual([APP, APP]);
    socket.destroy();
  },
);

test.each(['request', 'relayed connection'])('a timer runs only while a %s is open', (kind) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const routes = new Routes(DEFAULT_SETTINGS);
  const ports = new PortRoutes(routes);
  const reported: string[] = [];
  routes.activity.start({ routes, ports }, (apps) => reported.push(...apps));
  const dyno = target({ port: 1 });
  routes.setTable(portTable(ownHost(), routePort([dyno], { app: APP }), { sleepers: [APP] }));
  vi.advanceTimersByTime(1_000);
  expect(vi.getTimerCount()).toBe(0);

  const open =
    kind === 'request'
      ? routes.reservation(dyno, { app: APP, client: '', isUpgrade: false })
      : ports.reservation(dyno, parsePortKey(String(NUMBER)));
  expect(reported.splice(0)).toEqual(kind === 'request' ? [APP] : []);
  vi.advanceTimersByTime(3_000);
  open.leave();
  vi.advanceTimersByTime(1_000);
  expect(reported).toEqual([APP, APP, APP]);
  expect(vi.getTimerCount()).toBe(0);
});
