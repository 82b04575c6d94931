import { expect, test } from 'vitest';
import type { SimPeer } from './sim-peer.ts';
import { playSingleton, restartAgents, SingletonStage, WORKER } from './singleton-stage.ts';
import { fragileSingletons } from '../../src/monitoring/problems/checks/apps.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 5) }, (_, i) => i + 1);

const reasons = (peer: SimPeer): string => peer.state.unplaced.map(({ reason }) => reason).join();

test.each(SEEDS)('runs at most once and with rising tokens under the faults of seed %i', (seed) => {
  expect(playSingleton(seed)).toBeGreaterThan(0);
});

test.each<[string, (holder: SimPeer) => void]>([
  ['the guard is late', ({ runtime }) => (runtime.guards.lateMs = 20_000)],
  ['the clock runs at half speed', ({ runtime }) => runtime.guards.drift(0.5)],
])('the simulator finds a second copy if %s', (_, breakLease) => {
  const stage = new SingletonStage(3);
  breakLease(stage.holder());
  stage.split([stage.holder()]);
  stage.holder().stall(60_000);
  expect(() => stage.run(60_000)).toThrow('runs twice');
});

test('moves to the majority of a split, even if those voters restart, and the minority says why', () => {
  const stage = new SingletonStage(3);
  const first = stage.holder();
  stage.split([first]);
  restartAgents(stage.peers.filter((peer) => peer !== first));
  stage.run(45_000);
  expect(stage.holder()).not.toBe(first);
  expect(reasons(first)).toBe(`A singleton needs 2 of the 3 hosts, but "${first.name}" reaches only 1`);
});

test.each([1, 2, 3])('keeps running while all of %i agents are away for 15 s', (count) => {
  const stage = new SingletonStage(count);
  for (const peer of stage.peers) peer.crash('agent-down');
  stage.run(15_000);
  for (const peer of stage.peers) peer.start();
  stage.run(60_000);
  expect([stage.tokens.length, stage.holders().length]).toEqual([1, 1]);
});

test('a deploy and a drain pass the lease on without waiting for its end', () => {
  const stage = new SingletonStage(3);
  stage.deploy(stage.peer(0), stage.id, 'two');
  stage.until('the old dyno exits', () => stage.holders().length === 0, 40_000);
  stage.run(4_000);
  const drained = stage.holder();
  drained.dispatch({ tag: 'draining', on: true });
  stage.until('the drained dyno exits', () => stage.holders().length === 0, 40_000);
  stage.run(4_000);
  expect(stage.holder()).not.toBe(drained);
});

test('a singleton has at most one dyno, and waits for those from before it was marked', () => {
  const stage = new SingletonStage(3);
  const [at, app] = [stage.peer(0), stage.id];
  const scale = (quantity: number) =>
    ({ type: 'formation.scale', app, updates: [{ type: WORKER, quantity }] }) as const;
  const mark = (on: boolean) => ({ type: 'formation.singleton', app, process: WORKER, on }) as const;
  const scaled = stage.ask(at, scale(3));
  stage.do(at, mark(false));
  stage.do(at, scale(3));
  const marked = stage.ask(at, mark(true));
  stage.run(5_000);
  expect(JSON.stringify([scaled(), marked()])).toMatch(/it is a singleton.*it has 3 dynos/);
  stage.do(at, scale(1));
  stage.do(at, mark(true));
  stage.until('it starts again', () => stage.tokens.length === 2, 60_000);
});

test('a pinned type stays through a drain, and waits for its host until it is unpinned', () => {
  const stage = new SingletonStage(3);
  const at = stage.holder();
  const host = stage.peer((stage.peers.indexOf(at) + 1) % 3);
  const name = at.state.fold.view.members.get(host.peer)?.name;
  const rule = { type: 'formation.pin', app: stage.id, process: WORKER } as const;
  host.dispatch({ tag: 'draining', on: true });
  stage.do(at, { ...rule, pin: { peer: host.peer, devices: [] } });
  stage.run(40_000);
  expect(stage.up(stage.id)).toEqual([`${host.name} worker.1`]);
  stage.split([host]);
  stage.run(30_000);
  expect(reasons(host)).toContain('needs 2 of the 3 hosts');
  host.crash('power-off');
  stage.run(40_000);
  expect(reasons(at)).toBe(`Pinned to "${name}", which is not reachable`);
  stage.do(at, { type: 'member.remove', peer: host.peer });
  expect(reasons(at)).toBe(`Pinned to "${name}", which was removed from the cluster`);
  stage.do(at, { ...rule, pin: null });
  stage.until('it runs elsewhere', () => stage.up(stage.id).length === 1, 40_000);
});

test.each([1, 2, 3])('warns about the majority only with two hosts (cluster of %i)', (count) => {
  const stage = new SingletonStage(count);
  const at = stage.peer(0);
  expect(fragileSingletons(at.state.fold.view, stage.app(at, stage.id))).toHaveLength(count === 2 ? 1 : 0);
});
