// @module-tag docker
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { guardBridge } from '../../agent/dynos/runtimes/docker/networks/firewall.ts';
import { runHostScript } from '../../agent/dynos/runtimes/docker/host-script.ts';
import { ensureNetwork, type DynoNetwork } from '../../agent/dynos/runtimes/docker/networks/network.ts';
import { PortGate } from '../../agent/dynos/runtimes/docker/networks/port-gate.ts';
import { connectEngine, type Engine } from '../../agent/lib/docker/engine.ts';
import { rawDyno } from '../network/router/helpers/dynos.ts';
import { ask, listenAt, portTable, routePort } from '../network/router/helpers/ports.ts';
import { startRouter, target } from '../network/router/helpers/test-router.ts';

const run = promisify(execFile);
const NAME = `kith-gate-${process.pid}`;
const IMAGE = 'kith/stack:bookworm';
/** Unique peer names, so that their chains do not collide with other peers on this host. */
const [ONE, TWO] = [`one${process.pid}`, `two${process.pid}`] as const;

let engine: Engine;
let network: DynoNetwork;
let gates: { one: PortGate; two: PortGate };
const helperOf = (peer: string) => ({ engine, image: IMAGE, peer });

beforeAll(async () => {
  engine = await connectEngine();
  network = await ensureNetwork(engine, NAME);
  await guardBridge(network, helperOf(ONE));
  gates = { one: new PortGate(network, helperOf(ONE)), two: new PortGate(network, helperOf(TWO)) };
});
afterAll(async () => {
  await gates.one.allow([]);
  await gates.two.allow([]);
  await forgetGuard();
  await engine.getNetwork(NAME).remove();
});

/** All filter rules that mention this bridge or belong to these peers' chains. */
async function rules(): Promise<string[]> {
  const { stdout } = await run('iptables', ['-w', '10', '-S']);
  const own = [network.bridge, `KITH-TCP-${ONE}`, `KITH-TCP-${TWO}`];
  return stdout.split('\n').filter((line) => own.some((name) => line.includes(name)));
}

const opened = async (peer: string): Promise<number[]> =>
  (await rules()).flatMap((rule) =>
    rule.startsWith(`-A KITH-TCP-${peer} `) ? [Number(/--dport (\d+)/.exec(rule)?.[1])] : [],
  );

/** Simulates another program flushing the firewall rules. */
async function forgetGuard(): Promise<void> {
  const { bridge } = network;
  await run('sh', [
    '-c',
    `for chain in IN OUT; do
       iptables -w 10 -S | grep -- "-j KITH-$chain-${bridge}" | sed 's/^-A/-D/' | while read -r rule; do
         iptables -w 10 $rule
       done
       iptables -w 10 -F "KITH-$chain-${bridge}" 2>/dev/null && iptables -w 10 -X "KITH-$chain-${bridge}"
       ip6tables -w 10 -S | grep -- "-j KITH-$chain-${bridge}" | sed 's/^-A/-D/' | while read -r rule; do
         ip6tables -w 10 $rule
       done
       ip6tables -w 10 -F "KITH-$chain-${bridge}" 2>/dev/null && ip6tables -w 10 -X "KITH-$chain-${bridge}"
     done; true`,
  ]);
}

test('peers that share an Engine open and close ports independently', async () => {
  await gates.one.allow([61_001, 61_002]);
  await gates.two.allow([61_002, 61_003]);
  expect(await opened(ONE)).toEqual([61_001, 61_002]);
  expect(await opened(TWO)).toEqual([61_002, 61_003]);
  await gates.one.allow([61_004]);
  expect(await opened(ONE)).toEqual([61_004]);
  await gates.one.allow([]);
  expect((await rules()).filter((rule) => rule.includes(`KITH-TCP-${ONE}`))).toEqual([]);
  expect(await opened(TWO)).toEqual([61_002, 61_003]);
  const all = (await rules()).filter((rule) => rule.startsWith(`-A KITH-IN-${network.bridge} `));
  expect(all.at(-1)).toBe(`-A KITH-IN-${network.bridge} -j DROP`);
});

test('applying the same rules again changes nothing', async () => {
  await gates.two.allow([61_005]);
  const before = await rules();
  await gates.two.allow([61_005]);
  await gates.two.restore();
  await guardBridge(network, helperOf(TWO));
  expect(await rules()).toEqual(before);
});

test('the last of several concurrent changes wins', async () => {
  await Promise.all([1, 2, 3, 4, 5].map((i) => gates.one.allow([61_000 + i])));
  expect(await opened(ONE)).toEqual([61_005]);
});

test('restores flushed rules with only the allowed ports open', async () => {
  await gates.one.allow([61_010]);
  const before = await rules();
  await forgetGuard();
  await guardBridge(network, helperOf(ONE));
  await gates.one.restore();
  await gates.two.restore();
  expect((await rules()).toSorted()).toEqual(before.toSorted());
});

test('opens ports again only once the bridge firewall is back', async () => {
  await gates.one.allow([61_010]);
  await forgetGuard();
  await expect(gates.one.restore()).rejects.toThrow(
    `Cannot open internal ports to dynos on "${network.bridge}"`,
  );
  await guardBridge(network, helperOf(ONE));
  await gates.one.restore();
  const toOne = (rule: string): boolean => rule.endsWith(`-j KITH-TCP-${ONE}`);
  expect((await rules()).filter(toOne)).toHaveLength(1);
  expect(await opened(ONE)).toEqual([61_010]);
});

test("keeps the previous agent's ports open until the first allow", async () => {
  await gates.one.allow([61_020]);
  await new PortGate(network, helperOf(ONE)).restore();
  expect(await opened(ONE)).toEqual([61_020]);
});

test('allows a new name server address on this host', async () => {
  await guardBridge(network, helperOf(ONE), ['192.0.2.53']);
  const inward = (await rules()).filter((rule) => rule.startsWith(`-A KITH-IN-${network.bridge} `));
  const opened = inward.findIndex((rule) => rule.includes('192.0.2.53') && rule.includes('udp'));
  expect(opened).toBeGreaterThan(-1);
  expect(opened).toBeLessThan(inward.findIndex((rule) => rule.endsWith('-j DROP')));
});

test('a non-root agent changes rules through the Engine and reports failures', async () => {
  const getuid = process.getuid?.bind(process);
  process.getuid = () => 1000;
  try {
    await gates.one.allow([61_030]);
    expect(await opened(ONE)).toEqual([61_030]);
    await expect(runHostScript('echo no such thing >&2; exit 3', [], helperOf(ONE))).rejects.toThrow(
      'no such thing',
    );
  } finally {
    if (getuid !== undefined) process.getuid = getuid;
  }
});

test('routers of peers that share an Engine listen on its gateway together and stop independently', async () => {
  await using dyno = await rawDyno((socket) => socket.end('here'));
  await using one = await startRouter();
  await using two = await startRouter();
  const table = portTable(network.gateway, routePort([target({ port: dyno.port })]));
  await listenAt(one, table);
  await listenAt(two, table);
  await one.handle.shutdown(0);
  for (let i = 0; i < 5; i += 1) expect(await ask(network.gateway, '')).toBe('here');
});

test('allows only port 53 for a name server in the link-local range', async () => {
  await guardBridge(network, helperOf(ONE), ['169.254.77.53']);
  const chain = `-A KITH-OUT-${network.bridge}`;
  const outward = (await rules()).filter((rule) => rule.startsWith(`${chain} `));
  const passed = outward.filter((rule) => rule.includes('169.254.77.53'));
  expect(passed.toSorted()).toEqual([
    `${chain} -d 169.254.77.53/32 -p tcp -m tcp --dport 53 -j RETURN`,
    `${chain} -d 169.254.77.53/32 -p udp -m udp --dport 53 -j RETURN`,
  ]);
  expect(outward.slice(0, 2).toSorted()).toEqual(passed.toSorted());
  for (const secrets of ['169.254.0.0/16', '100.100.100.200/32']) {
    expect(outward).toContain(`${chain} -d ${secrets} -j DROP`);
  }
});

test('installs the firewall where a restarted Engine cannot insert rules ahead of it', async () => {
  for (const program of network.hasIpv6 ? ['iptables', 'ip6tables'] : ['iptables']) {
    const { stdout } = await run(program, ['-w', '10', '-S']);
    const all = stdout.split('\n');
    const chain = all.includes('-A FORWARD -j DOCKER-USER') ? 'DOCKER-USER' : 'FORWARD';
    expect(all).toContain(`-A ${chain} -i ${network.bridge} -j KITH-OUT-${network.bridge}`);
  }
});
