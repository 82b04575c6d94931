// @module-tag docker
import { execFileSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { setGroupRules } from '../../agent/dynos/runtimes/docker/networks/group-rules.ts';
import { peerHash } from '../../agent/dynos/runtimes/docker/labels.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { serviceAddress } from '../../src/ledger/groups/groups-of.ts';
import { formationMet } from '../cluster/apps.ts';
import { QUICK_RELEASES, useCluster, WAIT_MS } from '../cluster/cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { startRegistry, type ImageFiles, type TestRegistry } from '../helpers/images.ts';

const LONG = { timeout: 300_000 };
const cluster = useCluster(2, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
let registry: TestRegistry;

/** Serves its $WHO on four TCP and two UDP ports. Connects to other services on request. */
const FILES = {
  'bin/start': `#!/bin/sh
mkdir -p /tmp/cgi-bin; cp /bin/fetch /bin/ask /bin/send /tmp/cgi-bin; printf $WHO > /tmp/index.html
for port in 5432 6000 7000; do httpd -p $port -h /tmp; done
answer 5301 & answer 5302 &
exec httpd -f -p $PORT -h /tmp`,
  'bin/answer': `#!/usr/bin/perl
socket S, 2, 2, 0; bind S, pack 'S n x12', 2, $ARGV[0];
while ($from = recv S, $_, 99, 0) { send S, "$ENV{WHO}:$ARGV[0]", 0, $from }`,
  // One socket sends to both ports, and prints each answer with the port that it came from.
  'bin/send': String.raw`#!/usr/bin/perl
$| = 1; alarm 3; print "Content-Type: text/plain\r\n\r\n"; socket S, 2, 2, 0;
for $port (5301, 5302) {
  send S, 'hi', 0, pack 'S n C4 x8', 2, $port, split /\./, $ENV{QUERY_STRING};
  $from = recv S, $_, 99, 0; printf '%s=%d ', $_, unpack 'x2 n', $from;
}`,
  'bin/ask':
    '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; IFS=@; busybox nslookup -type=a $QUERY_STRING 2>&1',
  'bin/fetch':
    '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; wget -qO- "http://$QUERY_STRING" 2>&1',
};

/** BusyBox has no UDP server. */
function perl(): ImageFiles {
  const libraries = execFileSync('ldd', ['/usr/bin/perl'], { encoding: 'utf8' }).match(/\/\S+/g) ?? [];
  return Object.fromEntries(
    ['/usr/bin/perl', ...libraries].map((path) => [path, { content: readFileSync(path) }]),
  );
}

beforeAll(async () => {
  registry = await startRegistry();
  return () => registry[Symbol.asyncDispose]();
});

afterAll(async () => {
  cluster.killAll();
  const engine = await connectEngine();
  for (const { dir } of cluster.peers) {
    await setGroupRules('kith0', [], {
      engine,
      image: 'kith/stack:bookworm',
      peer: peerHash(realpathSync(dir)),
    });
    await removeFromEngine(dir);
  }
}, LONG.timeout);

async function run(app: string, type: string, peer: string, names: string): Promise<void> {
  const config = {
    Cmd: ['start'],
    Env: [`WHO=${app}`, 'PATH=/bin', 'PORT=8080'],
    ExposedPorts: { '5432/tcp': {} },
  };
  const image = await registry.push(app, { files: { ...FILES, ...perl() }, config });
  await ash.kith(['apps:create', app, '--no-remote']);
  await ash.kith(['names:set', ...names.split(' '), '--type', type, '-a', app]);
  await ash.kith(['deploy', image, '--type', type, '-a', app]);
  await ash.kith(['ps:pin', type, peer, '-a', app]);
  await ash.kith(['ps:scale', `${type}=1`, '-a', app]);
  await formationMet(ash, app, 1, ([dyno]) => dyno?.peer.name === peer);
}

/** Waits until the app's web dyno gets this text from the address. */
async function gets(app: string, address: string, text: string, script = 'fetch'): Promise<void> {
  await eventually(
    async () => {
      expect((await ash.request(app, `/cgi-bin/${script}?${address}`)).body).toContain(text);
      return true;
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
}

function resolves(app: string, name: string): Promise<void> {
  return gets(app, `${name}.@127.0.0.11`, serviceAddress(name), 'ask');
}

function getsOverUdp(app: string, name: string, who: string): Promise<void> {
  return gets(app, serviceAddress(name), `${who}:5301=5301 ${who}:5302=5302`, 'send');
}

test('a dyno reaches the exposed and given ports of a service on another host', LONG, async () => {
  await registry.allow(ash);
  await run('shop-web', 'web', 'ash', 'api --group shop --open');
  await run('shop-db', 'worker', 'birch', 'db postgres --group shop --port 6000');
  await gets('shop-web', 'db:5432', 'shop-db');
  await gets('shop-web', 'postgres:6000', 'shop-db');
  await gets('shop-web', 'db:7000', 'refused');
  await gets('shop-web', 'api:7000', 'shop-web');
});

test('a one-off dyno has the names from its start', LONG, async () => {
  const command = 'wget -qO- http://db:5432 http://api:8080 http://api';
  expect(await ash.kith(['run', '-a', 'shop-db', command])).toContain('shop-dbshop-webshop-web');
});

test("Docker's name server answers with service names", LONG, async () => {
  await resolves('shop-web', 'postgres');
});

test('an open service on another host accepts unlisted TCP and UDP ports', LONG, async () => {
  await ash.kith(['names:set', '--open', '-a', 'shop-db']);
  await gets('shop-web', 'db:7000', 'shop-db');
  await getsOverUdp('shop-web', 'db', 'shop-db');
});

test('another group has its own names and cannot reach this one', LONG, async () => {
  await run('blog', 'web', 'ash', 'db journal --group blog --open');
  await gets('blog', `${serviceAddress('db')}:5432`, 'blog');
  await gets('blog', `${serviceAddress('postgres')}:5432`, 'refused');
  await gets('blog', `${serviceAddress('postgres')}:7000`, 'refused');
});

test('a network links only its own apps, in both directions, until one leaves', LONG, async () => {
  for (const app of ['blog', 'shop-web']) await ash.kith(['names:set', '--network', 'proxy', '-a', app]);
  await gets('blog', `${serviceAddress('api')}:7000`, 'shop-web');
  await resolves('blog', 'api');
  await gets('shop-web', `${serviceAddress('journal')}:7000`, 'blog');
  await getsOverUdp('shop-web', 'journal', 'blog');
  await gets('shop-web', 'db:7000', 'shop-db');
  await gets('blog', `${serviceAddress('postgres')}:5432`, 'refused');
  await ash.kith(['names:set', '--network', 'none', '-a', 'shop-web']);
  await gets('blog', `${serviceAddress('api')}:7000`, 'refused');
  await ash.kith(['names:leave', '-a', 'blog']);
  await gets('blog', `${serviceAddress('db')}:5432`, 'refused');
});

test('a name follows a service whose host is lost', LONG, async () => {
  await ash.kith(['ps:unpin', 'worker', '-a', 'shop-db']);
  await birch.killWithContainers();
  await formationMet(ash, 'shop-db', 1, ([dyno]) => dyno?.peer.name === 'ash');
  await gets('shop-web', 'db:7000', 'shop-db');
  await getsOverUdp('shop-web', 'db', 'shop-db');
  await gets('shop-web', 'db:5432', 'shop-db');
});

test('names work without the agent, and the next agent updates them', LONG, async () => {
  ash.agent.signalAgent('SIGKILL');
  await ash.agent.exited();
  await gets('shop-web', 'db:5432', 'shop-db');
  await gets('shop-web', 'db:7000', 'shop-db');
  await resolves('shop-web', 'db');
  await ash.start();
  await getsOverUdp('shop-web', 'db', 'shop-db');
  await ash.kith(['names:set', 'store', '--port', '7000', '-a', 'shop-db']);
  await gets('shop-web', `${serviceAddress('store')}:7000`, 'shop-db');
});
