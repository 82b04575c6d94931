import { expect, test } from 'vitest';
import { REQUESTS } from '../../../../agent/network/lib/network-helper/requests.ts';
import { staleFlows } from '../../../../agent/network/network-helper/forwards/stale-flows.ts';
import { blocksByPort } from '../../../../agent/network/router/gate/admitted-blocks.ts';
import { Origins } from '../../../../agent/network/router/gate/origins.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';
import type { AppId, DynoId, PeerId } from '../../../../src/ids.ts';
import {
  planForwards,
  type Forward,
  type HostNetwork,
} from '../../../../src/network/routing/published/forwards.ts';
import type { RangeReport } from '../../../../src/network/routing/published/report-types.ts';
import { parseSocketTable } from '../../../../src/network/routing/published/socket-table.ts';
import type { PublishedRoute } from '../../../../src/network/routing/table.ts';

const [HOST, FLOATING, OWN, CONTAINER] = ['192.168.1.2', '192.168.1.50', '192.168.1.53', '172.18.0.2'];
const APP = 'app' as AppId;
const DYNO = {
  dyno: 'd' as DynoId,
  name: 'dns.1',
  peer: 'p' as PeerId,
  local: true,
  host: CONTAINER,
  port: 5353,
};
const RANGE = { protocol: 'udp', first: 53, count: 1 } as const;
const FORWARD: Forward = { ...RANGE, address: HOST, to: CONTAINER, toFirst: 5353 };

type Scene = {
  readonly route?: Partial<PublishedRoute>;
  readonly report?: Partial<RangeReport>;
  readonly sockets?: HostNetwork['sockets'];
  readonly sleepers?: readonly AppId[];
  readonly admitted?: readonly string[];
};

function plan({ route, report, sockets = null, sleepers = [], admitted = [] }: Scene) {
  const served = { app: APP, type: 'dns', wanted: 1, starting: false, up: [DYNO] };
  const published = { key: { ...served, ...RANGE, hasProxyProtocol: false, addresses: [], ...route } };
  const ranges = { key: { ...RANGE, open: ['127.0.0.1', HOST], failures: [], detours: [], ...report } };
  const addresses = [{ address: HOST, cidr: `${HOST}/24`, contains: () => true }];
  return planForwards(
    { published, floating: [FLOATING, OWN], sleepers, admitted: { key: admitted } },
    { ranges },
    { addresses, sockets },
  );
}

/** A process on port 5353. */
function boundTo(hex: string): HostNetwork['sockets'] {
  return { tcp: [], udp: parseSocketTable('udp', `7: ${hex}:14E9 00000000:0000 07 0:0 00:0 0 1000 0 4711`) };
}

test('forwards the addresses that the router has opened to a local container', () => {
  expect(plan({})).toEqual({ forwards: [FORWARD], openings: [{ ...RANGE, address: HOST }] });
});

test("never forwards or opens another program's port, except on the app's own address", () => {
  expect(plan({ report: { open: [] } })).toEqual({ forwards: [], openings: [] });
  expect(plan({ report: { open: [] }, route: { addresses: [OWN] } })).toEqual({
    forwards: [{ ...FORWARD, address: OWN }],
    openings: [],
  });
});

test.each<[string, Scene]>([
  ['a remote dyno', { route: { up: [{ ...DYNO, local: false }] } }],
  ['the PROXY protocol', { route: { hasProxyProtocol: true } }],
  ['an app that may sleep', { sleepers: [APP] }],
  ['a process on loopback', { sockets: boundTo('0100007F') }],
])('leaves %s to the router, through its detour if the port is taken', (_, scene) => {
  const report = { detours: [{ address: OWN, number: 53, port: 40_000 }] };
  expect(plan({ ...scene, report, route: { ...scene.route, addresses: [OWN] } }).forwards).toEqual([
    { ...RANGE, address: OWN, to: OWN, toFirst: 40_000 },
  ]);
});

test('keeps the detour behind the forward to a local container', () => {
  const report = { open: [], detours: [{ address: OWN, number: 53, port: 40_000 }] };
  expect(plan({ report, route: { addresses: [OWN] } }).forwards.map(({ to }) => to)).toEqual([
    CONTAINER,
    OWN,
  ]);
});

test('sends UDP for a floating address to the address from which a process replies', () => {
  expect(plan({ sockets: boundTo('00000000'), report: { open: [FLOATING] } }).forwards).toEqual([
    { ...FORWARD, address: FLOATING, to: HOST, from: `${HOST}/24` },
  ]);
});

test('a flow is stale if it leads anywhere but to the current dyno, or to the router if there is none', () => {
  const isStale = (asked: string, reached: string, port: number, forwards: readonly Forward[]): boolean => {
    const line = `udp 17 29 src=192.168.1.9 dst=${asked} sport=999 dport=53 [UNREPLIED] src=${reached} dst=192.168.1.9 sport=${port} dport=999 mark=0 use=1`;
    return staleFlows(line, [FORWARD], forwards).length > 0;
  };
  expect(isStale(HOST, CONTAINER, 5353, [FORWARD])).toBe(false);
  expect(isStale(HOST, '172.18.0.3', 5353, [FORWARD])).toBe(true);
  expect(isStale(HOST, HOST, 53, [FORWARD])).toBe(true);
  expect(isStale(HOST, CONTAINER, 5353, [])).toBe(true);
  expect(isStale(HOST, HOST, 53, [])).toBe(false);
  expect(isStale(HOST, CONTAINER, 5353, [{ ...FORWARD, from: '192.168.1.0/24' }])).toBe(false);
  expect(isStale(HOST, CONTAINER, 5353, [{ ...FORWARD, from: '10.0.0.0/8' }])).toBe(true);
  const detour = { ...FORWARD, to: HOST, toFirst: 40_000 };
  expect(isStale(HOST, HOST, 40_000, [detour])).toBe(false);
  expect(isStale(HOST, HOST, 40_000, [FORWARD, detour])).toBe(true);
  expect(isStale('192.0.2.1', '192.0.2.1', 53, [FORWARD])).toBe(false);
});

test('the helper accepts only addresses and ports in a forward', () => {
  const accepts = (fields: object): boolean =>
    REQUESTS.forward.safeParse({ forwards: [{ ...FORWARD, ...fields }], openings: [] }).success;
  expect(accepts({})).toBe(true);
  const wrong = [
    { to: 'example.com' },
    { to: 'fd00::1' },
    { from: 'any' },
    { toFirst: 65_535, count: 2 },
    { rule: '' },
  ];
  expect(wrong.filter(accepts)).toEqual([]);
});

test('forwards a limited port only for the admitted IPv4 networks', () => {
  const route = { access: { allow: [['home']], deny: [] } };
  const admitted = ['10.0.0.0/8', '192.168.1.128/25'];
  expect(plan({ route }).forwards).toEqual([]);
  expect(plan({ route, admitted }).forwards).toEqual(admitted.map((from) => ({ ...FORWARD, from })));
  expect(plan({ route, admitted, sockets: boundTo('00000000') }).forwards).toEqual([
    { ...FORWARD, to: HOST, from: '192.168.1.128/25' },
  ]);
});

test.each([
  { allow: [['home']], deny: ['192.168.1.9'] },
  { allow: [], deny: ['203.0.113.0/25', '::/0'] },
  {
    allow: [
      ['home', 'dynos', '203.0.113.9'],
      ['0.0.0.0/1', '203.0.113.0/24'],
    ],
    deny: [],
  },
  { allow: [['::ffff:10.0.0.0/120']], deny: [] },
  { allow: [], deny: [], isHomeOnly: true as const },
])('the kernel forwards the clients that the router admits with %j', (access) => {
  const clients = [
    '10.0.0.1',
    '10.0.1.0',
    '11.0.0.0',
    '172.18.0.5',
    '172.19.0.5',
    '192.168.1.3',
    '192.168.1.8',
    '192.168.1.9',
    '203.0.113.9',
    '203.0.113.200',
  ];
  for (const home of [{}, { home: ['10.0.0.0/24'] }]) {
    const sources = { dynoNetworks: ['172.18.0.0/16'], dynoHosts: ['192.168.1.3'], ...home };
    const { key: blocks = [] } = blocksByPort(sources, [{ key: 'key', access }]);
    const admitted = clients.filter((client) => new Origins(sources, []).admitsToPort(access, client));
    expect(admitted).not.toEqual([]);
    expect(clients.filter((client) => blocks.some((block) => isInNetwork(client, block)))).toEqual(admitted);
  }
});
