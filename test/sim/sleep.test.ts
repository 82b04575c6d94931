import { expect, test } from 'vitest';
import { listedDynos } from '../../src/api/dynos/autosleep.ts';
import type { ProcessType } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import type { RouteTarget } from '../../src/network/routing/table.ts';
import type { SimPeer } from './sim-peer.ts';
import { AFTER_MS, SleepStage } from './sleep-stage.ts';
import { alarmsIn } from '../../src/monitoring/problems/alarms.ts';
import { sightOf } from '../monitoring/problems/sights.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, i) => i + 1);

test.each(SEEDS)('the faults of seed %i never wake a sleeping app, but the next request does', (seed) => {
  const stage = new SleepStage(1 + (seed % 5), seed);
  const { faults, random } = stage.sim;
  stage.asleep();
  stage.run(1_000);
  const starts = stage.starts();
  faults.run(3_000);
  stage.run(60_000);
  faults.end();
  stage.run(30_000);
  expect(stage.starts()).toBe(starts);
  stage.request(random.pick(stage.peers) ?? stage.peer(0));
});

test.each(SEEDS)('all peers agree again after naps and requests under the faults of seed %i', (seed) => {
  const stage = new SleepStage(1 + (seed % 5), seed);
  const { faults, random } = stage.sim;
  faults.run(8_000);
  for (let visit = 0; visit < 4; visit += 1) {
    stage.use(random.pick(stage.peers) ?? stage.peer(0), random.between(1, AFTER_MS));
    stage.run(random.between(0, 2 * AFTER_MS));
  }
  faults.end();
  stage.request(stage.peer(0));
  stage.asleep();
});

test.each(SEEDS)('requests at several peers wake each dyno once, and naps write no ops (seed %i)', (seed) => {
  const stage = new SleepStage(2 + (seed % 4), seed);
  const [starts, ops] = [stage.starts(), stage.peer(0).disk.all().length];
  stage.asleep();
  for (const peer of stage.peers.slice(0, 1 + (seed % 5)))
    peer.dispatch({ tag: 'activity', apps: [stage.id] });
  stage.awake();
  stage.asleep();
  expect([stage.starts(), stage.peer(0).disk.all().length]).toEqual([starts + 2, ops]);
});

test.each([1, 2, 3, 7])(
  'use at one peer keeps the dynos running after a split in which the other side slept (seed %i)',
  (seed) => {
    const stage = new SleepStage(4, seed);
    const [lone, busy] = stage.peers.filter(({ state }) => state.dynos.size === 0);
    if (lone === undefined || busy === undefined) throw new Error('Expected two peers without dynos');
    stage.split([lone]);
    stage.use(busy, 8 * AFTER_MS);
    expect(lone.state.sleep.naps[stage.id]?.turn).toBe(1);
    stage.heal();
    stage.use(busy, 2 * AFTER_MS);
    expect([stage.starts() - stage.starts(lone), stage.up(stage.id).length]).toEqual([2, 2]);
  },
);

test.each([-20, 0, 20, 1_500])('serves a request that arrives %i ms after the limit', (lateMs) => {
  const stage = new SleepStage(3);
  stage.use(stage.peer(0), 1_000);
  stage.run(AFTER_MS - 1_000 + lateMs);
  stage.request(stage.peer(1));
  stage.use(stage.peer(1), 10_000);
  expect(stage.up(stage.id)).toHaveLength(2);
});

test('wakes on the last host if the others have just lost power', () => {
  const stage = new SleepStage(3);
  const last = stage.peers.find(({ state }) => state.dynos.size === 0) ?? stage.peer(0);
  stage.asleep();
  for (const peer of stage.peers) if (peer !== last) peer.crash('power-off');
  stage.request(last);
  stage.awake();
});

test('a deploy and a restart wake the app, but a host that missed them does not', () => {
  const stage = new SleepStage(3);
  stage.peer(2).crash('power-off');
  stage.asleep();
  stage.deploy(stage.peer(0), stage.id, 'two');
  stage.awake();
  stage.asleep();
  stage.do(stage.peer(1), { type: 'formation.restart', app: stage.id, process: null, index: null });
  stage.awake();
  stage.asleep();
  const starts = stage.starts();
  stage.peer(2).start();
  stage.run(30_000);
  expect(stage.starts()).toBe(starts);
});

test('a singleton sleeps and wakes with its app', () => {
  const stage = new SleepStage(3);
  stage.do(stage.peer(0), {
    type: 'formation.singleton',
    app: stage.id,
    process: 'worker' as ProcessType,
    on: true,
  });
  stage.asleep();
  stage.request(stage.peer(1));
  stage.awake();
});

test('an app that cannot start stays awake, so that its fault shows', () => {
  const stage = new SleepStage(1);
  stage.peer(0).runtime.faults.bootFailChance = 1;
  stage.deploy(stage.peer(0), stage.id, 'broken');
  stage.run(4 * AFTER_MS);
  expect(stage.peer(0).state.sleep.naps[stage.id]?.turn).toBe(0);
});

test('a sleeping app is listed as idle and causes no notification', () => {
  const stage = new SleepStage(2);
  stage.asleep();
  stage.run(1_000);
  const { state } = stage.peer(0);
  const [view, peers] = [state.fold.view, peerStatusesIn(state)];
  const dynos = listedDynos(stage.app(stage.peer(0), stage.id), peers);
  expect(dynos.map((dyno) => `${dyno.name} ${dyno.state}`)).toEqual(['web.1 idle', 'worker.1 idle']);
  expect(alarmsIn(sightOf(view, peers), null).filter((each) => each.state === 'bad')).toEqual([]);
  expect(state.unplaced).toEqual([]);
});

test('other routers learn where a waking dyno boots, until it is up', () => {
  const stage = new SleepStage(3);
  const comingAt = (peer: SimPeer): RouteTarget | undefined =>
    routeTable(peer.state, 0, { domain: null, internalHost: null }).apps[stage.id]?.coming;
  stage.asleep();
  stage.run(1_000);
  expect(stage.peers.map(comingAt)).toEqual([undefined, undefined, undefined]);
  stage.peer(0).dispatch({ tag: 'activity', apps: [stage.id] });
  for (let ms = 0; ms < 5_000 && stage.peers.filter(comingAt).length < 2; ms += 1) stage.run(1);
  const [host] = stage.peers.filter((peer) => comingAt(peer) === undefined);
  const coming = { name: 'web.1', peer: host?.peer, local: false };
  expect(stage.peers.filter((peer) => peer !== host).map(comingAt)).toMatchObject([coming, coming]);
  stage.awake();
  stage.run(1_000);
  expect(stage.peers.map(comingAt)).toEqual([undefined, undefined, undefined]);
});
