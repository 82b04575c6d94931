import { expect, test } from 'vitest';
import {
  carriesPrograms,
  fetchedAt,
  nextFetchAt,
} from '../../../src/data/databases/setup/fetched-programs.ts';
import { DAY_MS } from '../../../src/durations.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';
import { planForHeroku, serviceForHeroku } from '../../../src/lib/databases/heroku-names.ts';
import { mayServeRedis, SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import { createAddon } from '../../ledger/addon-builders.ts';
import {
  appId,
  clusterWithApp,
  createApp,
  NOON,
  oldCluster,
  refusal,
  setConfig,
  slugOf,
  type TestPeer,
} from '../../ledger/builders.ts';

function release(stack: string, bytes = 30_000_000): Command {
  const slug = { ...slugOf(`${stack} ${bytes}`, { server: './start' }), stack, bytes };
  return { type: 'release.deploy', app: appId(1), slug, description: '' };
}

function server(first = release('heroku-24')): TestPeer {
  const peer = clusterWithApp(1)[0]!;
  peer.run(setConfig({ KITH_PROVIDER: 'kith-mysql', KITH_MYSQL: 'yes' }));
  peer.run(first);
  return peer;
}

function build(peer: TestPeer, day: number, status: 'succeeded' | 'failed'): void {
  const fields = {
    commit: null,
    buildpacks: [],
    output: null,
    release: null,
    startedAt: NOON + day * DAY_MS,
  };
  peer.run({ type: 'build.record', app: appId(1), build: `b${day}`, status, ...fields });
}

function nextDay(peer: TestPeer, view = peer.view): number | null {
  const at = nextFetchAt(view, peer.app(), currentSlug(peer.app())!);
  return at === null ? null : (at - NOON) / DAY_MS;
}

test('only a release with fetched packages carries its programs', () => {
  expect(carriesPrograms(server().app())).toBe(true);
  expect(carriesPrograms(server(release('heroku-24', 4_000)).app())).toBe(false);
});

test('packages are fetched again in the seventh night, and after a failure with growing pauses', () => {
  const peer = server();
  build(peer, 0, 'succeeded');
  expect(nextDay(peer)).toBe(6);
  build(peer, 7, 'failed');
  expect(nextDay(peer)).toBe(7.5);
  build(peer, 8, 'failed');
  expect(nextDay(peer)).toBe(9.5);
  expect(fetchedAt(peer.app())).toBe(NOON);
  build(peer, 10, 'succeeded');
  expect(nextDay(peer)).toBe(16);
});

test('nothing is fetched with patch-stacks off', () => {
  const peer = server();
  expect(nextDay(peer, { ...peer.view, settings: new Set() })).toBeNull();
});

test('the server cannot go back to an older stack', () => {
  const peer = server();
  const place = { peer: peer.id, copy: '0'.repeat(16) };
  peer.run({ type: 'volume.create', app: appId(1), volume: appId(9) as never, name: 'data', place });
  peer.run(release('debian-13'));
  expect(refusal(peer.decide(release('heroku-24'))).message).toContain('cannot read the data');
});

test('the router does not take it for Redis', () => {
  expect(mayServeRedis(server().app(), SERVER_TYPE)).toBe(false);
});

test('a cluster whose upgrade is not finished creates no MySQL add-on', () => {
  const peer = oldCluster(1)[0]!;
  peer.run(createApp());
  expect(refusal(peer.decide(createAddon(1, { service: 'kith-mysql' }))).message).toContain(
    'upgrade of Kith',
  );
});

test.each([
  ['jawsdb', 'kitefin', 'mini'],
  ['jawsdb-maria', 'leopard', 'basic'],
  ['cleardb', 'ignite', 'mini'],
  ['mysql', 'standard-0', null],
])('%s:%s stands for the plan %s', (service, plan, meant) => {
  expect(serviceForHeroku(service)).toBe('kith-mysql');
  expect(planForHeroku('kith-mysql', plan)).toBe(meant);
});
