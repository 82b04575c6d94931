import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';
import { findLinks } from '../../../agent/network/local-names/links.ts';

function at(cidr: string, mac = '02:00:00:00:00:01'): NetworkInterfaceInfo {
  const common = { address: cidr.replace(/\/.*/, ''), cidr, mac, netmask: '', internal: false };
  if (!cidr.includes(':')) return { ...common, family: 'IPv4' };
  return { ...common, family: 'IPv6', scopeid: cidr.startsWith('fe80') ? 2 : 0 };
}

const INTERFACES = {
  lo: [at('127.0.0.1/8')],
  eth0: [at('192.168.1.7/24'), at('2a02:1::7/64'), at('fe80::7/64')],
  wlan0: [at('192.168.1.8/24')],
  vlan9: [at('10.9.0.7/16')],
  provider: [at('93.184.216.34/24')],
  wg0: [at('10.8.0.1/24', '00:00:00:00:00:00')],
  docker0: [at('172.17.0.1/16')],
};

test('answers once on each private network, and not on tunnels, container networks or the internet', () => {
  const own = Object.values(INTERFACES).flatMap(([first]) => first?.address ?? []);
  expect(findLinks(INTERFACES, [...own, '2a02:1::7'])).toEqual([
    { name: 'eth0', networks: ['192.168.1.7/24', '2a02:1::7/64'], ipv4: '192.168.1.7', scope: 2 },
    { name: 'vlan9', networks: ['10.9.0.7/16'], ipv4: '10.9.0.7', scope: null },
  ]);
});

test('answers only where the agent listens', () => {
  expect(findLinks(INTERFACES, ['10.9.0.7']).map(({ name }) => name)).toEqual(['vlan9']);
  expect(findLinks(INTERFACES, ['127.0.0.1'])).toEqual([]);
});
