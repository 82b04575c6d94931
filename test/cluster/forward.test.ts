// @module-tag postgresql
// @module-tag python
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { beforeAll, expect, onTestFailed, test } from 'vitest';
import { builtLauncher } from '../../scripts/lib/built-kith.ts';
import { ForwardProcess } from '../../scripts/lib/forward-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { exchange, forwardAt, unusedPort } from '../helpers/forwards.ts';
import { formationMet } from './apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const SLOW = { timeout: 400_000 };
const cluster = useCluster(2, QUICK_RELEASES);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');

/** Echoes on $PORT and on a port of loopback. After the client's end, it adds its $PORT. */
const ECHO = `
import os, socket, threading, time
def echo(client):
    with client:
        while data := client.recv(65536): client.sendall(data)
        client.sendall(os.environb[b'PORT'])
def serve(server):
    while True: threading.Thread(target=echo, args=(server.accept()[0],)).start()
def debug():
    # The previous dyno may still have the port.
    while True:
        try: serve(socket.create_server(('127.0.0.1', int(os.environ['DEBUG_PORT']))))
        except OSError: time.sleep(0.05)
threading.Thread(target=debug).start()
serve(socket.create_server(('', int(os.environ['PORT'])), backlog=512))
`;

let debugPort = 0;
const shop = (line: string) => ash.kith([...line.split(' '), '-a', 'shop']);
const psql = async (url: string, sql: string) => must(await run('psql', ['-XAtc', sql, url])).stdout.trim();

async function idleConnection(port: number): Promise<{ closed: Promise<unknown> }> {
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  socket.write('hello');
  await once(socket, 'data');
  return { closed: new Promise((resolve) => socket.once('close', resolve)) };
}

async function tokenOf(user: string, role: string): Promise<{ id: string; token: string }> {
  return await birch.call('/kith/tokens', { method: 'POST', body: JSON.stringify({ user, role }) });
}

beforeAll(async () => {
  debugPort = await unusedPort();
  const repo = await Repo.create(join(cluster.dir, 'source'), {
    Procfile: 'web: python3 echo.py\n',
    'echo.py': ECHO,
  });
  await ash.kith(['apps:create', 'shop', '--no-remote', '--buildpack', 'procfile']);
  await shop(`config:set DEBUG_PORT=${debugPort}`);
  await shop('addons:create kith-postgresql --wait');
  must(await repo.push(ash, 'shop'));
  await shop('ps:pin web ash');
  for (const peer of cluster.peers)
    await formationMet(peer, 'shop', 1, ([dyno]) => dyno?.peer.name === 'ash');
}, SLOW.timeout);

test(
  'carries half-closes, bulk data and many connections through either host, with one log line',
  SLOW,
  async () => {
    const bulk = randomBytes(8 * 2 ** 20);
    for (const peer of cluster.peers) {
      const [web, debug] = [await unusedPort(), await unusedPort()];
      using forward = await forwardAt(peer, `${web}:PORT,${debug}:${debugPort} -a shop`);
      onTestFailed(() => void process.stderr.write(forward.stderr));
      const last = String(await exchange(web, ''));
      expect(last).toMatch(/^\d+$/);
      // A connection that nobody reads holds up no other.
      const stalled = connect(web, '127.0.0.1').on('error', () => {});
      stalled.write(Buffer.concat([bulk, bulk, bulk, bulk, bulk, bulk]));
      expect((await exchange(debug, bulk)).equals(Buffer.concat([bulk, Buffer.from(last)]))).toBe(true);
      const words = Array.from({ length: 200 }, (_, at) => `client ${at} `);
      const answers = await Promise.all(words.map(async (word) => String(await exchange(web, word))));
      expect(answers).toEqual(words.map((word) => word + last));
      stalled.destroy();
    }
    await expect
      .poll(async () => (await shop('logs')).match(/Forwarding to ports .* by user/g), SOON)
      .toHaveLength(2);
  },
);

test("does not lead to another program's port on the dyno's host", SLOW, async () => {
  let reached = 0;
  await using other = createServer((socket) => ((reached += 1), socket.destroy())).listen(0, '127.0.0.1');
  await once(other, 'listening');
  const [local, { port }] = [await unusedPort(), other.address() as AddressInfo];
  using forward = await forwardAt(birch, `${local}:${port} -a shop`);
  await expect(exchange(local, 'hello')).rejects.toThrow(/ECONNRESET/);
  await expect.poll(() => forward.stderr, SOON).toContain(`"web.1" does not listen on port ${port}`);
  expect(reached).toBe(0);
  await expect(forwardAt(birch, `${port} -a shop`)).rejects.toThrow('another program uses it');
  await expect(forwardAt(birch, `${local + 1}:80 -d worker.7 -a shop`)).rejects.toThrow('find the dyno');
});

test('new connections follow a restart', SLOW, async () => {
  const local = await unusedPort();
  using _ = await forwardAt(birch, `${local}:PORT -a shop`);
  const before = String(await exchange(local, ''));
  const { closed } = await idleConnection(local);
  await shop('ps:restart');
  await closed;
  expect(String(await exchange(local, ''))).not.toBe(before);
});

test('the database keeps its URL from run to run, and across a switch', SLOW, async () => {
  const first = await forwardAt(ash, '-a shop');
  {
    using _ = first;
    using second = await forwardAt(birch, 'DATABASE -a shop');
    expect(second.stderr).toContain(`The usual port ${new URL(first.url).port} is taken`);
    await psql(second.url, 'CREATE TABLE kept AS SELECT 42');
  }
  await first.ended;
  using forward = await forwardAt(birch, '-a shop');
  expect(forward.url).toBe(first.url);
  const before = await psql(forward.url, 'SELECT inet_server_port()');
  await expect
    .poll(async () => (await ash.tryKith(['pg:switch'])).status, { timeout: 240_000, interval: 5_000 })
    .toBe(0);
  expect(await psql(forward.url, 'INSERT INTO kept VALUES (1); SELECT count(*) FROM kept')).toMatch(/2$/);
  expect(await psql(forward.url, 'SELECT inet_server_port()')).not.toBe(before);
});

test.each([
  ['a token is revoked', 'does not accept the token', (id: string) => ash.kith(['tokens:revoke', id])],
  ['access is removed', 'do not have access', () => shop('access:remove dev@example.com')],
])('ends with its connections when %s', SLOW, async (_, reason, end) => {
  const { id, token } = await tokenOf('dev@example.com', 'collaborator');
  await ash.tryKith(['access:add', 'dev@example.com', '--permissions', 'operate', '-a', 'shop']);
  const local = await unusedPort();
  const env = { KITH_HOST: birch.api, KITH_TOKEN: token };
  using forward = await ForwardProcess.start([`${local}:PORT`, '-a', 'shop'], env);
  const { closed } = await idleConnection(local);
  await end(id);
  await closed;
  expect(await forward.ended).toBe(2);
  expect(forward.stderr).toContain(reason);
});

test('goes on through another host when its own is lost', SLOW, async () => {
  const env = { XDG_CONFIG_HOME: join(cluster.dir, 'laptop') };
  const fingerprint = /CA fingerprint: +(\S+)/.exec(await ash.kith(['cluster']))?.[1] ?? '';
  const login = ['login', new URL(birch.api).host, '--fingerprint', fingerprint];
  must(await run(builtLauncher(), login, { env, input: ash.token }));
  const local = await unusedPort();
  using forward = await ForwardProcess.start([`${local}:PORT`, '-a', 'shop'], env);
  const { closed } = await idleConnection(local);
  birch.kill();
  await closed;
  expect(String(await exchange(local, 'again '))).toMatch(/^again \d+$/);
  expect(forward.stderr).toContain('switching to ash');
});
