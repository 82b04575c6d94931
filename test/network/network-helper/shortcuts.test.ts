// @module-tag netlab
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { NetworkHelper } from '../../../agent/network/lib/network-helper/client.ts';
import { readScript } from '../../../outside/read-script.ts';
import { inNetwork, ROOT } from '../../../scripts/lib/agent-process.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import { LabNetwork } from '../../../scripts/netlab/network.ts';
import { until } from '../../../scripts/netlab/until.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const [HOST, SERVER, CLIENT] = [0, 1, 2];
const PORT = 62_000;
const GATEWAY = '172.30.0.1';

/** What Docker sets for a network whose containers must not reach each other. */
const DOCKER = `
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
  iptables -P FORWARD DROP
  iptables -N DOCKER-USER
  iptables -A FORWARD -j DOCKER-USER
  iptables -A FORWARD -i kith0 -o kith0 -j DROP`;
const FIREWALL = readScript(join(ROOT, 'agent/dynos/runtimes/docker/networks'), 'firewall.sh');

const WAYS = [
  {
    kind: 'process dynos',
    client: HOST,
    server: HOST,
    address: '127.9.9.9',
    to: '127.0.0.1',
    hook: 'output',
  },
  { kind: 'containers', client: CLIENT, server: SERVER, address: GATEWAY, to: '172.30.0.2', hook: 'forward' },
];

const parts = new AsyncDisposableStack();
let network: LabNetwork;
let dir: string;
let helper: NetworkHelper;
let helperProcess: ChildProcess;

async function sh(script: string, at = HOST): Promise<string> {
  return must(await run('ip', ['netns', 'exec', network.namespace(at), 'sh', '-ec', script])).stdout;
}

function start(namespace: string, ...args: string[]) {
  const [command, ...front] = inNetwork(namespace, process.execPath);
  return parts.adopt(spawn(command, [...front, ...args]), (child) => void child.kill('SIGKILL'));
}

/** A server that sends its name at the start, and in answer to all data. */
async function serve(at: number, host: string, port: number, name: string): Promise<ChildProcess> {
  const greet = `(socket) => socket.on('error', () => {}).on('data', () => socket.write('${name}')).write('${name}')`;
  const child = start(
    network.namespace(at),
    '-e',
    `net.createServer(${greet}).listen(${port}, '${host}', console.log)`,
  );
  await once(child.stdout, 'data');
  return child;
}

/** A client. `next` is what it hears next: a server's name, or the code of an error. */
function dial(namespace: string, host: string, port: number) {
  const child = start(
    namespace,
    '-e',
    `process.stdin.pipe(net.connect(${port}, '${host}'))
       .on('data', (data) => console.log(String(data))).on('error', ({ code }) => console.log(code))`,
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => String((await lines.next()).value);
  return { next, ask: () => (child.stdin.write('?'), next()) };
}

async function startHelper(): Promise<void> {
  const path = join(dir, 'helper.sock');
  helperProcess = start(
    network.namespace(HOST),
    join(ROOT, 'agent/network/network-helper/main.ts'),
    dir,
    path,
  );
  helperProcess.stderr?.pipe(process.stderr);
  helper = parts.use(new NetworkHelper(dir, path));
  await until('the helper', () => helper.isListening());
}

async function endHelper(signal: NodeJS.Signals): Promise<void> {
  helperProcess.kill(signal);
  await once(helperProcess, 'exit');
}

const withdraw = () => helper.ask('forward', { forwards: [], openings: [] });

beforeAll(async () => {
  dir = parts.use(await tempDir()).path;
  network = parts.use(await LabNetwork.open(`kith-shortcuts-${process.pid}`, 3));
  await sh(`ip link add kith0 up type bridge; ip address add ${GATEWAY}/24 dev kith0 ${DOCKER}`);
  for (const at of [SERVER, CLIENT]) {
    await sh(`ip link add veth${at} up master kith0 type veth peer name eth1 netns ${network.namespace(at)}`);
    await sh(`ip link set eth0 down; ip link set eth1 up; ip address add 172.30.0.${at + 1}/24 dev eth1`, at);
  }
  await sh(`set -- kith0 0\n${FIREWALL}`);
  await sh(`iptables -I KITH-IN-kith0 -p tcp --dport ${PORT} -j ACCEPT`);
  await until('the bridge', async () => (await sh('ip link show kith0')).includes('state UP'));
  await startHelper();
});

afterAll(() => parts.disposeAsync());

describe.each(WAYS)('$kind', { timeout: 120_000 }, ({ client, server, address, to, hook }) => {
  const shortcut = { address, port: PORT, to, toPort: 5432, isOpen: true };
  const wish = (changes = {}) =>
    helper.ask('forward', { forwards: [], openings: [], shortcuts: [{ ...shortcut, ...changes }] });
  const connect = () => dial(network.namespace(client), address, PORT);
  const connected = async () => {
    const connection = connect();
    expect(await connection.next()).toBe('server');
    return connection;
  };
  let database: ChildProcess;

  beforeAll(async () => {
    [database] = await Promise.all([
      serve(server, '0.0.0.0', 5432, 'server'),
      serve(HOST, address, PORT, 'router'),
    ]);
  }, 120_000);

  beforeEach(async () => {
    await withdraw();
    await wish();
  }, 120_000);

  test('a client that the shortcut leaves out gets to the router', async () => {
    const old = await connected();
    await wish({ except: ['172.30.0.3', '127.0.0.1'] });
    expect([await connect().next(), await old.ask()]).toEqual(['router', 'server']);
    await wish({ except: ['172.30.0.99'] });
    await connected();
  });

  test('a closed shortcut keeps its connections, and leaves new ones to the router', async () => {
    const old = await connected();
    await wish({ isOpen: false });
    const relayed = connect();
    expect([await relayed.next(), await old.ask()]).toEqual(['router', 'server']);
    await wish();
    expect([await relayed.ask(), await old.ask()]).toEqual(['router', 'server']);
  });

  test('the end of a shortcut resets a client that waits for a frozen server', async () => {
    const old = await connected();
    database.kill('SIGSTOP');
    onTestFinished(() => void database.kill('SIGCONT'));
    await withdraw();
    expect([await old.next(), await connect().next()]).toEqual(['ECONNRESET', 'router']);
    expect(await sh('ss -Htn state established "sport = :5432"', server)).toBe('');
    expect(await sh('nft list tables; iptables -S')).not.toMatch(/kith_shortcuts|KITH-DB/);
  });

  test("a new helper keeps a dead one's connections, and cuts them when their shortcut ends", async () => {
    const old = await connected();
    await endHelper('SIGKILL');
    await startHelper();
    await wish();
    expect(await old.ask()).toBe('server');
    await endHelper('SIGKILL');
    await startHelper();
    await withdraw();
    expect(await old.next()).toBe('ECONNRESET');
  });

  test('the kernel ends a shortcut by itself when the leases run out', async () => {
    const old = await connected();
    await endHelper('SIGKILL');
    const table = /ip kith_shortcuts_\w+/.exec(await sh('nft list tables'))?.[0];
    await sh(`nft flush set ${table} open; nft flush set ${table} alive`);
    expect([await old.ask(), await connect().next()]).toEqual(['ECONNRESET', 'router']);
    await startHelper();
  });

  test('a helper that stops cuts its connections', async () => {
    const old = await connected();
    await endHelper('SIGTERM');
    expect([await old.next(), await connect().next()]).toEqual(['ECONNRESET', 'router']);
    await startHelper();
  });

  test('the router gets a client that the server refuses', async () => {
    await wish({ toPort: 5433 });
    expect(await connect().next()).toBe('router');
  });

  test('the router gets a client that the server never answers', async () => {
    await sh(
      `nft add table ip deaf; nft 'add chain ip deaf rules { type filter hook input priority 0; }'
      nft add rule ip deaf rules tcp dport 5432 drop`,
      server,
    );
    onTestFinished(async () => void (await sh('nft delete table ip deaf', server)));
    expect(await connect().next()).toBe('router');
  });

  test.each(['drop', 'reject', 'reject with tcp reset'])(
    'the router gets the clients that a firewall would %s',
    async (verdict) => {
      await sh(`nft add table ip own; nft 'add chain ip own rules { type filter hook ${hook} priority 0; }'
        nft add rule ip own rules tcp dport 5432 ${verdict}`);
      onTestFinished(async () => void (await sh('nft delete table ip own')));
      expect(await connect().next()).toBe('router');
      await sh('nft flush chain ip own rules');
      // Later clients do not wait for a first attempt.
      expect(await connect().next()).toBe('router');
    },
  );
});

test('a shortcut opens no other way to the server, and none to another device', async () => {
  const shortcut = { address: GATEWAY, port: PORT, to: '172.30.0.2', toPort: 5432, isOpen: true };
  const wish = (changes = {}) =>
    helper.ask('forward', { forwards: [], openings: [], shortcuts: [{ ...shortcut, ...changes }] });
  await wish();
  const direct = 'timeout 1 bash -c "exec 3</dev/tcp/172.30.0.2/5432" || echo blocked';
  expect(await sh(direct, CLIENT)).toBe('blocked\n');
  must(await run('ip', ['-n', network.laptop, 'route', 'add', GATEWAY, 'via', network.address(HOST)]));
  expect(await dial(network.laptop, GATEWAY, PORT).next()).toBe('router');
  expect(await dial(network.namespace(SERVER), GATEWAY, PORT).next()).toBe('router');
  await wish({ to: network.address(CLIENT) });
  expect(await sh('nft list ruleset')).not.toContain('dnat to');
});

test('connections outlast a silent agent, but not its router as well', async () => {
  const shortcuts = [PORT + 1, PORT + 2].map((port) => ({
    address: '127.9.9.9',
    port,
    to: '127.0.0.1',
    toPort: 5432,
    isOpen: true,
  }));
  await serve(HOST, '127.9.9.9', PORT + 1, 'router');
  await helper.ask('forward', { forwards: [], openings: [], shortcuts });
  const connect = (port: number) => dial(network.namespace(HOST), '127.9.9.9', port);
  const [served, orphan] = [connect(PORT + 1), connect(PORT + 2)];
  expect([await served.next(), await orphan.next()]).toEqual(['server', 'server']);
  expect(await orphan.next()).toBe('ECONNRESET');
  expect([await served.ask(), await connect(PORT + 1).next()]).toEqual(['server', 'router']);
});
