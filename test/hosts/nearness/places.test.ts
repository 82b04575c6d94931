import { ENGINES } from '../../../src/lib/databases/engines.ts';
import type { networkInterfaces } from 'node:os';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isOnLan } from '../../../agent/hosts/mesh/is-on-lan.ts';
import { chooseHost } from '../../../src/data/databases/setup/choose-host.ts';
import type { PeerFacts, Verdict } from '../../../src/facts.ts';
import type { PeerId } from '../../../src/ids.ts';
import { bestFirst, nearTo } from '../../../src/hosts/nearness/best-first.ts';
import { judgeLink } from '../../../src/hosts/nearness/judge-link.ts';
import { ANYWHERE } from '../../../src/hosts/nearness/near-app.ts';
import { areNear, peersByPlace, placesOf } from '../../../src/hosts/nearness/places.ts';
import { preferNear } from '../../../src/network/routing/choose.ts';
import type { RouteTarget } from '../../../src/network/routing/table.ts';

const id = (name: string) => name as PeerId;

function member(name: string, near?: readonly string[], verdict: Verdict = 'alive') {
  const capacity = { memoryMiB: name === 'vps' ? 16_000 : 2_000 };
  const facts = { peer: name, name, near, capacity, dynos: [] } as unknown as PeerFacts;
  return { peer: id(name), verdict, facts };
}

const HOME = [member('h1', ['h2']), member('h2', ['h1']), member('vps', [])];

test('one peer that finds all others slow does not divide the cluster', () => {
  expect(placesOf([member('pi', []), member('a'), member('b')]).size).toBe(0);
});

test('an unmeasured peer is near all, and ranks between near and far peers', () => {
  const peers = [...HOME, member('fresh')];
  const places = placesOf(peers);
  expect(HOME.every(({ peer }) => areNear(places, peer, id('fresh')))).toBe(true);
  expect(bestFirst(peers, [nearTo(places, [id('h2')])])).toEqual(['h1', 'h2', 'fresh', 'vps']);
});

test('the outdated list of a dead peer does not join two places', () => {
  const places = placesOf([...HOME, member('h3', ['h1', 'vps'], 'down')]);
  expect(peersByPlace(places)).toEqual([['h1', 'h2', 'h3'], ['vps']]);
});

test('the order of the members does not matter', () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const one = (name: string) =>
    fc
      .tuple(fc.subarray([...names, 'removed'], { maxLength: 2 }), fc.constantFrom<Verdict>('alive', 'down'))
      .map(([near, verdict]) => member(name, near, verdict));
  fc.assert(
    fc.property(fc.tuple(...names.map(one)), (members) => {
      expect(placesOf(members.toReversed())).toEqual(placesOf(members));
    }),
    { seed: 1 },
  );
});

test('short lists group 1,000 peers', () => {
  const members = Array.from({ length: 1_000 }, (_, n) => member(`p${n}`, [`p${n % 4}`, `p${(n % 4) + 4}`]));
  expect(peersByPlace(placesOf(members)).map(({ length }) => length)).toEqual([250, 250, 250, 250]);
});

test.each([
  ['far', 4, 1, 'near'],
  ['unknown', 400, 10, 'unknown'],
  ['unknown', 40, 16, 'far'],
  ['unknown', 12, 16, 'unknown'],
  ['near', 40, 16, 'unknown'],
  ['near', 12, 60, 'far'],
] as const)('a link that was %s, with at least %d ms in %d samples, is %s', (before, ms, samples, found) => {
  expect(judgeLink(before, ms, samples)).toBe(found);
});

test('cable and Wi-Fi lead to a local network, and tunnels do not', () => {
  const mac = '02:00:00:00:00:01';
  const interfaces = {
    wlan0: [
      { mac, cidr: '192.168.1.5/24' },
      { mac, cidr: 'fd00::5/64' },
    ],
    wg0: [{ mac: '00:00:00:00:00:00', cidr: '10.8.0.5/24' }],
    ztabc: [{ mac, cidr: '10.9.0.5/24' }],
  } as unknown as ReturnType<typeof networkInterfaces>;
  const local = ['127.0.0.2', '192.168.1.9', 'fd00::9'];
  const others = ['192.168.2.9', '10.8.0.9', '10.9.0.9', 'example.org'];
  expect([...local, ...others].filter((host) => isOnLan(host, interfaces))).toEqual(local);
});

test('a new server goes where its follower can be near, unless the app is bound elsewhere', () => {
  const hosts = HOME.map(({ facts }) => ({ facts, hasPrograms: true }));
  const places = placesOf(HOME);
  const atVps = nearTo(places, [id('vps')]);
  expect(chooseHost(ENGINES.redis, hosts)).toBe('vps');
  expect(chooseHost(ENGINES.redis, hosts, undefined, { ...ANYWHERE, places, running: atVps })).toBe('h1');
  expect(chooseHost(ENGINES.redis, hosts, undefined, { ...ANYWHERE, places, bound: atVps })).toBe('vps');
});

test('a new server does not follow its app to a host that could have no follower', () => {
  const hosts = HOME.map(({ peer, facts }) => ({
    facts: { ...facts, arch: peer === 'vps' ? 'arm64' : 'x64' },
    hasPrograms: true,
  }));
  const places = placesOf(HOME);
  const bound = nearTo(places, [id('vps')]);
  expect(chooseHost(ENGINES.redis, hosts, undefined, { ...ANYWHERE, places, bound })).toBe('h1');
});

test('far dynos get requests only when no near one has room', () => {
  const [near, far] = [{ name: 'web.1' } as RouteTarget, { name: 'web.2', isFar: true } as RouteTarget];
  expect(preferNear([near, far], () => 1, 2)).toEqual([near]);
  expect(preferNear([near, far], () => 2, 2)).toEqual([near, far]);
  expect(preferNear([far], () => 0, 2)).toEqual([far]);
});
