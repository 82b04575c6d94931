import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { RouterWatch } from '../../../agent/network/network-helper/addresses/router-watch.ts';
import { routerPids } from '../../../agent/network/router/agent-side/router-pids.ts';
import { eventually } from '../../helpers/eventually.ts';
import { routeApp, startRouter, tableOf } from '../router/helpers/test-router.ts';

test('a router answers while new connections only queue, but not once it is frozen or its port refuses', async () => {
  await using router = await startRouter();
  await router.handle.setTable(tableOf(routeApp([])));
  // Only the first connection gets through. The others wait, as they do behind a crowd.
  const queue = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  queue.once('connection', (socket) =>
    socket.pipe(connect(router.handle.httpPort, '127.0.0.1').on('error', () => {})).pipe(socket),
  );
  await once(queue, 'listening');
  const { port } = queue.address() as AddressInfo;
  const watch = new RouterWatch();
  onTestFinished(() => watch.close());
  for (let count = 0; count < 3; count += 1) expect(await watch.answers(port)).toBe(true);

  const { pid } = routerPids(router.dir)[0]!;
  process.kill(pid, 'SIGSTOP');
  try {
    await eventually(() => readFileSync(`/proc/${pid}/status`, 'utf8').includes('(stopped)'));
    expect(await watch.answers(port)).toBe(false);
    queue.close();
    expect(await watch.answers(port)).toBe(false);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
});
