/* The shortcut is invisible from outside, so this test runs the router's parts in this process. */
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClientTls } from '../../../agent/network/router/clients/client-tls.ts';
import { createCore } from '../../../agent/network/router/create-core.ts';
import { portOf } from '../../../agent/network/router/io/listen.ts';
import { LogWriter } from '../../../agent/network/router/logs/log-writer.ts';
import { NearPlan } from '../../../agent/network/router/clients/near-plan.ts';
import { createNearServer } from '../../../agent/network/router/clients/near-server.ts';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import { RequestCounters } from '../../../agent/network/router/logs/request-counters.ts';
import { Roster } from '../../../agent/network/router/io/roster.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { Wire } from '../../../agent/network/router/io/wire.ts';
import { send } from './helpers/client.ts';
import { rawDyno } from './helpers/dynos.ts';
import { routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const HOUR_MS = 3_600_000;

test('plain GETs on a kept connection need neither the full path nor a Socket', async () => {
  // Only provides a directory with a key and a certificate.
  await using other = await startRouter();
  await using dyno = await rawDyno((socket) =>
    socket.on('data', () => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok')),
  );
  const core = createCore({
    dir: other.dir,
    tls: new PeerTls(other.dir),
    settings: { ...DEFAULT_SETTINGS, dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS },
    requests: new RequestCounters(),
    logs: new LogWriter(() => {}),
    tell() {},
  });
  core.routes.setTable(tableOf(routeApp([target({ port: dyno.port })], { compresses: true })));
  const server = createNearServer(core, new ClientTls(() => core.routes.table), new Roster('connectionSlot'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const fullPath = vi.spyOn(NearPlan.prototype, 'onDone');
  const socket = vi.spyOn(Wire.prototype, 'socket', 'get');
  onTestFinished(() => {
    vi.restoreAllMocks();
    server.close();
  });
  for (let count = 0; count < 5; count += 1) expect((await send(portOf(server))).body).toBe('ok');
  // The first request opens the connection to the dyno.
  expect(fullPath).toHaveBeenCalledTimes(1);
  expect(socket).not.toHaveBeenCalled();
  await send(portOf(server), { headers: { 'x-forwarded-for': '192.0.2.1' } });
  expect(fullPath).toHaveBeenCalledTimes(2);
});
