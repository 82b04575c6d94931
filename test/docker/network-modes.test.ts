// @module-tag docker
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { DynoId } from '../../src/ids.ts';
import type { DynoContainer, DynoSpec } from '../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { EngineStage } from './engine-stage.ts';

/** Sets up late, and has no firewall. On USR1 it loses its tunnel. */
const VPN = `trap 'busybox tunctl -d tun0' USR1; trap 'echo stopping; exit' TERM; sleep 1; busybox tunctl -t tun0
for step in 'addr add 10.8.0.2/24' 'link set up' 'route add 0.0.0.0/1' 'route add 128.0.0.0/1'; do busybox ip $step dev tun0; done
while :; do sleep 0.1; done`;
/** Routes by a rule. On USR1 it removes that and its tunnel, as before a new connection. */
const RULED_VPN = `trap 'busybox ip rule del table 100; busybox tunctl -d tun0' USR1; busybox tunctl -t tun0
for step in 'addr add 10.8.0.2/24' 'link set up' 'route add default table 100'; do busybox ip $step dev tun0; done
busybox ip rule add table 100; echo ready; while :; do sleep 0.1; done`;
const NET_ADMIN = { privileges: [{ kind: 'capability', name: 'NET_ADMIN' }] } as const;
/** Sends no packet. */
const SHOW_ROUTE = 'while :; do busybox ip route get 203.0.113.9; sleep 0.01; done';
const SIDECAR = { privileges: [{ kind: 'network_of', app: 'vpn', type: 'worker' }] } as const;
/** What `setcap cap_net_raw=ep` writes. */
const NEEDS_NET_RAW = {
  'SCHILY.xattr.security.capability': Buffer.from('010000020020'.padEnd(40, '0'), 'hex').toString(),
};

let stage: EngineStage;
let image: SlugFiles;

beforeAll(async () => {
  stage = await EngineStage.open();
  image = await stage.image({
    files: { 'bin/ping': { content: await readFile('/bin/busybox'), pax: NEEDS_NET_RAW } },
  });
});
afterAll(() => stage[Symbol.asyncDispose]());

async function start(
  script: string,
  settings: Partial<DynoContainer>,
  more: Partial<DynoSpec> = {},
): Promise<DynoId> {
  const container = { isPulled: true, mayBeRoot: true, files: [], ...settings };
  const spec = dynoSpec(image, JSON.stringify(['sh', '-c', script]), { container, ...more });
  await stage.runtime.start(spec);
  return spec.dyno;
}

async function linesOf(dyno: DynoId): Promise<readonly string[]> {
  await stage.events.exited(dyno);
  return stage.events.lines(dyno);
}

async function startPair(): Promise<{ vpn: DynoId; sidecar: DynoId }> {
  const vpn = await start(VPN, NET_ADMIN, { isLender: true });
  const sidecar = await start(SHOW_ROUTE, SIDECAR, { lender: { dyno: vpn, isChecked: false } });
  await stage.events.line(sidecar, /tun0/);
  return { vpn, sidecar };
}

test("a dyno has its host's interfaces, or none", async () => {
  expect(
    await linesOf(await start('ls /sys/class/net', { privileges: [{ kind: 'host_network' }] })),
  ).toContain('kith-own0');
  const offline = await linesOf(await start('ls /sys/class/net', { isOffline: true }));
  expect(offline.filter((name) => /^(lo|eth0|kith-own0)$/.test(name))).toEqual(['lo']);
});

test("a hostname applies in the dyno, and stays out of the Engine's DNS", async () => {
  const script =
    'echo $HOSTNAME; cat /etc/hostname; hostname; hostname -f; nslookup -timeout=1 kitchen | grep ^Name';
  const dyno = await start(script, { hostname: 'kitchen', domainname: 'home.arpa' });
  expect(await linesOf(dyno)).toEqual(['kitchen', 'kitchen', 'kitchen', 'kitchen.home.arpa']);
});

test('a ping that is marked with NET_RAW starts without it, and may use ICMP sockets', async () => {
  const lines = await linesOf(
    await start('/bin/ping --help 2>&1; cat /proc/sys/net/ipv4/ping_group_range', {}),
  );
  expect(lines.join()).toMatch(/Usage: ping.*,0\s+2147483647$/);
});

test("extra hosts apply in a dyno's own network and in the host's", async () => {
  const extraHosts = ['nas:192.0.2.5', 'gate:host-gateway'];
  for (const privileges of [[], [{ kind: 'host_network' }]] as const) {
    const dyno = await start(`awk '$2 == "nas" || $2 == "gate" { print $1 }' /etc/hosts`, {
      extraHosts,
      privileges,
    });
    expect(await linesOf(dyno)).toEqual(['192.0.2.5', stage.runtime.internalHost]);
  }
});

test('a sidecar has no direct route before its tunnel exists, or after it is lost', async () => {
  const { vpn, sidecar } = await startPair();
  const id = await stage.engine.docker('ps', '-qf', `label=kith.dyno=${vpn}`);
  await stage.engine.docker('kill', '-s', 'USR1', id.trim());
  expect((await linesOf(sidecar)).join()).not.toContain('eth0');
  await expect(start('true', SIDECAR, { lender: { dyno: vpn, isChecked: true } })).rejects.toThrow(
    'is not up',
  );
});

test('a sidecar has no direct route while a VPN with its own routing table reconnects', async () => {
  const vpn = await start(RULED_VPN, NET_ADMIN, { isLender: true });
  await stage.events.line(vpn, /ready/);
  const script = `while route=$(busybox ip route get 203.0.113.9 2>&1); echo "$route" | grep tun0; do sleep 0.1; done; echo $route`;
  const sidecar = await start(script, SIDECAR, { lender: { dyno: vpn, isChecked: true } });
  await stage.events.line(sidecar, /tun0/);
  const id = await stage.engine.docker('ps', '-qf', `label=kith.dyno=${vpn}`);
  await stage.engine.docker('kill', '-s', 'USR1', id.trim());
  expect((await linesOf(sidecar)).at(-1)).toContain('unreachable');
});

test('a sidecar waits for the tunnel of a VPN whose health check passed too early', async () => {
  const vpn = await start(`until [ -e /tmp/go ]; do sleep 0.1; done; ${VPN}`, NET_ADMIN, { isLender: true });
  const lender = { dyno: vpn, isChecked: true };
  const route = 'busybox ip route get 203.0.113.9';
  const waiting = start(route, SIDECAR, { lender });
  const direct = await start(route, { ...SIDECAR, needsTunnel: false }, { lender });
  expect((await linesOf(direct)).join()).toContain('eth0');
  await start('sleep 60', { ...SIDECAR, needsTunnel: false }, { lender });
  expect(await stage.runtime.hasUnaskedTunnel?.(vpn)).toBe(false);
  const id = await stage.engine.docker('ps', '-qf', `label=kith.dyno=${vpn}`);
  await stage.engine.docker('exec', id.trim(), 'sh', '-c', 'mkdir -p /tmp; : > /tmp/go');
  expect((await linesOf(await waiting)).join()).toContain('tun0');
  await expect.poll(() => stage.runtime.hasUnaskedTunnel?.(vpn), { timeout: 10_000 }).toBe(true);
});

test('a sidecar does not start if a route of its tunnel cannot be guarded', async () => {
  // No route fits behind the highest metric.
  const script = VPN.replace("'route add", "'route add 10.9.0.0/24 metric 4294967295' 'route add");
  const vpn = await start(script, NET_ADMIN, { isLender: true });
  await expect(start('true', SIDECAR, { lender: { dyno: vpn, isChecked: false } })).rejects.toThrow(
    'The kernel did not add the route: unreachable 10.9.0.0/24',
  );
});

test('a sidecar stops before its VPN gets a signal', async () => {
  const { vpn, sidecar } = await startPair();
  await stage.runtime.signal(vpn, 'SIGTERM');
  expect(await stage.engine.docker('ps', '-qf', `label=kith.dyno=${sidecar}`)).toBe('');
  expect(await linesOf(vpn)).toContain('stopping');
});
