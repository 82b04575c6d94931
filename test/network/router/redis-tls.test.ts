import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls, TLSSocket, type ConnectionOptions } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { createCore } from '../../../agent/network/router/create-core.ts';
import { PortConnection } from '../../../agent/network/router/ports/port-connection.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { asksForRedisTls, withRedisTls } from '../../../src/lib/databases/redis/tls.ts';
import type { PeerId } from '../../../src/ids.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { rawDyno } from './helpers/dynos.ts';
import { NUMBER, portTable, routePort } from './helpers/ports.ts';
import { target } from './helpers/test-router.ts';

const HOUR_MS = 3_600_000;
const pair = await certificateFor('localhost');
const echo = (socket: Socket): void => void socket.pipe(socket);

/** Connects one client through a Redis port, up to the moment when the server has accepted. */
async function connected(serve: (socket: Socket) => void, handshakeMs = HOUR_MS) {
  const [reached, closed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const server = await rawDyno((socket) => {
    serve(socket);
    reached.resolve();
  });
  onTestFinished(async () => server[Symbol.asyncDispose]());
  const settings = { ...DEFAULT_SETTINGS, connectMs: HOUR_MS, handshakeMs };
  const core = createCore({ dir: '', settings, tell() {} } as never);
  const primary = target({ port: server.port });
  const setWriter = (writer: PeerId) =>
    core.routes.setTable(portTable('127.0.0.1', routePort([primary], { writer, completesLogins: true })));
  setWriter(primary.peer);
  const owner = { onFailure() {}, onClose: () => closed.resolve() };
  const listener = await rawDyno((socket) =>
    new PortConnection(core, { tag: 'internal', number: NUMBER }, socket.pause(), owner).next(),
  );
  onTestFinished(async () => listener[Symbol.asyncDispose]());
  const client = connect(listener.port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => void client.destroy());
  await reached.promise;
  const startTls = async (options: ConnectionOptions = {}) => {
    const secure = connectTls({ socket: client, rejectUnauthorized: false, ...options }).on(
      'error',
      () => {},
    );
    core.clientTls.setCerts({ certs: {}, ofDomains: {}, ofApps: {}, fallback: pair });
    await once(secure, 'secureConnect');
    return secure;
  };
  return { client, startTls, closed: closed.promise, failOver: () => setWriter('other' as PeerId) };
}

test.each(['plain', 'TLSv1.2', 'TLSv1.3'] as const)(
  'relays %s bytes, also after a half-close',
  async (kind) => {
    const { client, startTls, closed } = await connected(echo);
    const socket = kind === 'plain' ? client : await startTls({ maxVersion: kind });
    expect(await text(socket.end('PING\r\n'))).toBe('PING\r\n');
    await closed;
  },
);

test.each(['silent', 'encrypted'])('a failover cuts a client that is %s', async (kind) => {
  const { client, startTls, closed, failOver } = await connected(echo);
  const socket = kind === 'silent' ? client : await startTls();
  failOver();
  expect(await text(socket).catch(() => '')).toBe('');
  await closed;
});

test("a silent client hears the server's refusal", async () => {
  const { client, closed } = await connected((socket) => void socket.end('-ERR full\r\n'));
  expect(await text(client)).toBe('-ERR full\r\n');
  await closed;
});

test('closes a connection whose handshake stalls', async () => {
  const { client, closed } = await connected(echo, 1);
  client.write(Buffer.of(0x16, 3));
  expect(await text(client).catch(() => '')).toBe('');
  await closed;
});

test("leaves PostgreSQL's direct TLS to its server", async () => {
  const options = { ALPNProtocols: ['postgresql'] };
  const { startTls } = await connected(
    (socket) => void new TLSSocket(socket, { isServer: true, ...pair, ...options }).on('error', () => {}),
  );
  expect((await startTls(options)).alpnProtocol).toBe('postgresql');
});

test('judges a handshake only by its whole first record', () => {
  const record = Buffer.of(0x16, 3, 1, 0, 2, 1, 0);
  for (let end = 1; end < record.length; end += 1)
    expect(asksForRedisTls(record.subarray(0, end))).toBe('partial');
  expect(asksForRedisTls(record)).toBe(true);
});

test("KITH_REDIS_TLS changes only the URLs of add-ons on Kith's servers", () => {
  const rest = '://kith_1_a:secret@kith.internal:61000/2';
  const others = {
    OWN: 'redis://:secret@kith.internal:61001',
    FAR: 'redis://kith_1_a:secret@10.0.0.7:6379/2',
  };
  const config = { ...others, REDIS_URL: `redis${rest}`, CACHE_URL: `redis${rest}` };
  expect(withRedisTls(config)).toEqual(config);
  expect(withRedisTls({ ...config, KITH_REDIS_TLS: 'false' })).toMatchObject(config);
  expect(withRedisTls({ ...config, KITH_REDIS_TLS: 'true' })).toMatchObject({
    ...others,
    REDIS_URL: `rediss${rest}`,
    CACHE_URL: `rediss${rest}`,
    REDIS_TLS_URL: `rediss${rest}`,
  });
});
