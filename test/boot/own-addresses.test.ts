import type { NetworkInterfaceInfo } from 'node:os';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { OwnAddresses } from '../../agent/boot/network/own-addresses.ts';
import { parseAdvertise } from '../../agent/boot/config/advertise.ts';

const log = pino({ level: 'silent' });
const PORTS = { mesh: 6_001, api: 5_001, http: 8_001, https: null, proxy: 7_001 };

test.each([
  ['auto home.example.org:16001', '10.0.0.5:7001', { 'home.example.org': 17_001 }],
  ['home.example.org:16001 auto', 'home.example.org:17001', { '10.0.0.5': 7_001 }],
])('reports the router port of each address when advertising %s', (advertise, proxy, forwarded) => {
  const own = new OwnAddresses({ host: '10.0.0.5', advertise: parseAdvertise(advertise) }, log);
  expect(own.reach(PORTS)).toMatchObject({ addrs: { proxy }, forwarded });
});

test('drops a missing address after a few seconds, or immediately if another replaces it', () => {
  const at = (address: string): NetworkInterfaceInfo[] => [
    { address, cidr: null, internal: false, mac: '', family: 'IPv4', netmask: '255.255.255.0' },
  ];
  const own = new OwnAddresses({ host: '0.0.0.0', advertise: [] }, log);
  const hosts: unknown[] = [];
  own.onChange(() => hosts.push(own.reach(PORTS).hosts));
  own.look({ eth0: at('10.213.7.5') }, 0);
  own.look({}, 1_000);
  own.look({}, 3_000);
  own.look({ eth0: at('10.213.7.5') }, 4_000);
  expect(hosts).toEqual([['10.213.7.5']]);
  own.look({}, 5_000);
  own.look({ eth0: at('10.213.7.6') }, 6_000);
  expect(hosts.slice(1)).toEqual([['10.213.7.6']]);
  own.look({}, 7_000);
  own.look({}, 11_000);
  expect(hosts.slice(2)).toEqual([[]]);
});

test('never advertises a floating address, even just after its removal', () => {
  const eth0 = ['10.213.7.50', '10.213.7.5'].map((address): NetworkInterfaceInfo => ({
    address,
    cidr: null,
    internal: false,
    mac: '',
    family: 'IPv4',
    netmask: '',
  }));
  const own = new OwnAddresses({ host: '0.0.0.0', advertise: [] }, log);
  own.look({ eth0 }, 0);
  own.setFloating(['10.213.7.50'], { eth0 }, 1);
  expect(JSON.stringify([own.reach(PORTS), own.mesh(1), own.main])).not.toContain('10.213.7.50');
  own.setFloating([], { eth0 }, 2);
  expect(own.reach(PORTS).hosts).toEqual(['10.213.7.5']);
  own.look({ eth0 }, 60_000);
  expect(own.reach(PORTS).hosts).toContain('10.213.7.50');
});
