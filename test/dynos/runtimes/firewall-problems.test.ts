import { expect, test } from 'vitest';
import { namesWithoutDns, routerAddress, routerPorts } from '../../../agent/peer/router-for-dynos.ts';
import { firewallProblems } from '../../../agent/dynos/runtimes/docker/firewall-check/firewall-problems.ts';
import {
  missingRules,
  parseRuleset,
  type Ruleset,
} from '../../../agent/dynos/runtimes/docker/firewall-check/ruleset.ts';
import type { AppId } from '../../../src/ids.ts';

const NAT = '-A POSTROUTING -s 172.18.0.0/16 ! -o kith0 -j MASQUERADE\n';
const JUMP = '-A INPUT -i kith0 -j KITH-IN-kith0\n';
const CLOSED = '*filter\n:FORWARD DROP\n';
const EMPTY: Ruleset = { ipv4: '', ipv6: '', other: '', otherProgram: 'iptables-legacy', nft: '' };

function table(name: string, chain: string, ...lines: string[]): string {
  return `table ${name} {\n\tchain ${chain} {\n${lines.map((line) => `\t\t${line}\n`).join('')}\t}\n}\n`;
}

function hints(rules: Partial<Ruleset>, internal: number[] = [], hostBridges: string[] = []): string[] {
  const ruleset = { ...EMPTY, ipv4: JUMP + NAT, ...rules };
  const blocked = { internal, router: [] };
  const findings = { ruleset, bridge: 'kith0', gateway: '172.18.0.1', failure: null, blocked, hostBridges };
  return firewallProblems('attic', findings).map(({ hint }) => hint);
}

const FIREWALLD = table(
  'inet firewalld',
  'filter_INPUT',
  'type filter hook input priority filter + 10; policy accept;',
  'reject with icmpx admin-prohibited',
);
const DOCKER_29 = table(
  'ip docker-bridges',
  'nat-postrouting-out__kith0',
  'oifname != "kith0" ip saddr 172.18.0.0/16 counter masquerade',
);
const FORWARD = [
  'type filter hook forward priority filter; policy drop;',
  'ct state established,related accept',
];

test.each<[string, Partial<Ruleset>]>([
  ['firewall-cmd --zone=docker --change-interface=kith0', { nft: FIREWALLD }],
  ['iptables-legacy -I INPUT -i kith0 -j ACCEPT', { other: ':INPUT DROP\n' }],
  ['iptables -I INPUT -i kith0 -j KITH-IN-kith0', { ipv4: `-A INPUT -j ufw-before-input\n${JUMP}${NAT}` }],
  ['nft list ruleset', {}],
])('suggests `%s` for blocked ports', (command, rules) => {
  expect(hints(rules, [61_001])).toEqual([expect.stringContaining(`sudo ${command}`)]);
});

test.each<[string, Partial<Ruleset>]>([
  ['systemctl restart docker', { ipv4: '-A ts-postrouting -m mark --mark 0x40000 -j MASQUERADE\n' }],
  ['systemctl restart docker', { ipv4: '-A POSTROUTING -s 10.8.0.0/24 -j MASQUERADE\n' }],
  ['systemctl restart docker', { ipv4: CLOSED + NAT }],
  ['ufw route allow in on kith0', { ipv4: `${CLOSED}-A FORWARD -j ufw-before-forward\n`, nft: DOCKER_29 }],
  ['iptables -A FORWARD -i kith0 -j ACCEPT', { ipv4: CLOSED, nft: DOCKER_29 }],
  ['nft insert rule inet home out iifname kith0 accept', { nft: table('inet home', 'out', ...FORWARD) }],
])('suggests `%s` if dynos have no way out (%#)', (command, rules) => {
  expect(hints(rules)).toEqual([expect.stringContaining(`sudo ${command}`)]);
});

test.each<[string, Partial<Ruleset>]>([
  ['Docker 20.10', { ipv4: `${CLOSED}-A FORWARD -i kith0 ! -o kith0 -j ACCEPT\n${NAT}` }],
  ['Docker 28', { ipv4: `${CLOSED}-A DOCKER-FORWARD -i kith0 -j ACCEPT\n${NAT}` }],
  ['Docker 29 with nftables', { ipv4: '', nft: DOCKER_29 }],
  ['Docker in the other backend', { ipv4: '', other: NAT }],
  ["an admin's own NAT", { ipv4: '', nft: table('ip home', 'out', 'oifname "eth0" masquerade') }],
  ['a forward chain with exceptions', { nft: table('inet home', 'out', ...FORWARD, 'jump containers') }],
])('finds no problem with %s', (_name, rules) => {
  expect(hints(rules)).toEqual([]);
});

test('dates and counters do not make rules differ', () => {
  const printed = (n: number): string => `=== ipv4\n# Generated on ${n}\n:INPUT DROP [${n}:0]\n=== end\n`;
  expect(parseRuleset(printed(1))).toEqual({ ...EMPTY, ipv4: ':INPUT DROP\n' });
});

test('finds rules in a table that iptables refuses to list', () => {
  const expected = [{ family: 'ipv4', chain: 'INPUT', words: ['-i kith0', '-j KITH-IN-kith0'] }] as const;
  const ipv4 = "# Table `filter' is incompatible, use 'nft' tool.\n";
  const missingWith = (rule: string): readonly string[] =>
    missingRules({ ...EMPTY, ipv4, nft: table('ip filter', 'INPUT', rule) }, expected);
  expect(missingWith('iifname "kith0" counter jump KITH-IN-kith0')).toEqual([]);
  expect(missingWith('tcp dport 22 accept')).toHaveLength(1);
});

test('only names that no DNS server knows lead straight to the router', () => {
  const names = { blog: 'id' as AppId };
  expect(namesWithoutDns({ names, suffixes: ['localhost', 'example.com'] })).toEqual(['blog.localhost']);
  expect(namesWithoutDns({ names, suffixes: ['localhost', 'local'] })).toEqual(
    expect.arrayContaining(['blog.local', 'kith.local']),
  );
  const addresses = ['::', '10.0.0.5', '127.0.0.1'].map((host) => routerAddress(host, '172.18.0.1'));
  expect(addresses).toEqual(['172.18.0.1', '10.0.0.5', null]);
});

test('opens the ports that the router listens on, but none that another program has', () => {
  const taken = { address: '10.0.0.6', code: 'EADDRINUSE', numbers: [22] };
  const ranges = {
    ssh: { protocol: 'tcp', first: 22, count: 1, open: ['10.0.0.5'], failures: [taken], detours: [] },
    game: {
      protocol: 'udp',
      first: 2456,
      count: 3,
      open: ['10.0.0.5', '10.0.0.6'],
      failures: [],
      detours: [],
    },
  } as const;
  const webPorts = { listening: [80], failed: [{ port: 443, code: 'EADDRINUSE' }] };
  expect(routerPorts('::', { httpPort: 8001, httpsPort: null, webPorts, published: { ranges } })).toEqual([
    { host: '::', protocol: 'tcp', port: 8001 },
    { host: '::', protocol: 'tcp', port: 80 },
    { host: '10.0.0.5', protocol: 'tcp', port: 22, lastPort: 22 },
    { host: '::', protocol: 'udp', port: 2456, lastPort: 2458 },
  ]);
});

test("names the rule that a host's own bridge needs, until it has one", () => {
  const nft = (...rules: string[]) =>
    table('inet filter', 'forward', ...FORWARD, 'iifname "kith0" accept', ...rules);
  const ipv4 = `${JUMP}${NAT}-A FORWARD -j REJECT\n`;
  expect(hints({ nft: nft(), ipv4 }, [], ['br0']).join()).toMatch(
    /oifname br0 accept && .* -o br0 -j ACCEPT/,
  );
  expect(hints({ nft: nft('iifname "br0" oifname "br0" accept') }, [], ['br0'])).toEqual([]);
});
