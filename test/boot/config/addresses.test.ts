import type { networkInterfaces, NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';
import { announcedAddresses, outwardAddresses } from '../../../agent/boot/config/addresses.ts';
import { parseAdvertise } from '../../../agent/boot/config/advertise.ts';
import { isOnline } from '../../../agent/lib/inside-networks.ts';

function at(...addresses: string[]): NetworkInterfaceInfo[] {
  return addresses.map((address) => {
    const common = { address, cidr: null, internal: /^127\.|^::1$/.test(address), mac: '02:00:00:00:00:01' };
    return address.includes(':')
      ? { ...common, family: 'IPv6', netmask: 'ffff:ffff:ffff:ffff::', scopeid: 0 }
      : { ...common, family: 'IPv4', netmask: '255.255.0.0' };
  });
}

const HOME = {
  lo: at('127.0.0.1', '::1'),
  eth0: at('192.168.1.5', '2001:db8::5', '2001:db8::aaaa', 'fd00::5', 'fe80::5'),
  tailscale0: at('100.64.0.9', 'fd7a:115c:a1e0::9'),
};
const INSIDE = Object.fromEntries(
  [
    'kith0',
    'docker0',
    'docker_gwbridge',
    'br-0123456789ab',
    'veth3fb0277',
    'podman1',
    'cni0',
    'incusbr0',
  ].map((name, n) => [name, at(`172.${17 + n}.0.1`)]),
);
const hostsOf = (
  listen: string,
  advertise = '',
  interfaces: ReturnType<typeof networkInterfaces> = HOME,
): string[] =>
  announcedAddresses({ host: listen, advertise: parseAdvertise(advertise) }, interfaces, new Set()).map(
    ({ host }) => host,
  );

test('does not announce the host-internal networks of container engines', () => {
  expect(outwardAddresses({ ...INSIDE, eth0: at('192.0.2.2') })).toEqual(['192.0.2.2']);
});

test('a host is online once it has an address that is neither host-internal nor link-local', () => {
  const before = { ...INSIDE, lo: HOME.lo, eth0: at('fe80::5', '169.254.7.7') };
  expect(isOnline(before)).toBe(false);
  expect(isOnline({ ...before, wlan0: at('192.168.1.5') })).toBe(true);
});

test('announces bridges to real networks, even with addresses in 172.16.0.0/12', () => {
  const interfaces = { br0: at('172.16.4.5'), 'br-lan': at('192.168.1.1'), bridge0: at('172.20.0.9') };
  expect(outwardAddresses(interfaces)).toEqual(['172.16.4.5', '192.168.1.1', '172.20.0.9']);
});

test('a wildcard listener announces LAN and VPN addresses, IPv4 first, without link-local IPv6', () => {
  const ipv6 = ['2001:db8::5', '2001:db8::aaaa', 'fd00::5', 'fd7a:115c:a1e0::9'];
  expect(hostsOf('::')).toEqual(['192.168.1.5', '100.64.0.9', ...ipv6]);
  expect(hostsOf('0.0.0.0')).toEqual(['192.168.1.5', '100.64.0.9']);
});

test('does not announce transient IPv6 addresses, such as privacy addresses', () => {
  expect(outwardAddresses(HOME, true, new Set(['2001:db8::aaaa']))).not.toContain('2001:db8::aaaa');
});

test('lists self-assigned addresses last, and none for a host without a network', () => {
  expect(outwardAddresses({ eth0: at('169.254.7.7'), wlan0: at('10.0.0.7') })).toEqual([
    '10.0.0.7',
    '169.254.7.7',
  ]);
  expect(hostsOf('::', '', { lo: HOME.lo })).toEqual([]);
});

test('announces only the listen address if one is set, regardless of its interface', () => {
  expect(hostsOf('172.17.0.1')).toEqual(['172.17.0.1']);
});

test('caps announced addresses at the number peers accept, keeping those from --advertise', () => {
  const vlans = Object.fromEntries(
    Array.from({ length: 20 }, (_, n) => [`eth0.${n}`, at(`10.0.${n}.1`, `fd00:0:0:${n + 1}::1`)]),
  );
  const hosts = hostsOf('::', 'auto home.example.org:16001', vlans);
  expect(hosts).toContain('home.example.org');
  expect(hosts).toContain('10.0.19.1');
  expect(hosts.length).toBeLessThan(32);
});

test('--advertise replaces the interface addresses unless it includes auto', () => {
  expect(hostsOf('0.0.0.0', 'home.example.org:16001')).toEqual(['home.example.org']);
  expect(hostsOf('0.0.0.0', 'auto, home.example.org:16001')).toEqual([
    '192.168.1.5',
    '100.64.0.9',
    'home.example.org',
  ]);
});

test('parses IPv4 addresses, IPv6 addresses and hostnames, with or without ports', () => {
  expect(
    parseAdvertise('203.0.113.7 203.0.113.7:16001,fd00::1:6001,[fd00::1],[fd00::1]:16001,Home.Example.org'),
  ).toEqual([
    { host: '203.0.113.7', port: null },
    { host: '203.0.113.7', port: 16_001 },
    { host: 'fd00::1:6001', port: null },
    { host: 'fd00::1', port: null },
    { host: 'fd00::1', port: 16_001 },
    { host: 'home.example.org', port: null },
  ]);
});

test.each([
  ['http://home.example.org', 'it is neither an IP address nor a hostname'],
  ['10.0.0', 'it is neither an IP address nor a hostname'],
  ['10.0.0.256:6001', 'it is neither an IP address nor a hostname'],
  ['fe80::1%eth0', 'it is neither an IP address nor a hostname'],
  ['0.0.0.0', 'other hosts cannot connect to it'],
  ['[::]:6001', 'other hosts cannot connect to it'],
  ['fe80::1', 'other hosts cannot connect to it'],
  ['home.example.org:0', 'its port must be from 1 to 64535, because the router uses that port plus 1000'],
  ['home.example.org:65000', 'its port must be from 1 to 64535, because the router uses that port plus 1000'],
])('refuses to advertise %s', (text, reason) => {
  expect(() => parseAdvertise(text)).toThrow(`Cannot advertise "${text}": ${reason}`);
});

test('advertises hostnames that begin like a link-local address', () => {
  expect(parseAdvertise('feature.example.org')).toEqual([{ host: 'feature.example.org', port: null }]);
});
