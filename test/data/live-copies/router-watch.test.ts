import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { expect, test } from 'vitest';
import { RouterWatch } from '../../../agent/data/live-copies/router-watch.ts';
import { ensureCertificate } from '../../../agent/network/router/agent-side/certificate.ts';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import type { PeerId } from '../../../src/ids.ts';
import { createSigner } from '../../../src/ledger/signing.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Bench } from '../../peer/builders.ts';

test("a router answers only while it listens and has the peer's key", async () => {
  await using dir = await tempDir();
  const seed = Buffer.alloc(32, 1);
  const { peer } = createSigner(seed);
  await writeFile(join(dir.path, 'key'), seed.toString('hex'));
  await mkdir(join(dir.path, 'router'));
  await ensureCertificate(dir.path);
  // A router hangs up on a client without a certificate.
  const server = createServer(new PeerTls(dir.path).serverOptions(), (socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const { state } = new Bench(0);
  const addrs = { ...state.own.addrs, proxy: `127.0.0.1:${port}` };
  const ask = (id: PeerId) =>
    new RouterWatch(() => ({
      ...state,
      addresses: new Map([[id, [{ addr: '/ip4/127.0.0.1/tcp/0', workedAt: 1 }]]]),
      facts: new Map([[id, { ...state.own, addrs }]]),
    })).ask(id);
  const answers = [await ask(peer), await ask(createSigner(Buffer.alloc(32, 2)).peer)];
  server.close();
  expect([...answers, await ask(peer)]).toEqual([true, false, false]);
});
