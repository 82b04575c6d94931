import { expect, test } from 'vitest';
import { parseRoutes, smallestMtu } from '../../../agent/dynos/runtimes/docker/networks/host-routes.ts';
import {
  chooseRange,
  gatewayOf,
  overlappingRoutes,
  type RangeSight,
} from '../../../src/dynos/networks/address-ranges.ts';

const to = (...ranges: string[]) => ({ routes: ranges.map((range) => ({ range, device: 'eth0' })) });
const pools = [{ base: '10.44.0.0/22', size: 24 }];
const BARE = { routes: [], bridge: 'kith0', taken: [], pools: [], former: null };

test.for<[string, Partial<RangeSight>, string | null]>([
  ['on a plain host', to('192.168.1.0/24'), '172.18.0.0/16'],
  ['beside an office', to('172.18.5.0/24', '172.19.0.7'), '172.20.0.0/16'],
  [
    'beside other networks and a name server',
    { taken: ['172.18.0.0/15', '172.20.0.53', 'fd00::/8'] },
    '172.21.0.0/16',
  ],
  ['behind a VPN for the whole internet', to('0.0.0.0/1', '128.0.0.0/1'), '172.18.0.0/16'],
  [
    'if no /16 is free',
    to('172.18.0.0/24', '172.19.0.0/24', '172.20.0.0/14', '172.24.0.0/13'),
    '172.18.16.0/20',
  ],
  ['if a VPN has all of 172.16.0.0/12', to('172.16.0.0/12'), '10.208.0.0/16'],
  ['if it also has 10.0.0.0/8', to('172.16.0.0/12', '10.0.0.0/8'), '192.168.192.0/20'],
  ['if it has all private ranges', to('172.16.0.0/12', '10.0.0.0/8', '192.168.0.0/16'), null],
  ["with the owner's pools", { ...to('10.44.0.0/23'), pools }, '10.44.2.0/24'],
  ['if those are used up', { ...to('10.44.0.0/16'), pools }, null],
  ['after a loss', { former: '172.29.0.0/16' }, '172.29.0.0/16'],
  [
    'if the old bridge is still there',
    { former: '172.29.0.0/16', routes: [{ range: '172.29.0.0/16', device: 'kith0' }] },
    '172.29.0.0/16',
  ],
  ['if a route has the former range', { ...to('172.29.1.0/24'), former: '172.29.0.0/16' }, '172.18.0.0/16'],
  ['if the pools lack the former range', { pools, former: '172.29.0.0/16' }, '10.44.0.0/24'],
])('chooses a range %s', ([, sight, range]) => {
  expect(chooseRange({ ...BARE, ...sight })).toBe(range);
});

test('the gateway is the first address of the range', () => {
  expect(gatewayOf('192.168.192.0/20')).toBe('192.168.192.1');
});

test('finds overlapping routes in all tables, except those that lead nowhere or to the bridge', () => {
  const routes = parseRoutes(`172.18.7.0/24 dev tailscale0 table 52
throw 172.18.0.0/16 table 52
default via 192.168.1.1 dev eth0
128.0.0.0/1 via 10.8.0.1 dev tun0
blackhole 172.16.0.0/12
172.18.0.0/16 dev kith0 proto kernel scope link src 172.18.0.1
172.18.0.0/16 via 192.168.1.1 dev eth0 metric 100
172.19.0.0/16 via 192.168.1.1 dev eth0
local 172.18.0.1 dev kith0 table local proto kernel scope host src 172.18.0.1
local 172.18.9.9 dev lo table local proto kernel scope host src 172.18.9.9
`);
  expect(overlappingRoutes('172.18.0.0/16', 'kith0', routes)).toEqual([
    { range: '172.18.7.0/24', device: 'tailscale0' },
    { range: '172.18.0.0/16', device: 'eth0', via: '192.168.1.1' },
    { range: '172.18.9.9', device: 'lo' },
  ]);
});

test.for([
  ['default via 192.168.1.1 dev absent0 mtu 1400', 1_400],
  ['10.0.0.0/8 dev absent0 table 51820 mtu lock 1280', 1_280],
] as const)('finds the MTU of the route "%s"', ([route, mtu]) => {
  expect(smallestMtu(parseRoutes(`192.168.1.0/24 dev lo\n${route}`))).toBe(mtu);
});
