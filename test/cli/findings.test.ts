import { expect, test } from 'vitest';
import { listFindings, settingsFor, type HostFacts } from '../../cli/lib/hosts/service/findings/findings.ts';
import { closingFirewalls } from '../../cli/lib/hosts/service/findings/host-firewall.ts';
import { addressesOn, judgePlace } from '../../outside/host-place.ts';
import { parseSettings } from '../../cli/lib/hosts/service/settings.ts';
import { tunnelTo } from '../../cli/lib/network/tunnel.ts';

const PUBLIC = { tag: 'public', address: '203.0.113.7' } as const;
const OPEN = { iptables: '-P INPUT ACCEPT\n-P FORWARD DROP', nftables: '' };
const AT_HOME: HostFacts = { place: { tag: 'home' }, docker: 'present', hasApt: true, firewall: OPEN };
const ALONE = { members: [{ id: 'a', name: 'attic' }], web_ports: { http: 80, https: 443 } };
const PRIVATE = { ...ALONE, home: [], public_api: false };
const UFW = `-P INPUT DROP
-A INPUT -j ufw-before-input
-A ufw-before-input -j ufw-user-input
-A ufw-user-input -p tcp -m tcp --dport 22 -j ACCEPT
-A ufw-user-input -p udp -m udp --dport 443 -j ACCEPT
-A ufw-user-output -p tcp -m tcp --dport 80 -j ACCEPT`;
const REJECT = '-A INPUT -j REJECT --reject-with icmp-host-prohibited';

const said = (...args: Parameters<typeof listFindings>): string =>
  listFindings(...args)
    .flatMap(({ message, steps }) => [message, ...steps])
    .join('\n');

test.for([
  [['192.168.1.20'], ['QEMU', 'Standard PC (Q35 + ICH9, 2009)'], { tag: 'home' }],
  [['192.168.1.20'], ['Microsoft Corporation', 'Virtual Machine'], { tag: 'home' }],
  [['192.168.1.20'], ['Google', 'Panther'], { tag: 'home' }],
  [['198.18.0.1'], [], { tag: 'home' }],
  [[], ['Amazon EC2'], { tag: 'home' }],
  [['10.16.0.5', '203.0.113.7'], [], PUBLIC],
  [['fe80::1', '2001:db8::7'], [], { tag: 'public', address: '2001:db8::7' }],
  [['172.31.5.9'], ['Amazon EC2', 't3.small'], { tag: 'nat', provider: 'AWS' }],
  [['172.31.5.9'], ['Xen', 'HVM domU', '', '4.11.amazon'], { tag: 'nat', provider: 'AWS' }],
  [['192.168.1.20'], ['Xen', 'HVM domU', '', '4.17'], { tag: 'home' }],
  [['10.0.0.4'], ['QEMU', '', 'OracleCloud.com'], { tag: 'nat', provider: 'Oracle Cloud' }],
  [['100.70.1.2'], [], { tag: 'nat', provider: null }],
] as const)('places a host with the uplink %j and the firmware %j', ([uplink, firmware, place]) => {
  expect(judgePlace({ uplink, firmware })).toMatchObject(place);
});

test('an address with a label belongs to its interface, as on OpenVZ', () => {
  const at = (address: string) => [{ address, family: 'IPv4' }];
  const interfaces = { venet0: at('127.0.0.1'), 'venet0:0': at('203.0.113.7'), venet01: at('10.0.0.1') };
  expect(addressesOn(interfaces, 'venet0', 'IPv4')).toEqual(['127.0.0.1', '203.0.113.7']);
});

test('only a rented server gets private settings, unless its owner says that it is at home', () => {
  expect(settingsFor(PUBLIC, {})).toEqual({ home: 'none', 'public-api': 'off' });
  expect([settingsFor({ tag: 'home' }, {}), settingsFor(PUBLIC, { home: 'auto' })]).toEqual([{}, {}]);
});

test.for([{ home: 'office' }, { home: 'none,10.0.0.1' }, { home: ',' }, { 'public-api': 'maybe' }])(
  'refuses %j',
  (flags) => expect(() => parseSettings(flags)).toThrow(/Expected an address|Invalid value/),
);

test('has nothing to say at home, with Docker and without a firewall', () => {
  expect(listFindings(AT_HOME, ALONE, {})).toEqual([]);
});

test('says how to get Docker, unless the host is set to run processes', () => {
  expect(said({ ...AT_HOME, docker: 'absent' }, ALONE, {})).toContain('sudo apt install docker.io');
  expect(said({ ...AT_HOME, docker: 'snap' }, ALONE, {})).toContain('sudo snap remove docker');
  expect(said({ ...AT_HOME, docker: 'absent' }, ALONE, { runtime: 'process' })).toBe('');
});

test('asks a rented server to open only its web ports', () => {
  const firewall = { ...OPEN, iptables: UFW };
  expect(said({ ...AT_HOME, firewall }, ALONE, {})).toContain('ufw allow 80,443,5001,6001,7001,8001/tcp');
  expect(said({ ...AT_HOME, firewall, place: PUBLIC }, PRIVATE, {})).toContain('ufw allow 80,443/tcp');
});

test('tells an earlier installation on a rented server how to become private', () => {
  expect(said({ ...AT_HOME, place: PUBLIC }, ALONE, {})).toContain('--home none --public-api off');
});

test("names the provider's NAT, and the ports for its firewall", () => {
  const place = { tag: 'nat', address: '172.31.5.9', provider: 'AWS' } as const;
  expect(said({ ...AT_HOME, place }, PRIVATE, {})).toMatch(/NAT of AWS[^]*ports 80 and 443[^]*--advertise/);
});

test.for([
  ['ufw', [443], { iptables: `${UFW}\n-A ufw-user-input -p tcp -m multiport --dports 70:90,8001 -j ACCEPT` }],
  ['iptables', [80, 443], { iptables: `-P INPUT ACCEPT\n${REJECT}` }],
  ['firewalld', [80], { nftables: 'table inet firewalld {\n\t\ttcp dport 443 accept\n}' }],
  [
    'nftables',
    [443],
    {
      nftables:
        'table inet filter {\n\t\ttype filter hook input priority filter; policy drop;\n\t\ttcp dport { 22, 80 } accept\n}',
    },
  ],
] as const)('finds that %s has no rule for %j', ([name, closed, rules]) => {
  expect(closingFirewalls({ ...OPEN, ...rules }, [80, 443])).toEqual([{ name, closed }]);
});

test.for([
  // Oracle Cloud's images let the host itself reach port 80 of the provider's services.
  [
    'iptables',
    {
      iptables: `${REJECT}\n-A OUTPUT -d 169.254.0.0/16 -j InstanceServices\n-A InstanceServices -d 169.254.0.2/32 -p tcp -m tcp --dport 80 -j ACCEPT`,
    },
  ],
  ['iptables', { iptables: `${REJECT}\n-A INPUT -p tcp -m tcp --dport 80 -j ACCEPT` }],
  ['iptables', { iptables: `${REJECT}\n${UFW}\n-A ufw-user-input -p tcp -m tcp --dport 80 -j ACCEPT` }],
  [
    'nftables',
    {
      nftables:
        'table inet filter {\n\tchain in {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n\n\tchain out {\n\t\ttype filter hook output priority filter; policy drop;\n\t\ttcp dport 80 accept\n\t}\n}',
    },
  ],
] as const)('a rule of %s that no visitor reaches opens nothing: %#', ([name, rules]) => {
  expect(closingFirewalls({ ...OPEN, ...rules }, [80])).toEqual([{ name, closed: [80] }]);
});

test('a rule for a whole network opens all ports', () => {
  const iptables = `${UFW}\n-A ufw-user-input -s 192.168.1.0/24 -j ACCEPT`;
  expect(closingFirewalls({ ...OPEN, iptables }, [80, 443])).toEqual([]);
});

test("a tunnel never leads to the private address behind a provider's NAT", () => {
  const at = (host: string) => ({ addresses: { mesh: [], api: `${host}:5001`, http: `${host}:8001` } });
  expect(tunnelTo(PRIVATE, at('172.31.5.9'), { SUDO_USER: 'ada', USER: 'root' })).toEqual({
    command: 'ssh -N -L 5001:localhost:5001 -L 8001:localhost:8001 ada@PUBLIC_ADDRESS',
    base: 'http://localhost:5001',
  });
  expect(tunnelTo({}, at('203.0.113.7'), {})).toBeNull();
});
