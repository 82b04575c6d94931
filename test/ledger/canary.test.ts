import { expect, test } from 'vitest';
import type { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { dynoEnvironment } from '../../agent/peer/environment.ts';
import type { ProcessType, ReleaseId } from '../../src/ids.ts';
import { mustRelease } from '../../src/ledger/apps/decide-app.ts';
import { hasNewestAddonVars } from '../../src/ledger/traffic/addon-changes.ts';
import { wantedSlots } from '../../src/dynos/placement/wanted.ts';
import { addonId, createAddon, sealedConfig, settleAddon, syncAddon } from './addon-builders.ts';
import { appId, clusterWithApp, sealed, slugOf, unsealed, type TestPeer } from './builders.ts';

const app = appId(1);
const WORKER = 'worker' as ProcessType;
const keys = { open: (_app, _key, value) => unsealed(value) } as DataKeys;

function withRedis(): TestPeer {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run(createAddon(1));
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer));
  return peer;
}

function deploy(peer: TestPeer, web: string, types: Record<string, string> = {}): ReleaseId {
  peer.run({ type: 'release.deploy', app, slug: slugOf(web, { web, ...types }), description: '' });
  return settle(peer);
}

/** Lets the newest release's command succeed, if it has one. */
function settle(peer: TestPeer): ReleaseId {
  const { id: release, slug } = mustRelease(peer.app(), peer.app().heads[0] as ReleaseId);
  const result = { status: 'succeeded', output: null, reason: null } as const;
  if (slug !== null) peer.run({ type: 'release.settle', app, release, slug: slug.id, ...result });
  return release;
}

function rotate(peer: TestPeer): void {
  peer.run({ type: 'addon.config', app, addon: addonId(1), config: sealedConfig({ REDIS_URL: 'new' }) });
  peer.run(syncAddon(peer));
}

/** Each wanted dyno as `COMMAND REDIS_URL MODE`. */
function dynos(peer: TestPeer): readonly string[] {
  return wantedSlots(peer.fold.view).map(({ release, command }) => {
    const env = dynoEnvironment(peer.app(), mustRelease(peer.app(), release), 'web.1', keys);
    return `${command} ${env.REDIS_URL} ${env.MODE ?? '-'}`;
  });
}

test('new credentials reach both releases and outlast an abort', () => {
  const peer = withRedis();
  deploy(peer, 'one');
  peer.run({ type: 'canary.set', app, release: null, percent: 5 });
  deploy(peer, 'two');
  peer.run({ type: 'config.patch', app, config: { MODE: sealed('trial') } });
  const before = wantedSlots(peer.fold.view);
  rotate(peer);
  expect(dynos(peer)).toEqual(['one new -', 'two new trial']);
  const all = [...before, ...wantedSlots(peer.fold.view)];
  expect(all.map((slot) => hasNewestAddonVars(peer.app(), slot))).toEqual([false, false, true, true]);
  peer.run({ type: 'canary.abort', app });
  expect(dynos(peer)).toEqual(['one new -']);
});

test('an earlier release stays on trial when credentials change', () => {
  const peer = withRedis();
  const release = deploy(peer, 'one');
  deploy(peer, 'two');
  peer.run({ type: 'canary.set', app, release, percent: 5 });
  rotate(peer);
  expect(dynos(peer)).toEqual(['two new -', 'one new -']);
  peer.run({ type: 'canary.set', app, release, percent: 50 });
  peer.run({ type: 'canary.promote', app });
  expect(dynos(peer)).toEqual(['one new -']);
});

test.each<Record<string, string>>([{}, { release: 'migrate' }])(
  'promoting an earlier release with %j scales down the types that it lacks',
  (types) => {
    const peer = withRedis();
    const release = deploy(peer, 'one', types);
    deploy(peer, 'two', { worker: 'work' });
    peer.run({ type: 'formation.scale', app, updates: [{ type: WORKER, quantity: 1 }] });
    peer.run({ type: 'canary.set', app, release, percent: 5 });
    peer.run({ type: 'canary.promote', app });
    settle(peer);
    expect(peer.app().formation.get(WORKER)?.quantity).toBe(0);
  },
);
