import { expect, test } from 'vitest';
import type { AppId, DynoId, ProcessType } from '../../src/ids.ts';
import { groupsOf, serviceAddress } from '../../src/ledger/groups/groups-of.ts';
import { groupRoutes, localGroups } from '../../src/peer/routes/group-routes.ts';
import { EMPTY_INDEX, nextIndex } from '../../src/peer/routes/route-index.ts';
import type { RouteTarget } from '../../src/network/routing/table.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';
import { groupProblems } from '../../src/monitoring/problems/checks/ledger.ts';

const SEEDS = Array.from({ length: Number(process.env.KITH_SIM_SEEDS ?? 2) }, (_, at) => at + 1);
const DB = { type: 'worker' as ProcessType, names: ['db'], ports: [5432] };

function joinGroup(stage: Stage, at: SimPeer, app: AppId, id: string): void {
  stage.do(at, { type: 'group.set', app, group: { id, name: 'shop', services: [DB] } });
}

/** Where `db:5432` leads for a one-off dyno of the app on this peer. */
function targetsAt({ state }: SimPeer, app: AppId): readonly RouteTarget[] {
  const dynos = ['run' as DynoId, ...state.dynos.keys()].map((dyno, at) => ({
    dyno,
    app,
    host: `10.0.0.${at}`,
  }));
  const { services } = groupRoutes(state, nextIndex(EMPTY_INDEX, state), localGroups(state, dynos));
  return services[`${app}/worker/5432`]?.up ?? [];
}

test.each(SEEDS)('a name follows its service among the hosts with Docker (seed %i)', (seed) => {
  const stage = new Stage(4, seed);
  const [plain, docker] = [stage.peer(0), stage.peers.slice(1)];
  for (const peer of docker) {
    peer.runtimeKind = 'docker';
    peer.crash('agent-down');
    peer.start();
  }
  stage.run(5_000);
  const app = stage.deployed('shop-db', 4);
  stage.do(plain, { type: 'formation.scale', app, updates: [{ type: 'worker', quantity: 1 }] });
  joinGroup(stage, plain, app, 'ann');
  const host = (): SimPeer | undefined =>
    docker.find(({ name }) => stage.up(app).includes(`${name} worker.1`));
  const isReached = (): boolean =>
    plain.state.dynos.size === 0 &&
    docker.every(
      (peer) =>
        !peer.isRunning() ||
        targetsAt(peer, app)
          .map((to) => to.peer)
          .join() === host()?.state.self,
    );
  stage.until('every host reaches the service', isReached, 120_000);
  host()?.crash('power-off');
  stage.until('every host reaches its replacement', isReached, 120_000);
  expect(targetsAt(host() as SimPeer, app)).toMatchObject([{ local: true, port: 5432 }]);
});

test.each([
  ['one user gives the name to the older app', 'ann', [['old']], 1],
  ['two users keeps their groups apart', 'bob', [['old'], ['young']], 0],
])('after a split, a name set twice by %s', (_, id, holders, warnings) => {
  const stage = new Stage(2);
  const old = stage.create(stage.peer(0), 'old');
  stage.run(2_000);
  const young = stage.create(stage.peer(0), 'young');
  stage.run(2_000);
  stage.split([stage.peer(0)]);
  joinGroup(stage, stage.peer(1), young, id);
  joinGroup(stage, stage.peer(0), old, 'ann');
  stage.heal();
  stage.run(60_000);
  for (const { view } of stage.peers.map(({ state }) => state.fold)) {
    const groups = [...groupsOf(view).values()];
    expect(groups.map((group) => [group.holders.get(serviceAddress('db'))?.app.name])).toEqual(holders);
    expect(groupProblems(view)).toHaveLength(warnings);
  }
});
