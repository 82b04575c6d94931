import { expect, test } from 'vitest';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { isRouterOn } from '../../src/hosts/membership/router-watch.ts';
import { serverStatus } from '../../src/api/servers/server-status.ts';
import { serverProblems } from '../../src/monitoring/problems/checks/databases.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { FailoverStage, VOLUME } from './failover-stage.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, index) => index + 1);
const HOUR_MS = 3_600_000;

const sees = (by: SimPeer, of: SimPeer) => verdictOf(by.state.membership, of.peer);

function withApp(peers: number, seed: number, dynos = 1) {
  const stage = new Stage(peers, seed);
  const app = stage.deployed('blog', dynos);
  stage.run(5_000);
  const host = stage.peers.find(({ state }) => state.dynos.size > 0)!;
  const others = stage.peers.filter((peer) => peer !== host);
  const routed = (at: SimPeer) =>
    routeTable(at.routesOf!, 0, { domain: null, internalHost: null }).apps[app]!.up.map(({ peer }) => peer);
  return { stage, host, others, other: others[0]!, routed };
}

test.for([2, 3, 9])(
  'among %i hosts, the only dyno of a stalled agent keeps its route and its host',
  (peers) => {
    for (const seed of SEEDS) {
      const { stage, host, others, routed } = withApp(peers, seed);
      const starts = stage.peers.map((peer) => stage.starts(peer));
      host.stall(25_000, 'serving');
      for (let ms = 0; ms < 35_000; ms += 50) {
        stage.run(50);
        expect(others.map(routed).join(), `after ${ms} ms`).toBe(others.map(() => host.peer).join());
      }
      expect(stage.peers.map((peer) => stage.starts(peer))).toEqual(starts);
      expect(new Set(others.map((each) => sees(each, host)))).toEqual(new Set(['alive']));
    }
  },
);

test('a suspected host gets no visitors while another has a dyno', () => {
  const { stage, host, other, routed } = withApp(3, 1, 3);
  host.crash('power-off');
  stage.until('it is missed', () => sees(other, host) === 'unreachable', 5_000);
  expect(routed(other)).toHaveLength(2);
});

test('a stall that never ends loses its dynos after 30 s, and its host is still known to be on', () => {
  const { stage, host, other, routed } = withApp(3, 1);
  host.stall(HOUR_MS, 'serving');
  stage.run(29_000);
  expect(sees(other, host)).toBe('restarting');
  stage.run(15_000);
  expect([sees(other, host), routed(other).length]).toEqual(['down', 1]);
  expect(isRouterOn(other.state.membership, host.peer)).toBe(true);
});

test('a host that dies during a stall gets no more time', () => {
  const { stage, host, other } = withApp(3, 1);
  host.stall(HOUR_MS, 'serving');
  stage.run(8_000);
  host.crash('power-off');
  stage.run(3_100);
  expect(sees(other, host)).toBe('down');
});

test.for(['primary', 'follower', 'witness'] as const)('a stalled agent of the %s changes no role', (role) => {
  for (const seed of SEEDS) {
    const stage = new FailoverStage(3, seed);
    const { roles } = stage;
    for (const ms of [3_000, 8_000, 25_000]) {
      stage.cast()[role].stall(ms, 'serving');
      expect(stage.pauseIn(ms + 15_000)).toBeLessThan(1_000);
      expect(stage.roles).toEqual(roles);
    }
  }
});

test.for<[string, (stage: FailoverStage, host: SimPeer) => unknown]>([
  ['loses power', (_, host) => host.crash('power-off')],
  ['freezes', (stage, host) => stage.freeze(host, HOUR_MS)],
  ['waits for a hung disk', (stage, host) => [host.stall(HOUR_MS, 'on'), stage.servers.unwritable.add(host)]],
])('a primary whose host %s gets no time to recover', ([, strike]) => {
  for (const seed of SEEDS) {
    const stage = new FailoverStage(3, seed);
    strike(stage, stage.cast().primary);
    expect(stage.pauseIn(15_000)).toBeLessThan(8_000);
  }
});

test.for([8_100, 8_600])('a primary that dies after a stall of %i ms is replaced as fast as any', (ms) => {
  for (const seed of SEEDS) {
    const stage = new FailoverStage(3, seed);
    const { primary } = stage.cast();
    primary.stall(HOUR_MS, 'serving');
    stage.run(ms);
    primary.crash('power-off');
    expect(stage.pauseIn(15_000)).toBeLessThan(5_800);
  }
});

test.for([31_500, 33_000, 35_000])(
  'writes go on if the primary wakes after %i ms, around its failover',
  (ms) => {
    const stage = new FailoverStage(3, ms + 1);
    stage.cast().primary.stall(ms, 'serving');
    expect(stage.pauseIn(ms + 15_000)).toBeLessThan(1_000);
    stage.untilSafe();
  },
);

/** Holds up the follower's server until it is dropped. Returns how long it then takes to be in sync again. */
function drop(stage: FailoverStage): number {
  const { clock } = stage.sim;
  stage.servers.unwritable.add(stage.cast().follower);
  stage.until('it is dropped', () => !stage.roles.isInSync, 10_000);
  stage.servers.unwritable.clear();
  const began = clock.now;
  stage.untilSafe();
  return Math.floor((clock.now - began) / 10_000) * 10;
}

test('a slow follower stays out for longer each time, until it has kept up for a while', () => {
  const stage = new FailoverStage(2);
  expect([1, 2, 3, 4].map(() => drop(stage))).toEqual([0, 10, 20, 40]);
  stage.run(600_000);
  expect(drop(stage)).toBe(0);
});

test.for([false, true])(
  'a follower moves at its third drop, unless a user chose its host: %s',
  (isChosen) => {
    const stage = new FailoverStage(3);
    const { primary, follower, witness } = stage.cast();
    if (isChosen) stage.do(primary, stage.wish(true, follower.peer));
    for (let count = 0; count < 2; count += 1) drop(stage);
    expect(stage.cast().follower.name).toBe(follower.name);
    drop(stage);
    expect(stage.cast().follower.name).toBe((isChosen ? follower : witness).name);
  },
);

/** What `doctor` says about a slow follower, when it is asked on the witness's host. */
function toldStalls(stage: FailoverStage): readonly string[] {
  const { state } = stage.cast().witness;
  const [{ view }, peers] = [state.fold, peerStatusesIn(state)];
  const app = view.apps.get(stage.id)!;
  const server = { engine: 'postgresql', app, volume: app.volumes.get(VOLUME)! } as const;
  return serverProblems(view, peers, [{ ...server, status: serverStatus(view, peers, server), users: [] }])
    .filter(({ id }) => id === 'database_follower_slow')
    .map(({ message }) => message);
}

test.for(SEEDS)(
  'a stalling card costs three pauses, and its host is named after the move (seed %i)',
  (seed) => {
    const stage = new FailoverStage(3, seed);
    const { follower, witness } = stage.cast();
    stage.stallCard(follower, 5_000, 6);
    const pauses = Array.from({ length: 6 }, () => stage.pauseIn(15_000)).filter((ms) => ms > 1_500);
    expect(pauses).toHaveLength(3);
    expect(pauses[2]).toBeLessThan(3_000);
    expect(stage.cast().follower.name).toBe(witness.name);
    expect(toldStalls(stage)).toEqual([expect.stringContaining(`"${follower.name}" has stalled 3 times`)]);
    stage.run(600_000);
    expect(toldStalls(stage)).toEqual([]);
  },
);

test('stalls that are too short for a drop change no role, but are told from the second on', () => {
  const stage = new FailoverStage(3);
  const { roles } = stage;
  const told = [1, 2].map(() => {
    stage.stallCard(stage.cast().follower, 3_000, 1);
    stage.run(15_000);
    return toldStalls(stage).length;
  });
  expect([told, stage.roles]).toEqual([[0, 1], roles]);
});

test.for<[string, (stage: FailoverStage) => unknown]>([
  ["the primary's own card", (stage) => stage.stallCard(stage.cast().primary, 3_000, 1)],
  ["a power cut of the follower's host", (stage) => stage.cast().follower.crash('power-off')],
])('no follower is called slow for %s', ([, strike]) => {
  const stage = new FailoverStage(3);
  for (let count = 0; count < 3; count += 1) {
    strike(stage);
    stage.run(15_000);
    for (const peer of stage.peers) peer.start();
    stage.untilSafe();
  }
  expect(toldStalls(stage)).toEqual([]);
});

test('a follower that was dropped twice takes over as fast as any once it is in sync', () => {
  const stage = new FailoverStage(3);
  for (let count = 0; count < 2; count += 1) drop(stage);
  const { primary, follower } = stage.cast();
  primary.crash('power-off');
  expect(stage.pauseIn(15_000)).toBeLessThan(8_000);
  expect(stage.cast().primary.name).toBe(follower.name);
});

test('a follower that stalls again while commits wait for it to join counts as dropped', () => {
  const stage = new FailoverStage(3);
  const { primary, follower, witness } = stage.cast();
  drop(stage);
  stage.servers.unwritable.add(follower);
  stage.until('it is dropped', () => !stage.roles.isInSync, 10_000);
  stage.servers.unwritable.clear();
  for (let ms = 0; ms < 20_000 && stage.keepers.stateAt(primary)?.server.stage !== 'joining'; ms += 5)
    stage.run(5);
  stage.servers.unwritable.add(follower);
  stage.run(3_000);
  expect([stage.roles.isInSync, stage.cast().follower.name]).toEqual([false, witness.name]);
});
