import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { PeerId } from '../../../src/ids.ts';
import { nextMembershipWake } from '../../../src/hosts/membership/membership.ts';
import { MembershipNet } from './membership-net.ts';

const REFUSED = { agent: 'refused', router: 'refused' } as const;
const RESTARTING = { agent: 'refused', router: 'open' } as const;

function healthyNet(size: number, seed = 1): MembershipNet {
  const net = new MembershipNet(size, seed);
  net.runUntil(() => net.isWhole(), 2_000);
  net.run(1_000);
  return net;
}

const others = (net: MembershipNet, of: PeerId) => net.ids.filter((peer) => peer !== of);
const allSay = (net: MembershipNet, of: PeerId, verdict: string) => () =>
  others(net, of).every((by) => net.verdict(of, by) === verdict);

test('connected peers keep seeing each other as alive', () => {
  const net = healthyNet(5);
  net.run(60_000);
  expect(net.isWhole()).toBe(true);
});

test('a member that never connects is unreachable, then down if no peer can reach it', () => {
  const net = new MembershipNet(3);
  const [a, b] = [net.peer(0), net.peer(1)];
  const lost = net.peer(2);
  net.silence(lost);
  expect(net.verdict(lost, a)).toBe('unreachable');
  net.runUntil(() => net.verdict(lost, a) === 'down' && net.verdict(lost, b) === 'down', 15_000);
  expect(net.verdict(b, a)).toBe('alive');
});

test('an idle cluster costs each peer about four messages a second, however large it is', () => {
  for (const size of [2, 5, 40]) {
    const net = healthyNet(size);
    net.run(5_000);
    const before = net.sent;
    net.run(10_000);
    expect((net.sent - before) / size / 10).toBeLessThan(4.5);
  }
});

test('peers that link slowly after a power cut do not accuse each other', () => {
  const net = new MembershipNet(20, 1, 30_000);
  net.run(31_000);
  expect(net.isWhole()).toBe(true);
  expect(net.ids.filter((peer) => net.state(peer).incarnation > 1)).toEqual([]);
});

test.for([
  { size: 6, linkingMs: 2_000, atMs: 1_000, withinMs: 4_000 },
  { size: 10, linkingMs: 10_000, atMs: 3_000, withinMs: 3_500 },
  { size: 20, linkingMs: 10_000, atMs: 3_000, withinMs: 4_500 },
])(
  'while $size peers make their first links, a silent or frozen one is down within $withinMs ms',
  ({ size, linkingMs, atMs, withinMs }) => {
    for (const port of ['timeout', 'open'] as const)
      for (const seed of [1, 2]) {
        const net = new MembershipNet(size, seed, linkingMs);
        net.run(atMs);
        net.silence(net.peer(1));
        net.setPorts(net.peer(1), { agent: port, router: port });
        expect(net.runUntil(allSay(net, net.peer(1), 'down'), 30_000)).toBeLessThanOrEqual(withinMs);
      }
  },
);

test('a frozen agent whose port is open becomes down for a peer that never had a link to it', () => {
  const net = healthyNet(5);
  const [restarted, frozen] = [net.peer(0), net.peer(1)];
  net.kill(frozen, { agent: 'open', router: 'open' });
  net.run(20_000);
  net.restart(restarted);
  net.event(restarted, { tag: 'hearsay', peer: frozen, incarnation: 1 });
  net.runUntil(() => net.verdict(frozen, restarted) === 'down', 25_000);
  expect(net.verdict(net.peer(2), restarted)).toBe('alive');
});

test.for([
  [2, 2, 3_000],
  [3, 3, 3_000],
  [4, 4, 3_000],
  [5, 5, 3_000],
  [3, 6, 3_000],
  [3, 10, 3_000],
] as const)(
  'with %i of %i peers on, one that has just restarted helps to find a frozen agent',
  ([on, size, ms]) => {
    const net = healthyNet(size);
    for (const peer of net.ids.slice(on)) net.kill(peer, REFUSED);
    net.run(10_000);
    const [restarted, frozen] = [net.peer(0), net.peer(1)];
    net.kill(frozen, { agent: 'open', router: 'open' });
    net.kill(restarted, RESTARTING);
    net.run(50);
    net.restart(restarted);
    net.event(restarted, { tag: 'hearsay', peer: frozen, incarnation: 1 });
    expect(net.runUntil(() => net.verdict(frozen, restarted) === 'down', 25_000)).toBeLessThanOrEqual(ms);
  },
);

test('two peers stop gossiping while the third stays off', () => {
  const net = healthyNet(3);
  net.kill(net.peer(2), REFUSED);
  net.run(10_000);
  const before = net.sent;
  net.run(10_000);
  expect(net.sent - before).toBeLessThanOrEqual(44);
});

test.for([
  [6, 'overloaded', [1, 2, 3]],
  [10, 'overloaded', [1, 2, 3]],
  [17, 'idle', [1]],
] as const)('if %i %s peers start in a slow LAN, a silent one is down within 7 s', ([size, load, seeds]) => {
  for (const seed of seeds) {
    const net = new MembershipNet(size, seed, 5_000);
    net.run(6_000);
    for (const by of net.ids) for (const peer of others(net, by)) net.event(by, { tag: 'onLan', peer });
    net.latencyMs = 700;
    net.isOverloaded = load === 'overloaded';
    net.run(14_000);
    net.silence(net.peer(1));
    expect(net.runUntil(allSay(net, net.peer(1), 'down'), 30_000)).toBeLessThanOrEqual(7_000);
  }
});

test('20 overloaded peers that answer late after a power cut cause no flood of probes, and still find a dead host', () => {
  const net = new MembershipNet(20, 1, 5_000);
  net.run(6_000);
  for (const by of net.ids) for (const peer of others(net, by)) net.event(by, { tag: 'onLan', peer });
  net.latencyMs = 700;
  net.isOverloaded = true;
  net.run(30_000);
  const before = net.sent;
  net.run(20_000);
  expect((net.sent - before) / net.ids.length / 20).toBeLessThan(6);
  net.latencyMs = 1;
  net.silence(net.peer(1));
  net.runUntil(allSay(net, net.peer(1), 'down'), 30_000);
});

test.for([3, 6, 10])(
  'in a LAN of %i peers with round trips of 1.4 s, a silent host is down within 7.5 s',
  (size) => {
    for (const seed of [1, 2, 3]) {
      const net = new MembershipNet(size, seed);
      for (const by of net.ids) for (const peer of others(net, by)) net.event(by, { tag: 'onLan', peer });
      net.run(3_000);
      net.latencyMs = 700;
      net.run(20_000);
      net.silence(net.peer(1));
      expect(net.runUntil(allSay(net, net.peer(1), 'down'), 30_000)).toBeLessThanOrEqual(7_500);
    }
  },
);

test('a killed peer is unreachable at once, and gone when two peers find its ports closed', () => {
  for (const size of [3, 5, 20]) {
    const net = healthyNet(size);
    const victim = net.peer(1);
    net.kill(victim, REFUSED);
    net.run(11);
    expect(others(net, victim).map((by) => net.verdict(victim, by))).not.toContain('alive');
    expect(net.runUntil(allSay(net, victim, 'gone'), 2_000)).toBeLessThan(600);
  }
});

test('one port check is enough proof in a cluster of two', () => {
  const net = healthyNet(2);
  net.kill(net.peer(1), REFUSED);
  expect(net.runUntil(() => net.verdict(net.peer(1), net.peer(0)) === 'gone', 1_000)).toBeLessThan(50);
});

test('one port check is not enough proof in a larger cluster', () => {
  const net = healthyNet(4);
  const [a, b] = [net.peer(0), net.peer(1)];
  net.setPorts(b, REFUSED);
  net.unlink(a, b);
  net.run(300);
  expect(net.verdict(b, a)).toBe('unreachable');
  net.run(20_000);
  // Only this one link is broken. The other peers still reach b, so it is never down.
  expect(net.verdict(b, a)).toBe('unreachable');
  expect(net.verdict(b, net.peer(2))).toBe('alive');
  net.setPorts(b, { agent: 'open', router: 'open' });
  net.link(a, b);
  net.runUntil(() => net.isWhole(), 1_000);
});

test('a peer whose router outlives its agent is restarting for 30 s, then down', () => {
  const net = healthyNet(4);
  const victim = net.peer(2);
  net.kill(victim, RESTARTING);
  net.runUntil(allSay(net, victim, 'restarting'), 500);
  net.run(29_000);
  expect(allSay(net, victim, 'restarting')()).toBe(true);
  net.runUntil(allSay(net, victim, 'down'), 2_000);
});

test('a restarting peer is gone soon after its router dies too', () => {
  const net = healthyNet(4);
  const victim = net.peer(2);
  net.kill(victim, RESTARTING);
  net.runUntil(allSay(net, victim, 'restarting'), 500);
  net.run(3_000);
  net.setPorts(victim, REFUSED);
  net.runUntil(allSay(net, victim, 'gone'), 800);
});

test('an agent that returns within 30 s is alive again', () => {
  const net = healthyNet(4);
  const victim = net.peer(2);
  net.kill(victim, RESTARTING);
  net.run(5_000);
  net.restart(victim);
  net.runUntil(() => net.isWhole(), 500);
});

test('a host that loses power is unreachable in about a second, and down in a few seconds', () => {
  for (const [size, unreachableMs, downMs] of [
    [3, 2_500, 6_000],
    [10, 2_500, 6_000],
    [40, 4_000, 9_000],
  ] as const) {
    const net = healthyNet(size, size);
    const victim = net.peer(1);
    net.silence(victim);
    const seen = net.runUntil(
      () => others(net, victim).every((by) => net.verdict(victim, by) !== 'alive'),
      10_000,
    );
    expect(seen).toBeLessThan(unreachableMs);
    const dead = seen + net.runUntil(allSay(net, victim, 'down'), 20_000);
    expect(dead).toBeGreaterThan(2_000);
    expect(dead).toBeLessThan(downMs);
  }
});

test('a silently isolated peer detects the partition about as fast as the other peers', () => {
  for (const [size, seeds] of [
    [3, 5],
    [5, 5],
    [10, 2],
    [25, 1],
  ] as const) {
    for (let seed = 1; seed <= seeds; seed += 1) {
      const net = healthyNet(size, seed);
      const victim = net.peer(1);
      const seesAll = (isSo: (verdict: string) => boolean) => () =>
        others(net, victim).every((of) => isSo(net.verdict(of, victim)));
      net.partition([victim], others(net, victim));
      const seen = net.runUntil(
        seesAll((verdict) => verdict !== 'alive'),
        20_000,
      );
      expect(seen).toBeLessThan(3_000);
      const dead = net.runUntil(
        seesAll((verdict) => verdict === 'down'),
        40_000,
      );
      expect(seen + dead).toBeLessThan(10_000);
    }
  }
});

test('a minority of two sees the others as down within ten seconds', () => {
  const net = healthyNet(5, 3);
  const [left, right] = [net.ids.slice(0, 2), net.ids.slice(2)];
  net.partition(left, right);
  net.runUntil(() => left.every((by) => right.every((of) => net.verdict(of, by) === 'down')), 10_000);
  expect(net.verdict(net.peer(0), net.peer(1))).toBe('alive');
});

test('a peer wrongly declared down refutes the rumour and is seen as alive again', () => {
  const net = healthyNet(5);
  const victim = net.peer(3);
  net.partition([victim], others(net, victim));
  net.runUntil(allSay(net, victim, 'down'), 30_000);
  net.heal();
  net.runUntil(() => net.isWhole(), 5_000);
  expect(net.state(victim).incarnation).toBeGreaterThan(1);
});

test('a peer that died comes back with its next incarnation', () => {
  const net = healthyNet(4);
  const victim = net.peer(0);
  net.kill(victim, REFUSED);
  net.runUntil(allSay(net, victim, 'gone'), 2_000);
  net.run(60_000);
  net.restart(victim);
  expect(net.runUntil(() => net.isWhole(), 1_000)).toBeLessThan(300);
});

test('a peer accuses no other peer after its own event loop stalls', () => {
  const net = healthyNet(6);
  const slow = net.peer(0);
  net.stall(slow, 1_800);
  net.run(10_000);
  for (const of of others(net, slow)) for (const by of net.ids) expect(net.verdict(of, by)).toBe('alive');
  expect(net.isWhole()).toBe(true);
});

test('a peer that leaves is gone at once, and alive again when it returns', () => {
  const net = healthyNet(4);
  const leaver = net.peer(1);
  net.event(leaver, { tag: 'leave' });
  net.runUntil(allSay(net, leaver, 'gone'), 20);
  net.kill(leaver, REFUSED);
  net.run(5_000);
  net.restart(leaver);
  net.runUntil(() => net.isWhole(), 1_000);
});

test('drops the verdict, rumours and probes of a removed member', () => {
  const net = healthyNet(3);
  const [a, , c] = net.ids as readonly [PeerId, PeerId, PeerId];
  net.silence(c);
  net.run(1_000);
  net.event(a, { tag: 'members', peers: net.ids.slice(0, 2) });
  expect(net.verdict(c, a)).toBe('gone');
  const state = net.state(a);
  expect([...state.members.keys(), ...state.rumours.keys()]).not.toContain(c);
  expect(state.probes.some((probe) => probe.target === c)).toBe(false);
});

test('declares no peer down at 10% message loss', () => {
  const net = healthyNet(8, 7);
  net.lossRate = 0.1;
  for (let turn = 0; turn < 120; turn += 1) {
    net.run(500);
    for (const by of net.ids) for (const of of net.ids) expect(net.verdict(of, by)).not.toBe('down');
  }
  net.lossRate = 0;
  net.runUntil(() => net.isWhole(), 10_000);
});

test('all running peers see each other as alive after any sequence of faults heals', () => {
  const fault = fc.record({
    kind: fc.constantFrom('kill', 'silence', 'unlink', 'partition', 'stall', 'restart'),
    a: fc.nat(4),
    b: fc.nat(4),
    ms: fc.integer({ min: 10, max: 8_000 }),
  });
  fc.assert(
    fc.property(fc.integer(), fc.array(fault, { maxLength: 8 }), (seed, faults) => {
      const net = healthyNet(5, seed);
      const down = new Set<PeerId>();
      for (const { kind, a, b, ms } of faults) {
        const [one, two] = [net.peer(a), net.peer(b)];
        if (kind === 'stall') net.stall(one, ms);
        if (kind === 'partition') net.partition([one], others(net, one));
        if (kind === 'unlink' && one !== two) net.unlink(one, two, 5);
        if ((kind === 'kill' || kind === 'silence') && !down.has(one)) {
          down.add(one);
          if (kind === 'kill') net.kill(one, REFUSED);
          else net.silence(one);
        }
        if (kind === 'restart' && down.delete(one)) net.restart(one);
        net.run(ms);
      }
      net.heal();
      for (const peer of down) net.boot(peer);
      for (const x of net.ids) for (const y of net.ids) if (x < y) net.link(x, y);
      net.runUntil(() => net.isWhole(), 20_000);
    }),
    { seed: 1, numRuns: 40 },
  );
});

test('never schedules a wake-up in the past', () => {
  const net = healthyNet(3);
  for (let turn = 0; turn < 200; turn += 1) {
    net.run(50);
    for (const peer of net.ids) expect(nextMembershipWake(net.state(peer))).toBeGreaterThan(net.now - 1);
  }
});
