import { expect, test } from 'vitest';
import type { PeerFacts } from '../../src/facts.ts';
import { addressRecords, readAddressRecords } from '../../src/peer/address-book.ts';
import { portTarget, routerPlaces } from '../../src/peer/routes/reach.ts';
import { type Bench, benches, meet, only, wholeFacts } from './builders.ts';

/** The facts that `from` would publish if it listened on all interfaces and had these addresses. */
function moved(from: Bench, counter: number, ...hosts: string[]): PeerFacts {
  const main = hosts[0] ?? '127.0.0.1';
  return {
    ...from.state.own,
    counter,
    addrs: {
      mesh: [...hosts, '127.0.0.1'].map((host) => `/ip4/${host}/tcp/6001`),
      api: `${main}:5001`,
      http: `${main}:8001`,
      proxy: `${main}:7001`,
    },
    hosts,
  };
}

/** Two linked hosts on one network. The first receives the addresses of the second. */
function pair(): [Bench, Bench] {
  const [a, b] = benches(2) as [Bench, Bench];
  for (const [bench, host] of [
    [a, '10.0.0.1'],
    [b, '10.0.0.2'],
  ] as const) {
    const { addrs, hosts } = moved(bench, 0, host);
    bench.step({ tag: 'addresses', reach: { addrs, hosts } });
    bench.run(1_000);
  }
  meet(a, b);
  return [a, b];
}

const hear = (at: Bench, from: Bench, record: PeerFacts): void => void at.hear(from, wholeFacts(record));
const known = (at: Bench, of: Bench): string[] =>
  (at.state.addresses.get(of.id) ?? []).map(({ addr }) => addr.split('/')[2] ?? '');
const places = (at: Bench, of: Bench): string[] => {
  const facts = at.state.facts.get(of.id);
  return facts === undefined ? [] : routerPlaces(at.state, facts).map(({ host, port }) => `${host}:${port}`);
};

test('publishes a new address immediately', () => {
  const [a] = pair();
  const { addrs } = moved(a, 0, '10.0.0.77');
  a.step({ tag: 'addresses', reach: { addrs, hosts: ['10.0.0.77'] } });
  const records = only(a.run(100), 'gossip').map(
    ({ message }) => message.t === 'facts-delta' && message.delta.set,
  );
  expect(records).toMatchObject([{ addrs, hosts: ['10.0.0.77'] }]);
});

test("keeps a host's known addresses while it advertises only loopback", () => {
  const [a, b] = pair();
  a.step({ tag: 'connected', peer: b.id, end: { host: '10.0.0.2', port: 6_001 } });
  hear(a, b, moved(b, 1_000, '10.0.0.2'));
  hear(a, b, moved(b, 1_001));
  expect(known(a, b)).toEqual(['10.0.0.2']);
  expect(places(a, b)).toEqual(['10.0.0.2:7001']);
});

test('puts a new address first and keeps the earlier ones', () => {
  const [a, b] = pair();
  hear(a, b, moved(b, 1_000, '10.0.0.2'));
  hear(a, b, moved(b, 1_001, '10.0.0.9'));
  expect(known(a, b)).toEqual(['10.0.0.9', '10.0.0.2']);
  const told = only(a.effects, 'members')
    .at(-1)
    ?.members.find(({ peer }) => peer === b.id);
  expect(told?.addrs).toEqual(['/ip4/10.0.0.9/tcp/6001', '/ip4/10.0.0.2/tcp/6001']);
});

test('keeps the addresses that worked most recently when there are too many', () => {
  const [a, b] = pair();
  a.step({ tag: 'connected', peer: b.id, end: { host: '10.9.9.9', port: 6_001 } });
  for (let n = 1; n <= 50; n += 1) hear(a, b, moved(b, 1_000 + n, `10.1.0.${n}`));
  expect(known(a, b)).toHaveLength(14);
  expect(known(a, b).slice(0, 2)).toEqual(['10.1.0.50', '10.9.9.9']);
});

test('routers try the address of the mesh link first, then all others', () => {
  const [a, b] = pair();
  hear(a, b, moved(b, 1_000, '10.0.0.2', '100.64.0.2'));
  expect(places(a, b)).toEqual(['10.0.0.2:7001', '100.64.0.2:7001']);
  a.step({ tag: 'connected', peer: b.id, end: { host: '100.64.0.2', port: 6_001 } });
  expect(places(a, b)).toEqual(['100.64.0.2:7001', '10.0.0.2:7001']);
  // The connection comes through a NAT, so its source address may not accept connections.
  a.step({ tag: 'connected', peer: b.id, end: { host: '203.0.113.7', port: null } });
  expect(places(a, b)).toEqual(['10.0.0.2:7001', '100.64.0.2:7001', '203.0.113.7:7001']);
});

test('routers use the forwarded port where there is one', () => {
  const [a, b] = pair();
  const facts = moved(b, 1_000, '10.0.0.2', 'home.example.org');
  hear(a, b, { ...facts, forwarded: { 'home.example.org': 17_001 } });
  expect(places(a, b)).toEqual(['10.0.0.2:7001', 'home.example.org:17001']);
});

test('probes a lost peer only where it was reached before, since an unrelated host could refuse', () => {
  const [a, b] = pair();
  a.step({ tag: 'connected', peer: b.id, end: { host: '203.0.113.7', port: null } });
  hear(a, b, moved(b, 1_000, '192.168.1.5'));
  expect(portTarget(a.state, b.id)).toBeNull();
  a.step({ tag: 'connected', peer: b.id, end: { host: '192.168.1.5', port: null } });
  expect(portTarget(a.state, b.id)).toMatchObject({ agent: { host: '192.168.1.5', port: 6_001 } });
});

test('probes a lost peer behind a NAT only at its forwarded ports', () => {
  const [a, b] = pair();
  const facts = moved(b, 1_000, '192.168.1.5', 'home.example.org');
  hear(a, b, { ...facts, forwarded: { 'home.example.org': 17_001 } });
  a.step({ tag: 'connected', peer: b.id, end: { host: 'home.example.org', port: 16_001 } });
  expect(portTarget(a.state, b.id)).toMatchObject({
    agent: { host: 'home.example.org', port: 16_001 },
    router: { host: 'home.example.org', port: 17_001 },
  });
});

test('agents on the same host find each other over loopback', () => {
  const [a, b] = pair();
  a.step({ tag: 'connected', peer: b.id, end: { host: '10.0.0.1', port: null } });
  hear(a, b, moved(b, 1_000, '10.0.0.1'));
  expect(known(a, b)).toEqual(['10.0.0.1', '127.0.0.1']);
});

test('stores the address book with dates in a separate record', () => {
  const [a, b] = pair();
  const book = new Map([[b.id, [{ addr: '/ip4/10.0.0.2/tcp/6001', workedAt: 5 }]]]);
  const { addresses, addressDates } = addressRecords(book);
  expect(addresses).toEqual({ [b.id]: ['/ip4/10.0.0.2/tcp/6001'] });
  expect(readAddressRecords(addresses, addressDates)).toEqual(book);
  expect(readAddressRecords(addresses, undefined).get(b.id)?.[0]?.workedAt).toBe(0);
  expect(readAddressRecords(null, null).get(a.id)).toBeUndefined();
});

test('links to known addresses share one write of their dates', () => {
  const [a, ...others] = benches(4) as [Bench, ...Bench[]];
  const linkAll = (): void => {
    for (const [i, { id }] of others.entries())
      a.step({ tag: 'connected', peer: id, end: { host: `10.0.0.${i + 2}`, port: 6_001 } });
  };
  linkAll();
  a.mono += 7_200_000;
  a.effects = [];
  linkAll();
  a.run(10_000);
  expect(only(a.effects, 'persist').filter(({ records }) => 'addressDates' in records)).toHaveLength(1);
});
