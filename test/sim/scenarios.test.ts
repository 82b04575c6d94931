import { expect, test } from 'vitest';
import type { VolumeId } from '../../src/ids.ts';
import { homeKey, rendezvousOrder } from '../../src/ledger/home.ts';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

test('converges after both sides of a 2/3 partition write the same key, name and app', () => {
  const stage = new Stage(5);
  const app = stage.deployed('blog', 2);
  const [a, b, c] = [stage.peer(0), stage.peer(1), stage.peer(2)];
  stage.split([a, b]);
  stage.run(10_000);
  stage.set(a, app, 'SIDE', 1);
  stage.set(c, app, 'SIDE', 2);
  stage.set(a, app, 'LEFT', 3);
  const left = stage.create(a, 'shop');
  const right = stage.create(c, 'shop');
  stage.run(2_000);
  stage.heal();
  const heads = () => stage.peers.map((peer) => stage.app(peer, app).heads.length);
  stage.until('all see one head', () => heads().every((count) => count === 1), 20_000);
  stage.run(10_000);
  for (const peer of stage.peers) {
    expect([stage.value(peer, app, 'SIDE'), stage.value(peer, app, 'LEFT')]).toEqual([2, 3]);
    const names = [left, right].map((id) => stage.app(peer, id).name);
    expect(names).toContain('shop');
    expect(names.filter((name) => /^shop-\w{4}$/.test(name))).toHaveLength(1);
    expect(names).toEqual([left, right].map((id) => stage.app(a, id).name));
    const merges = [...stage.app(peer, app).releases.values()].filter(({ cause }) => cause === 'merge');
    expect(merges).toHaveLength(1);
  }
});

test('restores the formation without duplicates after all hosts restart in a different order', () => {
  const stage = new Stage(5);
  const app = stage.deployed('blog', 6);
  for (const peer of stage.peers) peer.crash('power-off');
  stage.run(5_000);
  const before = stage.starts();
  for (const n of [3, 0, 4, 2, 1]) {
    stage.peer(n).start();
    stage.run(400);
  }
  const ms = stage.until('six dynos are up', () => stage.up(app).length === 6, 20_000);
  expect(ms).toBeLessThan(10_000);
  stage.run(60_000);
  // The first hosts to boot take all the slots, and a few then move to the others.
  expect(stage.starts() - before).toBeLessThanOrEqual(10);
  expect(new Set(stage.up(app).map((line) => line.split(' ')[1])).size).toBe(6);
});

test('one host that boots alone starts the web dynos from its own disk', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 4);
  for (const peer of stage.peers) peer.crash('power-off');
  stage.run(60_000);
  stage.peer(2).start();
  // Allows for the boot grace period, the suspicion timeout, the tripled web delay and takeover in quarters.
  const first = stage.until('one dyno is up', () => stage.up(app).length > 0, 60_000);
  expect(first).toBeLessThan(20_000);
  stage.until('all dynos are up', () => stage.up(app).length === 4, 180_000);
});

test('a clock that is an hour ahead neither overrides later writes nor advances other peers’ clocks', () => {
  const stage = new Stage(3);
  const app = stage.deployed('blog', 1);
  const [a, b] = [stage.peer(0), stage.peer(1)];
  a.wallSkewMs = 3_600_000;
  stage.set(a, app, 'KEY', 1);
  stage.run(1_000);
  stage.set(b, app, 'KEY', 2);
  stage.do(a, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 3 }] });
  stage.do(b, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 2 }] });
  stage.run(10_000);
  for (const peer of stage.peers) {
    expect(stage.value(peer, app, 'KEY')).toBe(2);
    expect([...stage.app(peer, app).formation.values()].map(({ quantity }) => quantity)).toContain(2);
  }
  expect(stage.up(app)).toHaveLength(2);
  expect(b.state.hlc.ms).toBeLessThanOrEqual(b.now().wall + 60_000);
});

test('keeps writes from both sides of a partition when one clock is an hour behind', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 1);
  const [a, d] = [stage.peer(0), stage.peer(3)];
  a.wallSkewMs = -3_600_000;
  stage.split([a, stage.peer(1)]);
  stage.run(8_000);
  stage.set(a, app, 'A', 1);
  stage.set(d, app, 'D', 1);
  stage.heal();
  stage.run(20_000);
  for (const peer of stage.peers) {
    expect([stage.value(peer, app, 'A'), stage.value(peer, app, 'D')]).toEqual([1, 1]);
  }
  stage.set(a, app, 'D', 2);
  stage.run(5_000);
  for (const peer of stage.peers) expect(stage.value(peer, app, 'D')).toBe(2);
});

test('an agent restart neither moves nor starts any dynos', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 8);
  const [places, starts] = [stage.up(app), stage.starts()];
  const peer = stage.peer(1);
  peer.crash('agent-down');
  stage.run(12_000);
  peer.start();
  stage.run(30_000);
  expect(stage.up(app)).toEqual(places);
  expect(stage.starts()).toBe(starts);
});

test('connection resets and a one-second network outage move no dynos', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 8);
  const [places, starts] = [stage.up(app), stage.starts()];
  for (const other of [0, 2, 3]) stage.sim.network.reset(stage.peer(1).peer, stage.peer(other).peer);
  stage.run(10_000);
  stage.split([stage.peer(2)]);
  stage.run(1_000);
  stage.heal();
  stage.run(30_000);
  expect(stage.up(app)).toEqual(places);
  expect(stage.starts()).toBe(starts);
});

test('replaces a killed host’s dynos within two seconds, and starts no duplicates when it returns', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 8);
  const lost = stage.peer(3);
  const held = stage.up(app).filter((line) => line.startsWith('p3 ')).length;
  const before = stage.starts();
  expect(held).toBe(2);
  lost.crash('host-down');
  const ms = stage.until('eight dynos are up', () => stage.up(app).length === 8, 10_000);
  expect(ms).toBeLessThan(2_500);
  stage.run(5_000);
  expect(stage.starts() - before).toBe(held);
  lost.start();
  stage.run(20_000);
  expect(stage.starts() - before).toBe(held);
  expect(stage.up(app)).toHaveLength(8);
});

test('replaces a silent host’s dynos within ten seconds', () => {
  const stage = new Stage(5);
  const app = stage.deployed('blog', 5);
  stage.peer(2).crash('power-off');
  expect(stage.until('five dynos are up', () => stage.up(app).length === 5, 30_000)).toBeLessThan(10_000);
});

test('starts each dyno of a new formation exactly once', () => {
  const stage = new Stage(5);
  const before = stage.starts();
  stage.deployed('blog', 10);
  stage.run(20_000);
  expect(stage.starts() - before).toBe(10);
});

test('the minority side of a partition takes over a quarter of the missing slots at a time', () => {
  const stage = new Stage(6);
  const app = stage.deployed('blog', 12);
  const minority = [stage.peer(0), stage.peer(1)];
  const before = minority.map((peer) => stage.starts(peer));
  stage.split(minority);
  stage.run(25_000);
  const taken = minority.reduce((sum, peer, n) => sum + stage.starts(peer) - (before[n] ?? 0), 0);
  expect(taken).toBe(2);
  stage.heal();
  stage.until('every slot runs once', () => stage.up(app).length === 12, 60_000);
});

test('writes once if the home peer dies before responding, and a retry with the Request-Id returns that release', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 1);
  const command = { type: 'config.patch', app, config: { KEY: Uint8Array.of(7) } } as const;
  const key = homeKey(stage.peer(0).state.fold.view, command) ?? '';
  const homeId = rendezvousOrder(
    key,
    stage.peers.map(({ peer }) => peer),
  )[0];
  const home = stage.peers.find(({ peer }) => peer === homeId) as SimPeer;
  const [asker, other] = stage.peers.filter((peer) => peer !== home) as [SimPeer, SimPeer];
  home.diskDelayMs = 5_000;
  const answer = stage.ask(asker, command, 'req-1');
  stage.run(100);
  home.crash('host-down');
  stage.until('the asker answers', () => answer() !== null, 15_000);
  expect(answer()).toMatchObject({ ok: true });
  stage.do(other, command, 'req-1');
  home.diskDelayMs = 1;
  home.start();
  stage.run(20_000);
  for (const peer of stage.peers) {
    const made = [...stage.app(peer, app).releases.values()].filter(({ cause }) => cause === 'config');
    expect(made).toHaveLength(1);
    expect(stage.value(peer, app, 'KEY')).toBe(7);
  }
});

test('concurrent writes in a connected cluster get release numbers without gaps or duplicates', () => {
  const stage = new Stage(5);
  const app = stage.create(stage.peer(0), 'blog');
  stage.run(1_000);
  const answers = [0, 1, 2, 3].flatMap((round) =>
    stage.peers.map((peer, n) =>
      stage.ask(peer, { type: 'config.patch', app, config: { [`K${n}`]: Uint8Array.of(round + 1) } }),
    ),
  );
  stage.until('all are answered', () => answers.every((answer) => answer() !== null), 10_000);
  stage.run(5_000);
  const numbers = [...stage.app(stage.peer(3), app).releases.values()].map(({ number }) => number);
  expect(numbers.sort((x, y) => x - y)).toEqual(Array.from({ length: 22 }, (_, n) => n + 1));
});

test('only one concurrent request for a name succeeds in a connected cluster', () => {
  const stage = new Stage(5);
  const answers = stage.peers.map((peer, n) =>
    stage.ask(peer, {
      type: 'app.create',
      app: `a0000000-0000-4000-8000-00000000000${n}` as never,
      name: 'blog',
      fallbackName: 'blog',
    }),
  );
  stage.until('all are answered', () => answers.every((answer) => answer() !== null), 10_000);
  expect(answers.filter((answer) => answer()?.ok === true)).toHaveLength(1);
});

test('a removed peer’s later writes are ignored, and it stops its dynos when it learns of the removal', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 4);
  const outcast = stage.peer(3);
  outcast.standing = 'removed';
  stage.split([outcast]);
  stage.run(10_000);
  stage.do(stage.peer(0), { type: 'member.remove', peer: outcast.peer });
  stage.set(outcast, app, 'EVIL', 1);
  stage.heal();
  stage.run(20_000);
  // A member that does not know of the removal yet may accept those ops and forward them.
  const ops = outcast.disk.all().map(({ bytes }) => bytes);
  stage.peer(0).dispatch({ tag: 'message', from: stage.peer(1).peer, message: { t: 'ops', ops: [...ops] } });
  stage.run(10_000);
  for (const n of [0, 1, 2]) {
    expect(stage.value(stage.peer(n), app, 'EVIL')).toBeUndefined();
    expect(verdictOf(stage.peer(n).state.membership, outcast.peer)).toBe('gone');
  }
  const taken = stage.up(app).filter((line) => !line.startsWith('p3 '));
  expect(taken).toHaveLength(4);
});

test('a peer that is removed while connected stops its dynos at once', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 4);
  const outcast = stage.peer(3);
  outcast.standing = 'removed';
  stage.do(stage.peer(0), { type: 'member.remove', peer: outcast.peer });
  stage.until('it runs nothing', () => outcast.runtime.processes.size === 0, 45_000);
  stage.until('the others run all', () => stage.up(app).length === 4, 10_000);
});

test('a peer restored from an old backup keeps writing, and both histories are kept', () => {
  const stage = new Stage(3);
  const app = stage.deployed('blog', 1);
  const peer = stage.peer(1);
  const restore = peer.disk.backup();
  const kept = stage.do(peer, {
    type: 'token.create',
    token: 't1',
    hash: 'h',
    user: 'a@b.c',
    description: '',
    scopes: ['global'],
    expiresAt: null,
    role: null,
  });
  stage.run(2_000);
  peer.crash('host-down');
  restore();
  peer.isRestored = true;
  stage.split([peer]);
  peer.start();
  stage.run(1_000);
  const again = stage.do(peer, {
    type: 'token.create',
    token: 't2',
    hash: 'h',
    user: 'a@b.c',
    description: '',
    scopes: ['global'],
    expiresAt: null,
    role: null,
  });
  const epoch = peer.state.epoch;
  stage.heal();
  stage.run(15_000);
  for (const each of stage.peers) {
    for (const op of [...kept, ...again]) expect(each.disk.has(op)).toBe(true);
    expect([...each.state.fold.view.tokens.keys()].sort()).toEqual(['t1', 't2']);
  }
  expect(peer.state.epoch).not.toBe(epoch);
  stage.set(peer, app, 'AFTER', 1);
  stage.run(2_000);
  for (const each of stage.peers) expect(stage.value(each, app, 'AFTER')).toBe(1);
});

test('a draining peer hands over start-first, so the number of running dynos never drops', () => {
  const stage = new Stage(3);
  const app = stage.deployed('blog', 6);
  const peer = stage.peer(2);
  peer.dispatch({ tag: 'draining', on: true });
  let least = 6;
  stage.until(
    'nothing is left there',
    () => {
      least = Math.min(least, new Set(stage.up(app).map((line) => line.split(' ')[1])).size);
      return stage.up(app).every((line) => !line.startsWith('p2 '));
    },
    30_000,
  );
  expect(least).toBe(6);
});

test('repeating a deploy with the same Request-Id on another peer returns the same release', () => {
  const stage = new Stage(4);
  const app = stage.create(stage.peer(0), 'blog');
  const once = stage.deploy(stage.peer(1), app, 'one', 'req-7');
  const again = stage.deploy(stage.peer(2), app, 'one', 'req-7');
  expect(again[0]).toBe(once[0]);
  stage.run(2_000);
  const causes = [...stage.app(stage.peer(3), app).releases.values()].map(({ cause }) => cause);
  expect(causes.filter((cause) => cause === 'deploy')).toHaveLength(1);
});

test('a host on which every dyno fails to start hands its slots to other hosts', () => {
  const stage = new Stage(3);
  stage.peer(1).runtime.faults.bootFailChance = 1;
  const app = stage.deployed('blog', 6);
  expect(stage.up(app).filter((line) => line.startsWith('p1 '))).toEqual([]);
});

test('reruns a release command elsewhere if its peer dies, and changes no dynos until it succeeds', () => {
  const stage = new Stage(4);
  const app = stage.deployed('blog', 3);
  const before = stage.app(stage.peer(0), app).current;
  stage.deploy(stage.peer(0), app, 'two', null, { release: 'migrate' });
  const release = (at: SimPeer) => {
    const { releases, heads } = stage.app(at, app);
    return [...releases.values()].find(({ id }) => id === heads[0]);
  };
  stage.until('somebody runs it', () => release(stage.peer(0))?.attempts.length === 1, 5_000);
  const runner = stage.peers.find(
    ({ peer }) => peer === release(stage.peer(0))?.attempts[0]?.peer,
  ) as SimPeer;
  runner.crash('power-off');
  const others = stage.peers.filter((peer) => peer !== runner);
  const [other] = others as [SimPeer];
  expect(stage.app(other, app).current).toBe(before);
  stage.until('another runs it', () => (release(other)?.attempts.length ?? 0) > 1, 45_000);
  stage.until('it is settled', () => others.every((peer) => release(peer)?.status !== 'pending'), 20_000);
  const now = stage.app(other, app).current;
  expect(now === before).toBe(release(other)?.status === 'failed');
  stage.until('all dynos are up', () => stage.up(app).length === 3, 60_000);
});

test.each([0, 1, 2])('a full disk on peer %i keeps it from assigning and running a release command', (at) => {
  const stage = new Stage(3);
  const app = stage.deployed('blog', 0);
  const [full, other] = [stage.peer(at), stage.peer((at + 1) % 3)];
  full.dispatch({ tag: 'storage', error: { code: 'disk_full', message: 'Full' } });
  full.dispatch({
    tag: 'resources',
    disk: { freeMiB: 0, totalMiB: 9_000, trouble: 'full' },
    memoryUsedMiB: 0,
  });
  stage.run(5_000);
  stage.deploy(other, app, 'two', null, { release: 'migrate' });
  const attempts = () => [...stage.app(other, app).releases.values()].flatMap((release) => release.attempts);
  stage.run(5_000);
  const involved = attempts().flatMap(({ id, peer }) => [peer, other.disk.get(id)?.op.author.split('/')[0]]);
  expect(involved).toEqual([expect.any(String), expect.any(String)]);
  expect(involved).not.toContain(full.peer);
});

test.each(['release', 'web'])(
  'runs a release command on the peer of %s’s volume, and waits while that is copied or unreachable',
  (process) => {
    const stage = new Stage(4);
    const app = stage.deployed('blog', 2);
    const host = stage.peer(2);
    const volume = '00000000-0000-4000-8000-0000000000aa' as VolumeId;
    const ref = { app, volume, by: host.peer };
    const place = { peer: host.peer, copy: '00000000000000c1' };
    stage.do(stage.peer(0), { type: 'volume.create', app, volume, name: 'data', place });
    stage.until('the host knows its volume', () => stage.app(host, app).volumes.has(volume), 10_000);
    stage.do(host, { type: 'volume.ready', ...ref, copy: place.copy });
    const mount = { process, path: '/app/data' };
    stage.do(host, { type: 'volume.mount', app, volume, mount });
    stage.do(host, { type: 'volume.hold', ...ref, why: 'backup' });
    stage.run(2_000);
    stage.deploy(stage.peer(0), app, 'two', null, { release: 'migrate' });
    const attempts = () => {
      const { releases, heads } = stage.app(stage.peer(0), app);
      return [...releases.values()].find(({ id }) => id === heads[0])?.attempts ?? [];
    };
    stage.run(20_000);
    expect(attempts()).toEqual([]);
    stage.do(host, { type: 'volume.hold', ...ref, why: null });
    stage.until('somebody runs it', () => attempts().length === 1, 10_000);
    expect(attempts()[0]?.peer).toBe(host.peer);
    stage.run(20_000);
    host.crash('power-off');
    stage.run(30_000);
    stage.deploy(stage.peer(0), app, 'three', null, { release: 'migrate' });
    const reasons = () =>
      [...stage.app(stage.peer(0), app).releases.values()].map(({ settled }) => settled?.reason);
    stage.until(
      'the wait ends',
      () => /its volume "data" is on ".+", which is not reachable/.test(reasons().join()),
      330_000,
    );
    expect(attempts()).toEqual([]);
  },
);
