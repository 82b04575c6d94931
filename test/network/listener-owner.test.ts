import { once } from 'node:events';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listenerOwner } from '../../agent/network/lib/listener-owner.ts';

test("searches the host's processes once for a socket, however often it is asked", async () => {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const readdir = vi.spyOn(fs, 'readdir');
  syncBuiltinESMExports();
  onTestFinished(() => {
    readdir.mockRestore();
    syncBuiltinESMExports();
  });
  const ask = () => listenerOwner((server.address() as AddressInfo).port, 'tcp', '127.0.0.1');
  const owners = [...(await Promise.all([ask(), ask()])), await ask()];
  for (const owner of owners) expect(owner).toContain(`(pid ${process.pid})`);
  expect(readdir.mock.calls.filter(([path]) => path === '/proc')).toHaveLength(1);
});
