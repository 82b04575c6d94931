// @module-tag netlab
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NetworkHelper } from '../../../agent/network/lib/network-helper/client.ts';
import { inNetwork, ROOT } from '../../../scripts/lib/agent-process.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import { Laptop } from '../../../scripts/netlab/laptop/laptop.ts';
import { monotonicMs } from '../../../scripts/netlab/laptop/plan.ts';
import { FLOATING, LabNetwork } from '../../../scripts/netlab/network.ts';
import { until } from '../../../scripts/netlab/until.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const address = FLOATING.ipv4;
const PORT = 8001;
const WEB_SERVER = `require('node:http').createServer((_, response) => response.end()).listen(${PORT})`;
const ERRANDS = [
  { name: 'new', way: 'http', port: PORT },
  { name: 'open', way: 'keep-alive', port: PORT },
] as const;

type Host = {
  readonly helper: NetworkHelper;
  readonly router: ChildProcess;
  hold(formerHolder: string[]): Promise<unknown>;
  sh(script: string): Promise<string>;
};

/** A real helper, and a web server in the router's place. */
async function startHost(parts: AsyncDisposableStack, namespace: string, dir: string): Promise<Host> {
  const [command, ...front] = inNetwork(namespace, process.execPath);
  const start = (...args: string[]): ChildProcess =>
    parts.adopt(
      spawn(command, [...front, ...args], { stdio: 'ignore' }),
      (child) => void child.kill('SIGKILL'),
    );
  const path = join(dir, 'helper.sock');
  mkdirSync(dir);
  start(join(ROOT, 'agent/network/network-helper/main.ts'), dir, path);
  const router = start('--input-type=commonjs', '-e', WEB_SERVER);
  const helper = parts.use(new NetworkHelper(dir, path));
  await until('the helper', () => helper.isListening());
  const wish = (formerHolder: string[]) => ({ addresses: [{ address, formerHolder }], routerPort: PORT });
  return {
    helper,
    router,
    hold: (former) => until('the address', async () => (await helper.ask('hold', wish(former))).length === 1),
    sh: async (script) => must(await run('ip', ['netns', 'exec', namespace, 'sh', '-c', script])).stdout,
  };
}

test('an address moves without a failed request, also where MAC addresses are filtered, and leaves no trace', async () => {
  await using dir = await tempDir();
  await using parts = new AsyncDisposableStack();
  const network = parts.use(await LabNetwork.open(`kith-helper-${process.pid}`, 2));
  const a = await startHost(parts, network.namespace(0), join(dir.path, 'a'));
  const b = await startHost(parts, network.namespace(1), join(dir.path, 'b'));
  const state = 'ip -4 -brief address; nft list ruleset; grep . /proc/sys/net/ipv4/conf/eth0/arp_*';
  const before = await b.sh(state);
  expect(await b.helper.ask('isAnswered', { address })).toBe(false);
  const [, , gateway = ''] = (await a.sh('ip -4 route show default')).split(' ');
  const wish = { addresses: [{ address: gateway, formerHolder: [] }], routerPort: PORT };
  await a.hold([]);
  expect(await b.helper.ask('hold', wish)).toEqual([]);
  // Avahi skips such an interface.
  expect(await a.sh('ip link show type macvlan')).toMatch(/<BROADCAST,UP/);
  await until('an answer to ARP', () => b.helper.ask('isAnswered', { address }));
  expect(await a.sh(`ip route get ${network.address(1)}`)).toContain(`src ${network.address(0)} `);

  await a.sh(
    'ip link add dynos0 up type bridge; ip address add 172.30.0.1/24 dev dynos0; ' +
      'ip link add port0 up master dynos0 type veth peer name end0; ip link set end0 up',
  );
  await until('the bridge', async () => (await a.sh('ip link show dynos0')).includes('state UP'));
  const range = { protocol: 'tcp', first: 22, count: 1, address: network.address(0), toFirst: 22 } as const;
  const forwards = [network.address(1), '172.30.0.2'].map((to) => ({ ...range, to }));
  await a.helper.ask('forward', { forwards, openings: [] });
  // A forward may lead to a container, but not to another device.
  expect((await a.sh('nft list ruleset')).match(/dnat ip to \S+/g)).toEqual(['dnat ip to 172.30.0.2']);

  const laptop = parts.use(new Laptop(network, { address, everyMs: 50, errands: ERRANDS }));
  const isOpen = (since: number) => () => laptop.visits(since).some(({ name }) => name === 'open');
  await until('an open connection', isOpen(0));
  await network.filterMacs(true);
  // The other host's broadcasts reach the new macvlan interface, but must not count as proof that it works.
  const broadcasts = async (): Promise<void> => {
    for (let count = 0; count < 4; count += 1) await a.helper.ask('isAnswered', { address });
  };
  await Promise.all([b.hold([network.address(0)]), broadcasts()]);
  await a.helper.ask('hold', { addresses: [], routerPort: PORT });
  expect(await b.sh('ip -brief address show dev eth0')).toContain(address);
  await laptop.served();
  await until('the open connection to go on', isOpen(monotonicMs()));
  expect(laptop.visits(0).filter(({ error }) => error !== null)).toEqual([]);

  const dropped = new Promise((resolve) => b.helper.onDropped(resolve));
  b.router.kill('SIGSTOP');
  expect(await dropped).toEqual([]);
  expect(await a.helper.ask('isAnswered', { address })).toBe(false);
  await until('the old settings', async () => (await b.sh(state)) === before);
});

/** Rejects the word `use`, as iproute2 5.15 does. */
const OLD_IP = `#!/bin/sh
PATH=\${PATH#*:}
case "$*" in
  'neigh help') ip neigh help 2>&1 | sed 's/\\[ use \\] //' >&2; exit 255 ;;
  *-batch*) sed 's/ use / garbage /' | ip "$@" ;;
  *) exec ip "$@" ;;
esac
`;

test("neighbours are asked also with Ubuntu 22.04's iproute2", async () => {
  await using dir = await tempDir();
  await using network = await LabNetwork.open(`kith-old-ip-${process.pid}`, 2);
  writeFileSync(join(dir.path, 'ip'), OLD_IP, { mode: 0o755 });
  const script = `
    import { isAnswered } from '${ROOT}/agent/network/network-helper/addresses/neighbours.ts';
    process.env.PATH = '${dir.path}:' + process.env.PATH;
    console.log(await isAnswered('${network.address(1)}'), await isAnswered('${address}'));`;
  const [command, ...front] = inNetwork(network.namespace(0), process.execPath);
  const { stdout } = must(await run(command, [...front, '--input-type=module', '-e', script]));
  expect(stdout).toMatch(/true.* .*false/);
});

test("without a gateway, a stranger's question for the address proves the link", async () => {
  await using dir = await tempDir();
  await using parts = new AsyncDisposableStack();
  const network = parts.use(await LabNetwork.open(`kith-alone-${process.pid}`, 1));
  await network.setGateway('down');
  const { helper } = await startHost(parts, network.namespace(0), join(dir.path, 'a'));
  await until('silence', async () => !(await helper.ask('reaches', { address })));
  parts.use(new Laptop(network, { address, everyMs: 200, errands: ERRANDS }));
  await until('the laptop to be heard', () => helper.ask('reaches', { address }));
});

test("a new helper removes its predecessor's rules for a port that is no longer published", async () => {
  await using dir = await tempDir();
  await using network = await LabNetwork.open(`kith-leftover-${process.pid}`, 1);
  const script = `
    import { execSync } from 'node:child_process';
    import { Forwards } from '${ROOT}/agent/network/network-helper/forwards/forwards.ts';
    for (const openings of [[{ protocol: 'tcp', first: 7007, count: 1, address: null }], []]) {
      await new Forwards('${dir.path}').set({ forwards: [], openings });
      console.log(/kith/i.test(execSync('nft list ruleset')) ? 'rules' : 'none');
    }
    process.exit(0);`;
  const [command, ...front] = inNetwork(network.namespace(0), process.execPath);
  const { stdout } = must(await run(command, [...front, '--input-type=module', '-e', script]));
  expect(stdout).toBe('rules\nnone\n');
});

test('a host with a second interface on the network, such as Wi-Fi, falls silent when it lets go', async () => {
  await using dir = await tempDir();
  await using parts = new AsyncDisposableStack();
  const network = parts.use(await LabNetwork.open(`kith-two-links-${process.pid}`, 3));
  const a = await startHost(parts, network.namespace(0), join(dir.path, 'a'));
  const b = await startHost(parts, network.namespace(1), join(dir.path, 'b'));
  await a.sh(
    `ip -n ${network.namespace(2)} link set eth0 down && ip -n ${network.namespace(2)} link set eth0 name eth1 &&
     ip -n ${network.namespace(2)} link set eth1 netns ${network.namespace(0)} &&
     ip address add ${network.address(2)}/24 dev eth1 metric 600 && ip link set eth1 up`,
  );
  await until('the interface', async () => (await a.sh('ip link show eth1')).includes('state UP'));
  await a.hold([]);
  await a.helper.ask('hold', { addresses: [], routerPort: PORT });
  expect(await b.helper.ask('isAnswered', { address })).toBe(false);
});

test('an address answers again after udev has given its interface a strict reverse path filter', async () => {
  await using dir = await tempDir();
  await using parts = new AsyncDisposableStack();
  const network = parts.use(await LabNetwork.open(`kith-strict-${process.pid}`, 1));
  const host = await startHost(parts, network.namespace(0), join(dir.path, 'a'));
  await host.hold([]);
  await host.sh('echo 1 | tee /proc/sys/net/ipv4/conf/*/rp_filter');
  const [command, ...front] = inNetwork(network.laptop, 'timeout');
  const connect = [...front, '0.5', 'bash', '-c', `</dev/tcp/${address}/${PORT} && echo open`];
  await until('a connection', async () => (await run(command, connect)).stdout === 'open\n');
});
