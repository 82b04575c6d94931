import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { createClusterCa, issueLeaf } from '../../../agent/api/ca.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const HEAD = `GET / HTTP/1.1\r\nHost: ${HOST}\r\n`;
const OPENINGS = [
  '',
  HEAD,
  `${HEAD}\r\n`,
  `${HEAD}Connection: Upgrade\r\nUpgrade: echo\r\n\r\n`,
  `GET /${'a'.repeat(100_000)}`,
  'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
  '\x16\x03',
];
const HOUR_MS = 3_600_000;

test('frees the place of a client connection however it ends', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'), {
    onUpgrade: (_request, socket) =>
      socket.end('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n'),
  });
  await using router = await startRouter({
    clientConnectionsMax: 1,
    lingerMs: HOUR_MS,
    headMs: HOUR_MS,
    handshakeMs: HOUR_MS,
  });
  const ca = await createClusterCa();
  const { certPem: cert, keyPem: key } = await issueLeaf(ca, [HOST]);
  const none = { certs: {}, ofDomains: {}, ofApps: {}, fallback: null };
  router.handle.setCerts({ ...none, ofApps: { [APP]: { cert, key } } });
  // A restarted agent sends this first, and the app's certificate must stay.
  router.handle.setCerts({ ...none, isIssuing: true });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  const port = router.handle.httpPort;
  const answer = async (): Promise<string> => (await send(port)).body;
  const dial = (): Socket => connect(port, '127.0.0.1').on('error', () => {});
  for (const ending of ['end', 'resetAndDestroy'] as const) {
    for (const opening of OPENINGS) {
      const socket = dial().resume();
      await new Promise((resolve) => void socket.write(opening, resolve));
      await router.handle.counts();
      socket[ending]();
      await expect.poll(answer, { timeout: 60_000 }).toBe('here');
    }
    await eventually(async () => {
      const socket = dial();
      const secure = connectTls({ socket, servername: HOST, ca: ca.certPem }).on('error', () => {});
      await once(secure.resume(), 'secureConnect');
      return ending === 'end' ? secure.end() : socket.resetAndDestroy();
    });
    await expect.poll(answer, { timeout: 60_000 }).toBe('here');
  }
});
