import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import type { PortReport } from '../../../src/interfaces/router.ts';
import { eventually } from '../../helpers/eventually.ts';
import { rawDyno } from './helpers/dynos.ts';
import { endOf, ownHost, routePort } from './helpers/ports.ts';
import { routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test("a service's port passes bytes only for dynos of its group", async () => {
  await using router = await startRouter();
  await using dyno = await rawDyno((socket) => void socket.end('hello'));
  const [host, server] = [ownHost(), target({ port: dyno.port })];
  let report: PortReport | undefined;
  router.handle.onPorts((latest) => (report = latest));
  await router.handle.setTable(
    tableOf(routeApp([]), {
      internalHost: host,
      services: { db: { ...routePort([server]), group: 'shop', port: 5432 } },
      groupAt: { '127.0.0.2': 'shop', '127.0.0.3': 'blog' },
      http2Dynos: [server.dyno],
    }),
  );
  const port = await eventually(() => report?.services?.['db']);
  const from = (localAddress: string): Socket => connect({ host, port, localAddress });
  expect(await text(from('127.0.0.2'))).toBe('hello');
  expect(await endOf(from('127.0.0.3'))).toBe('broken');
  expect(await endOf(from('127.0.0.4'))).toBe('broken');
  // The firewall opens the ports in this list to every dyno.
  expect(report?.listening).toEqual([]);
});
