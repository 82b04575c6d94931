import { expect, test } from 'vitest';
import type { AppId } from '../../../src/ids.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { farTarget } from './helpers/ports.ts';
import { PATIENT, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test("a router that missed a deploy reaches the new dyno, but never another app's", async () => {
  await using old = await httpDyno((_request, response) => response.end('old'));
  await using next = await httpDyno((_request, response) => response.end('new'));
  await using near = await startRouter({ ...PATIENT, holdMs: 100 });
  await using far = await startRouter();
  const members = [near.peer, far.peer];
  const there = { self: far.peer, members };
  await far.handle.setTable(tableOf(routeApp([target({ port: old.port })]), there));
  await near.handle.setTable(tableOf(routeApp([farTarget(far, old)]), { self: near.peer, members }));
  const up = [target({ port: next.port })];
  await far.handle.setTable(tableOf(routeApp(up), there));
  expect((await send(near.handle.httpPort)).body).toBe('new');
  await far.handle.setTable(tableOf(routeApp(up, { app: 'app-2' as AppId }), there));
  expect((await send(near.handle.httpPort)).status).toBe(503);
});
