import { expect, test } from 'vitest';
import { tallyPorts } from '../../src/network/floating/port-tally.ts';
import type { AppId } from '../../src/ids.ts';
import { phaseOf } from '../../src/dynos/life/life.ts';
import { rangeKey } from '../../src/ledger/published-ports/port-range.ts';
import { publishedRoutes } from '../../src/peer/routes/published-routes.ts';
import { EMPTY_INDEX, nextIndex } from '../../src/peer/routes/route-index.ts';
import type { PublishedRoute } from '../../src/network/routing/table.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, at) => at + 1);

function publish(stage: Stage, at: SimPeer, app: AppId, first: number, count = 1): void {
  const range = { protocol: 'udp', first, count, inside: first + 2_000, hasProxyProtocol: false } as const;
  stage.do(at, { type: 'port.publish', app, process: 'web', ...range });
}

function routesOf({ state }: SimPeer): readonly PublishedRoute[] {
  return Object.values(publishedRoutes(state, nextIndex(EMPTY_INDEX, state), null).published ?? {});
}

/** Every running peer gives the port to this app, and routes it to exactly the app's live dynos. */
function expectServed(stage: Stage, app: AppId): void {
  const running = stage.peers.filter((peer) => peer.isRunning());
  const live = running.flatMap(({ state }) =>
    [...state.dynos].filter(([, life]) => life.slot.app === app && phaseOf(life) === 'up').map(([id]) => id),
  );
  expect(live).toHaveLength(1);
  for (const peer of running) {
    const routes = routesOf(peer).map((route) => [route.app, route.up.map(({ dyno }) => dyno)]);
    expect(routes, peer.name).toEqual([[app, live]]);
  }
}

test.each(SEEDS)(
  'a port published on both sides of a split has one owner through faults (seed %i)',
  (seed) => {
    const stage = new Stage(3, seed);
    const [older, newer] = [stage.deployed('older', 1), stage.deployed('newer', 1)];
    const [alone, other] = [stage.peer(seed % 3), stage.peer((seed + 1) % 3)];
    stage.split([alone]);
    stage.run(seed * 7_000);
    publish(stage, alone, older, 5_053);
    stage.run(5_000);
    publish(stage, other, newer, 5_050, 10);
    expect([alone, other].map((peer) => routesOf(peer)[0]?.app)).toEqual([older, newer]);
    stage.heal();
    stage.run(30_000);
    expectServed(stage, older);

    const lost = stage.peers.find(({ name }) => stage.up(older).includes(`${name} web.1`)) as SimPeer;
    lost.crash('power-off');
    stage.run(30_000);
    expectServed(stage, older);

    const witness = stage.peers.find((peer) => peer !== lost) as SimPeer;
    stage.do(witness, { type: 'port.unpublish', app: older, protocol: 'udp', first: 5_053 });
    lost.start();
    stage.run(30_000);
    expectServed(stage, newer);
  },
);

test('a host counts a port as closed if a floating address would lack it', () => {
  const stage = new Stage(1);
  const peer = stage.peer(0);
  publish(stage, peer, stage.create(peer, 'dns'), 53);
  stage.do(peer, { type: 'web.ports', ports: { http: 80, https: 443 } });
  const range = { protocol: 'udp', first: 53, count: 1 } as const;
  const tally = (open: readonly string[] | null, wanted = [80, 443], failed: readonly number[] = []) => {
    const failures = [{ address: '127.0.0.53', code: 'EADDRINUSE', numbers: [53] }];
    return tallyPorts(peer.state.fold.view, {
      wanted,
      reserved: [],
      webPorts: { listening: [443], failed: failed.map((port) => ({ port, code: 'EADDRINUSE' })) },
      published: open && { ranges: { [rangeKey(range)]: { ...range, open, failures, detours: [] } } },
    });
  };
  expect(tally(null)).toEqual({ tried: 1, closed: 0 });
  expect(tally(null, [])).toEqual({ tried: 2, closed: 1 });
  expect(tally(['10.0.0.1'], [80, 443], [80])).toEqual({ tried: 3, closed: 1 });
  expect(tally(['::1'], [80, 443], [80])).toEqual({ tried: 3, closed: 2 });
});
