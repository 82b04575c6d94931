import dnsPacket, { type Packet, type RecordType } from 'dns-packet';
import { expect, test } from 'vitest';
import type { AppId } from '../../../src/ids.ts';
import { parseMessage } from '../../../src/network/local-names/messages.ts';
import { nextWakeOf } from '../../../src/network/local-names/responder.ts';
import type { Responder } from '../../../src/network/local-names/responder-state.ts';
import { HomeNetwork, type Sent, type SimHost } from './home-network.ts';
import { takenNames } from '../../../src/monitoring/problems/checks/names.ts';

const BLOG = 'blog.local';
const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 25) }, (_, seed) => seed);

function settled(hosts = 1): HomeNetwork {
  const network = new HomeNetwork(1, hosts);
  network.run(10_000);
  return network;
}

const query = (type = 'A', name = BLOG): Packet => ({
  id: 7,
  questions: [{ name, type: type as RecordType }],
});
const response = (data: string, ttl = 120, name = BLOG): Packet => ({
  type: 'response',
  answers: [{ name, type: 'A', data, ttl }],
});
const probe = (data: string, name = BLOG): Packet => ({
  ...query('ANY', name),
  authorities: [{ name, type: 'A', data }],
});
const about = (sent: readonly Sent[]) =>
  sent.flatMap(({ packet }) => packet.answers ?? []).filter(({ name }) => name === BLOG);
const hostAt = (network: HomeNetwork, index: number): SimHost => network.hosts[index] as SimHost;

function ask(network: HomeNetwork, packet: Packet | Uint8Array, port = 5_353, ms = 900): readonly Sent[] {
  network.inject(packet, { host: '10.0.0.99', port });
  return network.run(ms);
}

test('probes three times, announces three times, and then rests', () => {
  const network = settled();
  const first = network.sent[0]?.at ?? 0;
  expect(
    network.sent.map(({ at, packet }) => `${Math.floor((at - first) / 50) * 50} ${packet.type}`),
  ).toEqual(['0 query', '250 query', '500 query', '750 response', '1750 response', '3750 response']);
  expect(about(network.sent.slice(-1))).toMatchObject([
    { type: 'A', data: '10.0.0.1', flush: true },
    { type: 'NSEC', data: { rrtypes: ['A'] } },
  ]);
  expect(nextWakeOf(hostAt(network, 0).responder as Responder)).toBe(Infinity);
});

test('one of three peers answers a query, in any spelling, and the next if the first is silent', () => {
  const network = settled(3);
  expect(ask(network, query('AAAA', 'Blog.LOCAL'), 5_353, 2_000).map(({ from }) => from)).toEqual([
    '10.0.0.1',
  ]);
  hostAt(network, 0).responder = null;
  expect(ask(network, query())[0]?.from).toBe('10.0.0.2');
  expect(ask(network, query('A', 'other.local'))).toEqual([]);
});

test('answers an ordinary DNS client by unicast, with its id and a short lifetime', () => {
  const network = settled();
  expect(ask(network, query(), 40_000)).toMatchObject([
    {
      to: { port: 40_000 },
      packet: { id: 7, questions: [{ name: BLOG }], answers: [{ ttl: 10, flush: false }] },
    },
  ]);
  expect(ask(network, query('AAAA'), 40_000)[0]?.packet).toMatchObject({
    answers: [],
    additionals: [{ type: 'NSEC' }],
  });
});

test('answers by unicast on request, unless the last multicast is old', () => {
  const network = settled();
  const bytes = dnsPacket.encode({ questions: [{ name: BLOG, type: 'A', class: 'IN' }] });
  bytes[bytes.length - 2] = 0x80;
  network.run(10_000);
  expect(ask(network, bytes).map(({ to }) => to?.host)).toEqual([undefined]);
  expect(ask(network, bytes).map(({ to }) => to?.host)).toEqual(['10.0.0.99']);
});

test('leaves out an answer that the client knows, also from a second packet', () => {
  const network = settled();
  const { answers } = response('10.0.0.1', 20);
  expect(ask(network, { ...query(), answers })).toEqual([]);
  expect(ask(network, { ...query(), flags: dnsPacket.TRUNCATED_RESPONSE }, 5_353, 50)).toEqual([]);
  expect(ask(network, { answers })).toEqual([]);
  expect(ask(network, { ...query(), answers: response('10.0.0.1', 5).answers })).toHaveLength(1);
});

test('limits its responses to a flood of queries', () => {
  const network = settled();
  const flood = (port: number): number =>
    Array.from({ length: 300 }, () => ask(network, query(), port, 3)).flat().length;
  expect(flood(5_353)).toBe(1);
  network.run(5_000);
  expect(flood(40_000)).toBe(100);
});

test('yields a name that exists, reports it once, and takes it when its owner leaves', () => {
  const network = new HomeNetwork(1, 2);
  network.run(300);
  ask(network, response('10.0.0.99'), 5_353, 10_000);
  expect(about(network.sent)).toEqual([]);
  const problems = network.hosts.flatMap(({ responder }) => takenNames(responder as Responder, 'ash'));
  expect(problems.map(({ message }) => message)).toEqual([
    '"blog.local" does not lead to this cluster: 10.0.0.99 has that name on the network of "ash"',
  ]);
  expect(problems[0]?.remedy).toEqual({ type: 'rename_app', app: 'blog' });
  expect(network.cached('kith.local')).toEqual(['10.0.0.1']);
  ask(network, response('10.0.0.99', 0), 5_353, 10_000);
  expect(network.cached(BLOG)).toEqual(['10.0.0.1']);
  ask(network, probe('10.0.0.99'), 5_353, 2_000);
  expect([network.phases(BLOG), network.cached(BLOG)]).toEqual([['taken', 'taken'], []]);
});

test("defends its name against a newcomer, but not a host's name", () => {
  const network = new HomeNetwork(1);
  network.apps = ['blog', 'host1'];
  network.run(10_000);
  expect(about(ask(network, probe('10.0.0.99'), 5_353, 20))).toMatchObject([{ ttl: 30 }, { type: 'NSEC' }]);
  ask(network, probe('10.0.0.1', 'host1.local'));
  expect([network.phases(BLOG), network.phases('host1.local')]).toEqual([['held'], ['taken']]);
});

test.each([
  ['10.0.0.200', 'probing'],
  ['9.0.0.200', 'held'],
])('after a simultaneous probe with %s, it is %s', (address, phase) => {
  const network = new HomeNetwork(1);
  network.run(260);
  ask(network, probe(address));
  expect(network.phases(BLOG)).toEqual([phase]);
});

test('probes again after a conflict, and slowly after many', () => {
  const network = settled();
  ask(network, response('10.0.0.1'), 5_353, 20);
  ask(network, response('10.0.0.99'), 40_000, 20);
  expect(network.phases(BLOG)).toEqual(['held']);
  ask(network, response('10.0.0.99'), 5_353, 20);
  expect(network.phases(BLOG)).toEqual(['probing']);
  for (let count = 0; count < 15; count += 1) ask(network, probe('10.0.0.200'), 5_353, 20);
  expect(network.run(4_900)).toEqual([]);
  expect(network.run(200)).toHaveLength(1);
});

test("prefers the app's address, then the cluster's, then a host that has the cluster's ports and is not draining", () => {
  const network = settled(3);
  const after = (index: number, facts: SimHost['facts']): readonly string[] => {
    hostAt(network, index).facts = facts;
    network.tellAll();
    network.run(5_000);
    return network.cached(BLOG);
  };
  expect(after(0, { draining: true })).toEqual(['10.0.0.2']);
  expect(after(2, { webPorts: [80, 443], hosts: ['192.168.9.3', '10.0.0.3', 'fd00::3'] })).toEqual([
    '10.0.0.3',
    'fd00::3',
  ]);
  const all = [
    ['10.9.0.50', null],
    ['10.0.0.50', null],
    ['10.0.0.53', 'blog' as AppId],
  ] as const;
  network.addresses = new Map(all.map(([address, app]) => [address, { address, app }]));
  expect(
    after(0, { floating: { '10.9.0.50': { term: 1 }, '10.0.0.50': { term: 1 }, '10.0.0.53': {} } }),
  ).toEqual(['10.0.0.50']);
  expect(after(1, { floating: { '10.0.0.53': { term: 1 } } })).toEqual(['10.0.0.53']);
  expect(network.cached('kith.local')).toEqual(['10.0.0.50']);
  network.apps = [];
  expect(after(1, {})).toEqual([]);
});

test('announces 500 apps in small packets', () => {
  const network = new HomeNetwork(1);
  network.apps = Array.from({ length: 500 }, (_, index) => `app-${index}`);
  const sent = network.run(2_500);
  expect(Math.max(...sent.map(({ packet }) => dnsPacket.encodingLength(packet)))).toBeLessThanOrEqual(1_200);
  expect(network.cached('app-499.local')).toEqual(['10.0.0.1']);
});

test('survives damaged packets', () => {
  const network = settled();
  const whole = [query(), probe('10.0.0.99'), ...network.sent.map(({ packet }) => packet)].map((each) =>
    dnsPacket.encode(each),
  );
  expect(parseMessage(Buffer.from('000000000001000000000000c00c00010001', 'hex'))).toBeNull();
  for (let count = 0; count < 1_000; count += 1) {
    const bytes = Buffer.from(whole[count % whole.length] ?? []);
    bytes[Math.floor(network.draw() * bytes.length)] = network.draw() * 256;
    ask(
      network,
      bytes.subarray(0, count % 5 === 0 ? network.draw() * bytes.length : undefined),
      5_353 + (count % 3),
      20,
    );
  }
  network.run(70_000);
  expect(network.resolve(BLOG)).toEqual(['10.0.0.1']);
});

test('of two clusters that meet, one keeps each name', () => {
  for (const seed of SEEDS) {
    const network = new HomeNetwork(seed, 2);
    const others = [network.add('theirs'), network.add('theirs')];
    for (const host of others) {
      host.side = seed % 2;
      network.boot(host);
    }
    network.tellAll();
    network.run(10_000);
    for (const host of others) host.side = 0;
    ask(network, query(), 5_353, 130_000);
    expect(network.phases(BLOG).join(), `seed ${seed}`).toMatch(
      /^(held,held,taken,taken|taken,taken,held,held)$/,
    );
  }
});

test('through power cuts, splits and lost packets, peers never yield to each other, and names follow a live host', () => {
  for (const seed of SEEDS) {
    const network = new HomeNetwork(seed, 4);
    for (let round = 0; round < 12; round += 1) {
      network.loss = network.draw() < 0.5 ? 0.3 : 0;
      const host = hostAt(network, Math.floor(network.draw() * 4));
      if (host.responder === null) network.boot(host);
      else if (network.draw() < 0.5 || network.phases(BLOG).length === 1) host.side = 1 - host.side;
      else host.responder = null;
      network.tellAll(1_500);
      ask(network, query(), 5_353, network.draw() * 4_000);
      expect(network.phases(BLOG), `seed ${seed}`).not.toContain('taken');
    }
    network.loss = 0;
    for (const host of network.hosts) host.side = 0;
    network.tellAll(1_500);
    network.run(35_000);
    for (const host of network.hosts.filter(({ responder }) => responder !== null)) {
      expect(network.resolve(BLOG), `seed ${seed}`).toEqual([host.address]);
      host.responder = null;
      network.tellAll(500);
      network.run(3_000);
    }
  }
});
