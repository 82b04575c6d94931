import { expect, test } from 'vitest';
import { areNear } from '../../src/hosts/nearness/places.ts';
import { placesIn } from '../../src/peer/places-in.ts';
import { nextRoutes } from '../../src/peer/routes/route-table.ts';
import { FailoverStage, KINDS } from './failover-stage.ts';
import { MirrorStage } from './mirror-stage.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, at) => at + 1);

/** The pairs that any running peer misjudges, if `away` is one place and the rest is another. */
function misjudged({ peers }: Stage, away: readonly SimPeer[]): readonly ('divided' | 'joined')[] {
  return peers
    .filter((peer) => peer.isRunning())
    .flatMap(({ state }) => {
      const places = placesIn(state);
      return peers.flatMap((a) =>
        peers.flatMap((b) => {
          const isNear = away.includes(a) === away.includes(b);
          if (isNear === areNear(places, a.peer, b.peer)) return [];
          return isNear ? 'divided' : 'joined';
        }),
      );
    });
}

function untilKnown(stage: Stage, away: readonly SimPeer[]): void {
  stage.until('all know the places', () => misjudged(stage, away).length === 0, 120_000);
}

function separate(stage: Stage, away: readonly SimPeer[]): void {
  stage.carryAway(away, 40);
  untilKnown(stage, away);
  stage.run(20_000);
}

test.each(SEEDS)('a slow and faulty local network stays one place (%d)', (seed) => {
  const stage = new Stage(4, seed, KINDS);
  stage.sim.faults.run(5_000);
  for (let round = 0; round < 10; round += 1) {
    stage.sim.network.faults.delayMsMax = 80;
    stage.run(5_000);
    expect(stage.peers.filter((peer) => peer.isRunning() && peer.state.own.near !== undefined)).toEqual([]);
  }
});

test.each(SEEDS)(
  'after any faults all peers agree on the places, and their short lists rest (%d)',
  (seed) => {
    const stage = new Stage(8, seed, KINDS);
    const away = stage.peers.slice(6);
    separate(stage, away);
    stage.sim.faults.run(4_000);
    stage.run(30_000);
    stage.sim.faults.end();
    stage.run(60_000);
    expect(misjudged(stage, away)).toEqual([]);
    const lists = () => stage.peers.map(({ state }) => state.own.near);
    const before = lists();
    expect(before.map((list) => list?.length)).toEqual([4, 4, 4, 4, 4, 4, 1, 1]);
    stage.run(20_000);
    expect(lists()).toEqual(before);
    expect(stage.peers.some(({ state }) => state.nearness.isMeasuring)).toBe(false);
  },
);

test('places outlast a lost uplink', () => {
  const stage = new Stage(4);
  const away = stage.peers.slice(2);
  separate(stage, away);
  stage.split(away);
  stage.run(60_000);
  expect(misjudged(stage, away)).toEqual([]);
});

test('after a power cut, hosts know their places before they have measured', () => {
  const stage = new Stage(4);
  const away = stage.peers.slice(2);
  separate(stage, away);
  for (const peer of stage.peers) peer.crash('power-off');
  for (const peer of stage.peers) peer.start();
  stage.until(
    'all have met',
    () => stage.peers.every((peer) => peer.isRunning() && peer.state.facts.size === 3),
    30_000,
  );
  for (let ms = 0; ms < 20_000; ms += 200) {
    stage.run(200);
    expect(misjudged(stage, away)).toEqual([]);
  }
});

test('routes follow a host that is carried away and back', () => {
  const stage = new Stage(3);
  const app = stage.deployed('till', 3);
  const settings = { domain: null, internalHost: null };
  let routes = nextRoutes(null, stage.peer(0).state, 1, settings);
  const farPeers = () => {
    routes = nextRoutes(routes, stage.peer(0).routesOf ?? stage.peer(0).state, 1, settings);
    return routes.table.apps[app]?.up.filter(({ isFar }) => isFar).map(({ peer }) => peer);
  };
  separate(stage, [stage.peer(2)]);
  expect(farPeers()).toEqual([stage.peer(2).peer]);
  stage.carryAway([stage.peer(2)], 0);
  untilKnown(stage, []);
  expect(farPeers()).toEqual([]);
});

test.each(SEEDS)(
  'an existing follower stays far away, while a new one and its witness are near (%d)',
  (seed) => {
    const stage = new FailoverStage(5, seed);
    const { follower, witness } = stage.cast();
    separate(stage, [follower, witness]);
    stage.run(70_000);
    expect(stage.cast().follower.name).toBe(follower.name);
    stage.do(stage.peer(0), stage.wish(false));
    stage.until('the follower is gone', () => stage.roles.follower === null, 60_000);
    stage.do(stage.peer(0), stage.wish(true));
    stage.untilSafe();
    for (const { name } of Object.values(stage.cast()))
      expect([follower.name, witness.name]).not.toContain(name);
  },
);

test('a near host replaces a far witness', () => {
  const stage = new FailoverStage(4);
  const { witness } = stage.cast();
  separate(stage, [witness]);
  stage.run(40_000);
  expect([null, witness.peer]).not.toContain(stage.roles.witness);
});

test('a follower crosses the uplink after a loss, but not during a slow reboot', () => {
  const stage = new FailoverStage(3);
  const { follower, witness } = stage.cast();
  separate(stage, [witness]);
  follower.crash('power-off');
  stage.run(300_000);
  expect(stage.roles.follower?.peer).toBe(follower.peer);
  stage.run(330_000);
  expect(stage.roles.follower?.peer).toBe(witness.peer);
});

test('a new live copy that fails over is near its volume, and so is its witness', () => {
  const stage = new MirrorStage(5);
  const { writer, holder, witness } = stage.cast();
  stage.wish(writer, { isOn: false });
  separate(stage, [holder, witness]);
  stage.wish(writer, { isOn: true });
  stage.untilSafe();
  for (const { name } of Object.values(stage.cast())) expect([holder.name, witness.name]).not.toContain(name);
});
