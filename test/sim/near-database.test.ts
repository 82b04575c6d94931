import { expect, test } from 'vitest';
import { PASSWORD_VAR, PROVIDER_VAR } from '../../src/lib/databases/servers.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { planShortcuts } from '../../src/network/routing/ports/shortcuts.ts';
import { appWithDatabase, FailoverStage, KINDS } from './failover-stage.ts';
import type { SimPeer } from './sim-peer.ts';

test("an app's only dyno starts beside the primary, stays, and follows the database off a lost host", () => {
  const stage = new FailoverStage(3);
  const { primary, follower } = stage.cast();
  const blog = appWithDatabase(stage, 'blog');
  const starts = stage.starts();
  stage.run(300_000);
  expect([stage.up(blog), stage.starts()]).toEqual([[`${primary.name} web.1`], starts]);
  primary.crash('power-off');
  stage.run(30_000);
  expect([stage.up(blog), stage.cast().primary]).toEqual([[`${follower.name} web.1`], follower]);
});

test('a switch of the roles moves no dyno', () => {
  const stage = new FailoverStage(3);
  const { primary, follower } = stage.cast();
  stage.deployed('other', 1);
  const blog = appWithDatabase(stage, 'blog');
  stage.keepers.dispatch(primary, { tag: 'target', peer: follower.peer });
  stage.run(300_000);
  expect([stage.up(blog), stage.cast().primary]).toEqual([[`${primary.name} web.1`], follower]);
});

test('many apps that share a server still spread, and none moves afterwards', () => {
  const stage = new FailoverStage(3);
  const apps = Array.from({ length: 10 }, (_, at) => appWithDatabase(stage, `app-${at}`));
  const counts = stage.peers.map(({ state }) => state.dynos.size);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(3);
  expect(stage.cast().primary.state.dynos.size).toBe(Math.max(...counts));
  const places = apps.map((app) => stage.up(app));
  stage.run(300_000);
  expect(apps.map((app) => stage.up(app))).toEqual(places);
});

test("an app's three dynos get a host each, even if it is scaled while the first is being claimed", () => {
  const stage = new FailoverStage(3);
  for (let at = 0; at < 12; at += 1) {
    const app = appWithDatabase(stage, `blog${at}`, 3);
    expect(stage.up(app).map((each) => each.split(' ')[0])).toEqual(['p0', 'p1', 'p2']);
    stage.do(stage.peer(0), { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 0 }] });
    stage.run(3_000);
  }
});

test.each([1, 2, 3])('shortcuts lead only where the router would, under the faults of seed %i', (seed) => {
  const stage = new FailoverStage(3, seed, KINDS);
  for (const name of [PROVIDER_VAR, PASSWORD_VAR]) stage.set(stage.peer(0), stage.id, name, 1);
  stage.run(30_000);
  stage.untilSafe();
  const opened = new Set<SimPeer>();
  const check = (host: SimPeer): void => {
    const state = host.routesOf;
    if (state === null) return;
    const table = routeTable(state, 0, { domain: null, internalHost: '127.9.9.9' });
    const shortcuts = planShortcuts(table, state.fold.view, state.dynos);
    const route = Object.values(table.ports).find(({ type }) => type === 'server');
    const open = shortcuts.filter(({ isOpen }) => isOpen).map(({ toPort }) => toPort);
    expect(open).toEqual(route?.up.filter(({ local }) => local).map(({ port }) => port));
    if (route?.writer !== host.peer) expect(shortcuts).toEqual([]);
    if (open.length > 0) opened.add(host);
  };
  const watch = (ms: number): void => {
    for (let left = ms; left > 0; left -= 100) {
      stage.run(100);
      stage.peers.forEach(check);
    }
  };
  watch(1_000);
  stage.split([stage.cast().primary]);
  watch(30_000);
  stage.heal();
  watch(10_000);
  stage.sim.faults.run(60_000);
  watch(60_000);
  expect(opened.size).toBeGreaterThan(1);
});
