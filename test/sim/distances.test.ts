import { describe, expect, test } from 'vitest';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { distanceMs } from '../../src/hosts/membership/round-trips.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import type { Path } from './network.ts';
import type { SimPeer } from './sim-peer.ts';
import { SingletonStage } from './singleton-stage.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, at) => at + 1);
const SATELLITE: Path = { roundTripMs: 600, loss: 0.02 };

/** Puts the hosts behind an uplink, and lets the cluster measure it. */
function moveAway(stage: Stage, hosts: readonly SimPeer[], path: Path): void {
  const ids = hosts.map(({ peer }) => peer);
  const others = stage.peers.map(({ peer }) => peer).filter((peer) => !ids.includes(peer));
  stage.sim.network.setPath(ids, others, path);
  for (const a of ids) for (const b of others) stage.sim.network.reset(a, b);
  stage.run(30_000);
}

function sees(by: SimPeer, of: SimPeer): string {
  return verdictOf(by.state.membership, of.peer);
}

describe.each(SEEDS)('seed %i', (seed) => {
  test.each([150, 600])('nobody suspects a host at %i ms with loss, and its dynos stay', (roundTripMs) => {
    const stage = new Stage(4, seed);
    stage.deployed('till', 4);
    moveAway(stage, [stage.peer(3)], { ...SATELLITE, roundTripMs });
    const counts = (): number[] => [
      stage.starts(),
      ...stage.peers.map(({ state }) => state.membership.incarnation),
    ];
    const before = counts();
    stage.run(180_000);
    expect(counts()).toEqual(before);
  });

  test('a distant host gets its share of new dynos, and none starts twice', () => {
    const stage = new Stage(3, seed);
    moveAway(stage, [stage.peer(2)], { roundTripMs: 600 });
    stage.deployed('till', 3);
    stage.run(30_000);
    expect([stage.starts(), ...stage.peers.map(({ state }) => state.dynos.size)]).toEqual([3, 1, 1, 1]);
  });

  test('both ends and their routers follow a link that becomes slow, and then fast again', () => {
    const stage = new Stage(3, seed);
    const [office, shop] = [stage.peer(0), stage.peer(2)];
    const told = (): unknown => routeTable(office.state, 1, { domain: null, internalHost: null }).distancesMs;
    const change = (path: Path): void => {
      stage.sim.network.setPath([shop.peer], [office.peer, stage.peer(1).peer], path);
      stage.run(30_000);
    };
    moveAway(stage, [shop], { roundTripMs: 1 });
    change(SATELLITE);
    expect(told()).toEqual({ [shop.peer]: expect.closeTo(600, -2) });
    expect(distanceMs(shop.state.membership, office.peer)).toBeCloseTo(600, -2);
    change({ roundTripMs: 1 });
    expect(told()).toBeUndefined();
  });

  test('an overloaded local network keeps the usual timeouts', () => {
    const stage = new Stage(3, seed);
    stage.run(5_000);
    stage.sim.network.faults.delayMsMax = 150;
    stage.run(60_000);
    const members = stage.peers.flatMap(({ state }) => [...state.membership.members.values()]);
    expect(members.filter((member) => member.distanceMs > 0)).toEqual([]);
  });

  test("a shop notices its own host's death without waiting for the uplink", () => {
    const stage = new Stage(6, seed);
    moveAway(stage, stage.peers.slice(3), SATELLITE);
    const [neighbour, dead] = [stage.peer(4), stage.peer(5)];
    dead.crash('power-off');
    stage.until('a probe fails', () => sees(neighbour, dead) !== 'alive', 5_000);
    stage.until('it is down in the shop', () => sees(neighbour, dead) === 'down', 2_500);
    stage.until('it is down everywhere', () => sees(stage.peer(0), dead) === 'down', 5_000);
  });

  test('simultaneous writes from three places still take turns', () => {
    const stage = new Stage(4, seed);
    const app = stage.deployed('till', 1);
    for (const host of stage.peers.slice(1)) moveAway(stage, [host], { roundTripMs: 1_200 });
    const before = stage.app(stage.peer(0), app).releases.size;
    for (const [at, host] of stage.peers.entries())
      stage.ask(host, { type: 'config.patch', app, config: { [`K${at}`]: Uint8Array.of(at) } });
    stage.run(20_000);
    // Writes without a turn would need a merge, which is one more release.
    expect(stage.app(stage.peer(0), app).releases.size).toBe(before + 4);
  });

  test('a distant singleton keeps its lease, and never runs twice when its uplink fails', () => {
    const stage = new SingletonStage(3, seed);
    moveAway(stage, [stage.holder()], SATELLITE);
    const [holder, starts] = [stage.holder(), stage.tokens.length];
    stage.run(120_000);
    expect(stage.tokens).toHaveLength(starts);
    stage.split([holder]);
    stage.until('it runs elsewhere', () => stage.holders().some((host) => host !== holder), 60_000);
  });
});
