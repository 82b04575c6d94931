// @module-tag netlab
/* The scripts of Docker's helper containers, each in a network namespace that leads nowhere. */
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { LOOK_UP_FLOWS } from '../../../agent/dynos/runtimes/docker/networks/flow-lookups.ts';
import { ARMED, FAILED, WATCH } from '../../../agent/dynos/runtimes/docker/networks/sidecar-guard.ts';
import { Child, run } from '../../../outside/run.ts';
import type { TunnelRule } from '../../../src/dynos/containers/tunnel-rule.ts';
import { PASS_BRIDGES } from '../../../outside/pass-bridges.ts';
import { bridgeRuleIn } from '../../../agent/dynos/runtimes/docker/side-effects/side-effects.ts';

const LIMIT = { withinMs: 120_000 };
const ADDRESS = '172.30.0.2';
const LINKS = `ip link add eth0 up type veth peer name tun0; ip link set tun0 up
ip address add ${ADDRESS}/24 dev eth0; ip address add 10.8.0.2/24 dev tun0 noprefixroute; ip route add default via 172.30.0.1`;
const TUNNELS = {
  routes: 'ip route add 0.0.0.0/1 dev tun0; ip route add 128.0.0.0/1 dev tun0',
  rules: 'ip route add default dev tun0 table 100; ip rule add table 100',
};
const KINDS = ['routes', 'rules'] as const;
const WITHOUT_PROGRAMS = ['env', 'PATH=/nonexistent'];
const WITHOUT_RIGHTS = ['setpriv', '--bounding-set=-net_admin', '--inh-caps=-net_admin'];

/** Resolves at the program's first line. */
async function start(program: string, ...args: string[]) {
  const child = new Child(program, args, LIMIT);
  onTestFinished(() => child.kill());
  for await (const line of createInterface(child.stdout)) return { child, line };
  throw new Error(child.stderr);
}

async function startLender(setUp = '') {
  const { child } = await start('unshare', '--net', 'sh', '-ec', `${LINKS}\n${setUp}\necho; exec cat`);
  const pid = String(child.process.pid);
  const enter = ['--net', `--target=${pid}`];
  return {
    ended: child.ended,
    sh: (script: string) => run('nsenter', [...enter, 'sh', '-ec', script], LIMIT),
    guard: (rule: TunnelRule, front: string[] = []) =>
      start('nsenter', ...enter, ...front, '/usr/bin/perl', '-e', WATCH, pid, ADDRESS, rule),
  };
}

test.for(KINDS)('the guards of two sidecars block the way around a tunnel with %s', async (kind) => {
  const lender = await startLender(TUNNELS[kind]);
  expect((await lender.guard('never')).line).toBe(ARMED);
  expect((await lender.guard('never')).line).toBe(ARMED);
  expect(await lender.sh('ip route get 203.0.113.9')).toContain('tun0');
  await lender.sh('ip link set tun0 down');
  await expect(lender.sh('ip route get 203.0.113.9')).rejects.toThrow(/unreachable|No route/);
  expect(await lender.sh('ip route get 172.30.0.1')).toContain('eth0');
});

test.for(KINDS)('a guard is not armed if the kernel rejects its %s', async (kind) => {
  const lender = await startLender(TUNNELS[kind]);
  const { child, line } = await lender.guard(kind === 'routes' ? 'always' : 'never', WITHOUT_RIGHTS);
  expect(line).toBe(FAILED);
  await expect(child.ended).rejects.toThrow(/not permitted.*The kernel did not add/s);
});

test('a guard that cannot secure a late tunnel cuts the network and kills the lender', async () => {
  const lender = await startLender();
  const { child, line } = await lender.guard('never', WITHOUT_PROGRAMS);
  expect(line).toBe(ARMED);
  await lender.sh('ip route add 128.0.0.0/1 dev tun0');
  await expect(lender.ended).rejects.toThrow('SIGKILL');
  const show = ['--net', `--target=${child.process.pid}`, 'ip', 'link', 'show', 'eth0'];
  expect(await run('nsenter', show, LIMIT)).toContain('state DOWN');
});

test('finds where a redirected UDP flow was going', async () => {
  const sent = `-s ${ADDRESS} --sport 4000 -d 10.9.0.7 --dport 53`;
  const reply = `-r 172.30.0.1 --reply-port-src 9000 -q ${ADDRESS} --reply-port-dst 4000`;
  const setUp = `conntrack -I -p udp -t 300 ${sent} ${reply} >&2; exec "$@"`;
  const input = [4000, 4001, 4000].map((port) => `172.30.0.1 9000 ${ADDRESS} ${port}\n`).join('');
  const args = ['--net', 'sh', '-ec', setUp, 'sh', 'perl', '-e', LOOK_UP_FLOWS];
  expect(await run('unshare', args, { ...LIMIT, input })).toBe('10.9.0.7 53\n\n10.9.0.7 53\n');
});

test.for([
  ['br0', '', 'passes'],
  ['br-lan', '', 'passes'],
  ['kith0', '', 'meets the policy'],
  ['br-0123456789ab', '', 'meets the policy'],
  ['br0', 'iptables -A FORWARD -m physdev --physdev-in other -j ACCEPT', 'meets the policy'],
] as const)('a frame on the bridge %s with the rule "%s" %s', async ([bridge, rule, fate]) => {
  // The bridge floods a frame for an unknown neighbour to its other port.
  const host = await startLender(`ip link add ${bridge} up type bridge; ip link set tun0 master ${bridge}
    ip link add guest up master ${bridge} type veth peer name far; ip link set far up
    ip neighbour add 172.30.0.9 lladdr 02:00:00:00:00:09 dev eth0
    echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables; iptables -P FORWARD DROP; ${rule}`);
  for (let runs = 0; runs < 2; runs += 1) await host.sh(`set -- kith0 br-lan\n${PASS_BRIDGES}`);
  await expect
    .poll(() => host.sh("bash -c 'echo >/dev/udp/172.30.0.9/9'; iptables-save -c -t filter"), {
      timeout: 60_000,
    })
    .toMatch(fate === 'passes' ? /^\[[1-9].* -A KITH-BRIDGES .*ACCEPT/m : /^:FORWARD DROP \[[1-9]/m);
  expect((await host.sh('iptables -S FORWARD')).match(/KITH-BRIDGES/g) ?? []).toHaveLength(
    rule === '' ? 1 : 0,
  );
  expect(bridgeRuleIn({ ipv4: await host.sh('iptables-save') })).toBe(rule === '' ? 'present' : 'unwanted');
  expect(bridgeRuleIn({ ipv4: await host.sh('iptables -F FORWARD; iptables-save') })).toBe('missing');
});
