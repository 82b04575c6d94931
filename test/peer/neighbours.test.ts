import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { ASK_MS, CONFIRM_MS, Neighbours } from '../../agent/peer/neighbours.ts';
import { STANDING_WAIT_MS } from '../../src/peer/boot-part.ts';
import { hasMetAll, progressOf } from '../../src/peer/progress.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { Bench, foundingOps, meet } from './builders.ts';
import { blobIds, Wires } from './wires.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** Two members that know each other's addresses. Ops travel only with `deliver`, and facts only with `gossip`. */
function pair({ isLinked = true } = {}) {
  const ops = foundingOps(2);
  const network = new MemoryNetwork();
  const changes = new Changes();
  const closing = new AbortController();
  const host = (n: number) => {
    const addresses = new Map([[new Bench(3 - n).id, [{ addr: '/ip4/127.0.0.1/tcp/1', workedAt: 0 }]]]);
    const loop = Object.assign(new Bench(n, { ops, addresses }), { changes });
    const mesh = network.add(loop.id);
    const router = { served: Promise.resolve() };
    const keys = new Set(['k', 'key-0', 'key-1', 'key-2']);
    const neighbours = new Neighbours({
      loop,
      mesh,
      keys,
      routed: () => router.served,
      closing: closing.signal,
    });
    neighbours.serve();
    return { loop, mesh, keys, router, neighbours };
  };
  const [ash, birch] = [host(1), host(2)];
  const wires = new Wires([ash.loop, birch.loop]);
  const gossip = (): void => {
    wires.run(300);
    changes.announce();
  };
  const link = (): void => {
    meet(ash.loop, birch.loop);
    gossip();
  };
  const write = (): void => {
    const { loop } = ash;
    loop.command({ type: 'key.rotate', key: `key-${loop.stored.length}` });
    loop.effects.length = 0;
  };
  const deliver = (): void => {
    birch.loop.hear(ash.loop, { t: 'ops', ops: ash.loop.stored.map(({ bytes }) => bytes) });
    changes.announce();
  };
  if (isLinked) link();
  return { ash, birch, closing, link, gossip, write, deliver };
}

/** Whether the wait ends while the clock stands still. */
async function ends(wait: Promise<unknown>): Promise<boolean> {
  let hasEnded = false;
  void wait.then(() => (hasEnded = true));
  for (let turn = 0; turn < 30; turn += 1) await setImmediate();
  return hasEnded;
}

test('waits until the other host has a write', async () => {
  const { ash, write, deliver } = pair();
  write();
  const shared = ash.neighbours.share('ledger');
  expect(await ends(shared)).toBe(false);
  deliver();
  expect(await ends(shared)).toBe(true);
});

test('waits until the other host has a new data key', async () => {
  const { ash, birch, write, deliver, gossip } = pair();
  birch.keys.delete('key-0');
  write();
  deliver();
  const shared = ash.neighbours.share('all');
  expect(await ends(shared)).toBe(false);
  birch.keys.add('key-0');
  gossip();
  expect(await ends(shared)).toBe(true);
});

test.each(['ash', 'birch'] as const)('waits for the router of %s', async (name) => {
  const hosts = pair();
  const table = Promise.withResolvers<void>();
  hosts[name].router.served = table.promise;
  const shared = hosts.ash.neighbours.share('all');
  expect(await ends(shared)).toBe(false);
  table.resolve();
  expect(await ends(shared)).toBe(true);
});

test('new facts hold up a write, but not a read', async () => {
  const { ash, gossip } = pair();
  await ash.neighbours.share('all');
  ash.loop.step({ tag: 'blobs', held: blobIds(1) });
  ash.loop.run(100);
  expect(await ends(ash.neighbours.share('ledger'))).toBe(true);
  const shared = ash.neighbours.share('all');
  expect(await ends(shared)).toBe(false);
  expect(await ends(ash.neighbours.share('ledger'))).toBe(true);
  gossip();
  expect(await ends(shared)).toBe(true);
});

test('a read waits for the write of another request', async () => {
  const { ash, write, deliver } = pair();
  write();
  expect(await ends(ash.neighbours.share('all'))).toBe(false);
  const read = ash.neighbours.share('ledger');
  expect(await ends(read)).toBe(false);
  deliver();
  expect(await ends(read)).toBe(true);
});

test('asks once for many requests', async () => {
  const { ash } = pair();
  await Promise.all([1, 2, 3].map(() => ash.neighbours.share('all')));
  await ash.neighbours.share('all');
  expect(ash.mesh.opened).toHaveLength(1);
});

test('a silent host delays one write, and counts again once it has caught up', async () => {
  const { ash, write, deliver } = pair();
  write();
  const first = ash.neighbours.share('all');
  expect(await ends(first)).toBe(false);
  vi.advanceTimersByTime(CONFIRM_MS);
  expect(await ends(first)).toBe(true);
  write();
  expect(await ends(ash.neighbours.share('all'))).toBe(true);
  deliver();
  await ends(first);
  write();
  expect(await ends(ash.neighbours.share('all'))).toBe(false);
});

test('a host counts again if it catches up only after its question has ended', async () => {
  const { ash, write, deliver } = pair();
  write();
  const first = ash.neighbours.share('all');
  for (const ms of [0, CONFIRM_MS, ASK_MS]) {
    vi.advanceTimersByTime(ms);
    await ends(first);
  }
  deliver();
  write();
  expect(await ends(ash.neighbours.share('all'))).toBe(false);
});

test.each(['distant', 'unlinked'])('does not wait for a host that is %s', async (kind) => {
  const { ash, write } = pair({ isLinked: kind !== 'unlinked' });
  if (kind === 'distant') ash.mesh.useDistances(() => 80);
  write();
  expect(await ends(ash.neighbours.share('all'))).toBe(true);
});

test('answers at once when the agent closes', async () => {
  const { ash, write, closing } = pair();
  write();
  const shared = ash.neighbours.share('all');
  expect(await ends(shared)).toBe(false);
  closing.abort();
  expect(await ends(shared)).toBe(true);
});

test('a starting host waits for its link, and then for the writes that it missed', async () => {
  const { ash, birch, link, write, deliver } = pair({ isLinked: false });
  ash.loop.step({ tag: 'missed', peer: birch.loop.id });
  write();
  const met = birch.neighbours.meet();
  expect(await ends(met)).toBe(false);
  link();
  expect(await ends(met)).toBe(false);
  deliver();
  expect(await ends(met)).toBe(true);
});

test('a starting host gives up on silent members', async () => {
  const met = pair({ isLinked: false }).birch.neighbours.meet();
  vi.advanceTimersByTime(STANDING_WAIT_MS);
  expect(await ends(met)).toBe(true);
});

test('a failed dial ends the wait for a member, unless another host sees it', () => {
  const { ash, birch } = pair({ isLinked: false });
  const missed = new Set([ash.loop.id]);
  expect(hasMetAll(birch.loop.state, missed, [])).toBe(true);
  expect(hasMetAll(birch.loop.state, missed, [progressOf(ash.loop.state)])).toBe(false);
});
