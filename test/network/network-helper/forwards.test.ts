// @module-tag netlab
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { NetworkHelper } from '../../../agent/network/lib/network-helper/client.ts';
import { inNetwork, ROOT } from '../../../scripts/lib/agent-process.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import { FLOATING, LabNetwork } from '../../../scripts/netlab/network.ts';
import { until } from '../../../scripts/netlab/until.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const [HOST, DYNO, CONTAINER] = [0, 1, 2];
const DETOUR = 4022;

/** Docker 20.10 to 27 isolate their networks before they accept replies. */
const DOCKER_IPTABLES = `
  iptables -P FORWARD DROP
  iptables -N DOCKER-USER
  iptables -A FORWARD -j DOCKER-USER
  iptables -A FORWARD -i kith0 -o docker0 -j DROP
  iptables -A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT`;
const DOCKER_NFTABLES = `
  nft add table ip docker-bridges
  nft 'add chain ip docker-bridges filter-FORWARD { type filter hook forward priority 0; }'
  nft add rule ip docker-bridges filter-FORWARD oifname kith0 ct state new drop`;

const parts = new AsyncDisposableStack();
let network: LabNetwork;
let helper: NetworkHelper;

async function sh(namespace: string, script: string): Promise<string> {
  return must(await run('ip', ['netns', 'exec', namespace, 'sh', '-ec', script])).stdout;
}

function start(at: number, ...args: string[]) {
  const [command, ...front] = inNetwork(network.namespace(at), process.execPath);
  return parts.adopt(spawn(command, [...front, ...args]), (child) => void child.kill('SIGKILL'));
}

async function serve(at: number, port: number, name: string): Promise<void> {
  const server = `net.createServer((socket) => socket.end('${name}')).listen(${port}, console.log)`;
  await once(start(at, '-e', server).stdout, 'data');
}

/** Moves a lab host behind a bridge of the first, as if it were a container there. */
async function contain(at: number, bridge: string): Promise<void> {
  const [host, inside, subnet] = [network.namespace(HOST), network.namespace(at), `172.30.${at}`];
  await sh(
    host,
    `ip link add ${bridge} up type bridge; ip address add ${subnet}.1/24 dev ${bridge}
     ip link add veth${at} up master ${bridge} type veth peer name eth1 netns ${inside}`,
  );
  await sh(
    inside,
    `ip link set eth0 down; ip link set eth1 up
     ip address add ${subnet}.2/24 dev eth1; ip route add default via ${subnet}.1`,
  );
  await until('the bridge', async () => (await sh(host, `ip link show ${bridge}`)).includes('state UP'));
}

/** Forwards a port to the dyno, with the router's detour behind it. */
function publish(first: number): Promise<string | null> {
  const address = network.address(HOST);
  const range = { protocol: 'tcp', first, count: 1, address } as const;
  const forwards = [
    { ...range, to: `172.30.${DYNO}.2`, toFirst: 22 },
    { ...range, to: address, toFirst: DETOUR },
  ];
  return helper.ask('forward', { forwards, openings: [] });
}

/** Who answers two connections in a row. */
function askTwice(namespace: string, port: number): Promise<string> {
  const ask = `cat </dev/tcp/${network.address(HOST)}/${port}`;
  return sh(namespace, `timeout 10 bash -c '${ask}; printf " "; ${ask}' || echo timeout`);
}

beforeAll(async () => {
  const dir = parts.use(await tempDir());
  network = parts.use(await LabNetwork.open(`kith-forwards-${process.pid}`, 3));
  const path = join(dir.path, 'helper.sock');
  await Promise.all([
    contain(DYNO, 'kith0'),
    contain(CONTAINER, 'docker0'),
    serve(DYNO, 22, 'dyno'),
    serve(HOST, DETOUR, 'router'),
    sh(network.namespace(HOST), `echo 1 >/proc/sys/net/ipv4/ip_forward ${DOCKER_IPTABLES}`),
  ]);
  start(HOST, join(ROOT, 'agent/network/network-helper/main.ts'), dir.path, path);
  helper = parts.use(new NetworkHelper(dir.path, path));
  await until('the helper', () => helper.isListening());
});

afterAll(() => parts.disposeAsync());

test('a container in another Docker network of the host reaches a published port', async () => {
  expect(await publish(2201)).toBeNull();
  expect(await askTwice(network.namespace(CONTAINER), 2201)).toBe('dyno dyno');
});

test("only clients on the dynos' bridge take the detour to a local container", async () => {
  await publish(2202);
  expect(await askTwice(network.laptop, 2202)).toBe('dyno dyno');
  expect(await askTwice(network.namespace(DYNO), 2202)).toBe('router router');
});

test("the router gets the traffic that Docker's nftables backend would drop", async () => {
  await using cleanup = new AsyncDisposableStack();
  await sh(network.namespace(HOST), DOCKER_NFTABLES);
  cleanup.defer(async () => void (await sh(network.namespace(HOST), 'nft delete table ip docker-bridges')));
  const problem = await publish(2203);
  expect(await askTwice(network.laptop, 2203)).toBe('router router');
  expect(problem).toContain('nftables backend');
});

/** The clients' ports of the host's tracked flows to `address`. */
async function trackedPorts(address: string): Promise<number[]> {
  const listing = await sh(network.namespace(HOST), `conntrack -L --orig-dst ${address}`);
  return [...listing.matchAll(/^udp.*?sport=(\d+)/gm)].map(([, port]) => Number(port));
}

async function trackFlow(clientPort: number, asked: string, reached: string): Promise<void> {
  const client = `172.30.${CONTAINER}.2`;
  await sh(
    network.namespace(HOST),
    `conntrack -I -p udp -t 300 -s ${client} -d ${asked} --sport ${clientPort} --dport 53 ` +
      `-r ${reached} -q ${client} --reply-port-src 53 --reply-port-dst ${clientPort}`,
  );
}

test('a UDP flow keeps its dyno while other flows of the port are stale', async () => {
  const [address, to] = [network.address(HOST), `172.30.${DYNO}.2`];
  await trackFlow(1001, address, to);
  await trackFlow(1002, address, address);
  await trackFlow(1003, address, `172.30.${DYNO}.3`);
  const forward = { protocol: 'udp', first: 53, count: 1, address, to, toFirst: 53 } as const;
  await helper.ask('forward', { forwards: [forward], openings: [] });
  expect(await trackedPorts(address)).toEqual([1001]);
});

test("forgets a container's flow to a floating address that has left the host", async () => {
  const address = FLOATING.ipv4;
  const router = start(HOST, '-e', 'http.createServer((_, reply) => reply.end()).listen(8001, console.log)');
  await once(router.stdout, 'data');
  const wish = { addresses: [{ address, formerHolder: [] }], routerPort: 8001 };
  await until('the address', async () => (await helper.ask('hold', wish)).length === 1);
  await trackFlow(1004, address, address);
  expect(await trackedPorts(address)).toEqual([1004]);
  router.kill('SIGKILL');
  await until('the end of the flow', async () => (await trackedPorts(address)).length === 0);
});
