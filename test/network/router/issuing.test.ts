import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { connect } from 'node:tls';
import { expect, test } from 'vitest';
import { createClusterCa, issueLeaf } from '../../../agent/api/ca.ts';
import { ClientTls } from '../../../agent/network/router/clients/client-tls.ts';
import { APP, HOST, routeApp, tableOf } from './helpers/test-router.ts';

test("a handshake waits for an app's certificate that is being issued", async () => {
  const ca = await createClusterCa();
  const pairFor = (name: string) =>
    issueLeaf(ca, [name]).then(({ certPem: cert, keyPem: key }) => ({ cert, key }));
  const asked = Promise.withResolvers<void>();
  const tls = new ClientTls(() => {
    asked.resolve();
    return tableOf(routeApp([]));
  });
  const table = { certs: {}, ofDomains: {}, ofApps: {}, fallback: await pairFor('other') };
  tls.setCerts({ ...table, isIssuing: true });
  const server = createServer((socket) =>
    tls
      .wrap(socket)
      .on('error', () => {})
      .resume(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: '127.0.0.1', port, servername: HOST, ca: ca.certPem });
  const secured = once(client, 'secureConnect').finally(() => {
    client.destroy();
    server.close();
  });
  await asked.promise;
  tls.setCerts({ ...table, ofApps: { [APP]: await pairFor(HOST) } });
  await secured;
  expect(client.authorized).toBe(true);
});
