// @module-tag docker
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Peer } from '../cluster/peer.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('an agent serves and obeys signals while Docker gets the stack', { timeout: 180_000 }, async () => {
  await using dir = await tempDir();
  const stalled = createServer(({ url }, response) => {
    if (url === '/v2/') response.end('{}');
  });
  onTestFinished(() => stalled.close().closeAllConnections());
  await once(stalled.listen(0, '127.0.0.1'), 'listening');
  const image = `127.0.0.1:${(stalled.address() as AddressInfo).port}/stack:slow`;
  const ash = new Peer(`${dir.path}/ash`, 'ash', { KITH_RUNTIME: 'docker', KITH_STACK_IMAGE: image });
  await ash.start();
  try {
    expect(JSON.stringify(await ash.peers())).toContain('importing the stack image');
    expect(await ash.request('unknown')).toMatchObject({ status: 404 });
  } finally {
    await ash.stop();
  }
  expect(ash.agent.child.exitCode).toBe(0);
});
