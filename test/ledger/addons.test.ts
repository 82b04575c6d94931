import { expect, test } from 'vitest';
import { addonDuties, nextAddonStep } from '../../src/ledger/addons/addon-work.ts';
import { hasSameAttachments, planNames } from '../../src/ledger/addons/attachments.ts';
import { resolveAddons } from '../../src/api/addons/find-addon.ts';
import { mustFindPlan } from '../../src/api/addons/addon-service.ts';
import { unusedFields } from '../../src/deploys/builds/heroku-push.ts';
import { validAppJson } from '../deploys/builds/valid-app-json.ts';
import {
  addonAt,
  addonId,
  attach,
  attachmentId,
  createAddon,
  sealedConfig,
  settleAddon,
  syncAddon,
} from './addon-builders.ts';
import { appId, clusterWithApp, createApp, deploy, refusal, setConfig, sync } from './builders.ts';
import type { TestPeer } from './builders.ts';

function oneWithApp(): TestPeer {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  return peer;
}

function twoWithApp(): [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  return [a, b];
}

function descriptions(peer: TestPeer, app = 1): readonly string[] {
  return [...peer.app(app).releases.values()]
    .sort((a, b) => a.number - b.number)
    .map(({ description }) => description);
}

/** Creates an add-on that is provisioned immediately. */
function provisioned(peer: TestPeer, n = 1): void {
  peer.run(createAddon(n));
  peer.run(settleAddon(n, 'provisioned'));
  peer.run(syncAddon(peer, n));
}

test('when two add-ons claim a name concurrently, the earlier wins and the later keeps its suffix', () => {
  const [a, b] = twoWithApp();
  a.run(createApp(2, 'shop'));
  sync(a, b);
  a.run(createAddon(1, { name: 'cache' }));
  b.wall = a.wall + 10;
  b.run(createAddon(2, { name: 'cache', app: appId(2) }));
  expect(addonAt(b, 2).name).toBe('cache');
  sync(a, b);
  const other = `cache-${addonId(2).slice(0, 4)}`;
  for (const peer of [a, b]) {
    expect([addonAt(peer, 1).name, addonAt(peer, 2).name]).toEqual(['cache', other]);
    expect(resolveAddons(peer.view, null, 'cache').map(({ id }) => id)).toEqual([addonId(1)]);
    expect(resolveAddons(peer.view, null, other).map(({ id }) => id)).toEqual([addonId(2)]);
  }
  expect(refusal(a.decide(createAddon(3, { name: other, as: 'OTHER' }))).message).toContain('already taken');
  // When the name becomes free, it takes an explicit rename to get it.
  a.run({ type: 'addon.rename', app: appId(1), addon: addonId(1), name: 'sessions' });
  sync(a, b);
  expect([addonAt(b, 1).name, addonAt(b, 2).name]).toEqual(['sessions', other]);
  b.run({ type: 'addon.rename', app: appId(2), addon: addonId(2), name: 'cache' });
  sync(a, b);
  expect([addonAt(a, 1).name, addonAt(a, 2).name]).toEqual(['sessions', 'cache']);
  expect(refusal(a.decide(createAddon(3, { name: 'cache', as: 'OTHER' }))).message).toContain(
    'already taken',
  );
});

test('the earlier of two concurrent renames to one name wins, and every peer finds both add-ons', () => {
  const [a, b] = twoWithApp();
  a.run(createAddon(1));
  a.run(createAddon(2, { as: 'OTHER' }));
  sync(a, b);
  b.wall = a.wall + 10;
  a.run({ type: 'addon.rename', app: appId(1), addon: addonId(1), name: 'cache' });
  b.run({ type: 'addon.rename', app: appId(1), addon: addonId(2), name: 'cache' });
  sync(a, b);
  const names = ['cache', `cache-${addonId(2).slice(0, 4)}`];
  expect([a, b].map((peer) => [1, 2].map((n) => addonAt(peer, n).name))).toEqual([names, names]);
  // Renaming an add-on to its current name succeeds and changes nothing.
  a.run({ type: 'addon.rename', app: appId(1), addon: addonId(2), name: names[1] ?? '' });
  expect(addonAt(a, 2).name).toBe(names[1]);
});

test('an add-on creates no release until its provider accepts it, and then creates two', () => {
  const peer = oneWithApp();
  peer.run(createAddon());
  expect(addonAt(peer)).toMatchObject({ state: 'provisioning', accepted: false });
  expect(descriptions(peer)).toEqual(['Initial release', 'Enable Logplex']);
  peer.run(settleAddon(1, 'provisioned'));
  expect(nextAddonStep(peer.view, addonAt(peer))).toEqual({ do: 'sync', app: appId(1) });
  peer.run(syncAddon(peer));
  expect(descriptions(peer).slice(2)).toEqual([
    'Attach REDIS (@ref:acme-redis-flat-1)',
    '@ref:acme-redis-flat-1 completed provisioning, setting REDIS_URL.',
  ]);
  expect(peer.config('REDIS_URL')).toBe('redis://1');
  const { current, releases } = peer.app();
  const last = current === null ? undefined : releases.get(current);
  expect(last?.user).toBe('acme-redis@addons.heroku.com');
  expect(last === undefined ? [] : planNames(last)).toEqual(['acme-redis:mini']);
  expect(addonDuties(peer.view)).toEqual([]);
});

test('a refused add-on leaves no release or attachment', () => {
  const peer = oneWithApp();
  peer.run(createAddon());
  peer.run(settleAddon(1, 'refused'));
  expect(addonAt(peer)).toMatchObject({ state: 'deprovisioned', refused: true });
  expect(descriptions(peer)).toHaveLength(2);
  expect(addonDuties(peer.view)).toEqual([]);
  // Its attachment's name is free again.
  peer.run(createAddon(2));
});

test('an asynchronously provisioned add-on is attached without config vars until it is ready', () => {
  const peer = oneWithApp();
  peer.run(createAddon());
  peer.run(settleAddon(1, 'provisioning'));
  expect(nextAddonStep(peer.view, addonAt(peer))).toEqual({ do: 'await' });
  expect(descriptions(peer).at(-1)).toBe('Attach REDIS (@ref:acme-redis-flat-1)');
  expect(peer.config('REDIS_URL')).toBe(null);
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer));
  expect(descriptions(peer)).toHaveLength(4);
});

test('repeated add-on commands write nothing', () => {
  const peer = oneWithApp();
  provisioned(peer);
  const before = peer.ops.length;
  peer.run(createAddon());
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(settleAddon(1, 'provisioning'));
  peer.run(syncAddon(peer));
  expect(peer.ops.length).toBe(before);
});

test('overwriting existing config vars requires confirmation', () => {
  const peer = oneWithApp();
  peer.run(setConfig({ REDIS_URL: 'mine' }));
  expect(refusal(peer.decide(createAddon())).code).toBe('confirmation_required');
  expect(peer.decide(createAddon(1, { confirm: 'other' })).ok).toBe(false);
  peer.run(createAddon(1, { confirm: 'blog' }));
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer));
  expect(peer.config('REDIS_URL')).toBe('redis://1');
});

test('config:set cannot change vars set by an add-on', () => {
  const peer = oneWithApp();
  provisioned(peer);
  expect(refusal(peer.decide(setConfig({ REDIS_URL: 'mine' })))).toMatchObject({
    code: 'invalid_params',
    message: 'Cannot overwrite attachment values REDIS_URL.',
  });
  peer.run(setConfig({ OTHER: '1' }));
});

test('a config change by the provider creates a release in every attached app', () => {
  const peer = oneWithApp();
  peer.run(createApp(2, 'shop'));
  provisioned(peer);
  peer.run(attach(peer, 1, 2, 'CACHE'));
  expect(peer.config('CACHE_URL', 2)).toBe('redis://1');
  expect(addonDuties(peer.view)).toEqual([]);
  peer.run({
    type: 'addon.config',
    app: appId(1),
    addon: addonId(1),
    config: sealedConfig({ REDIS_URL: 'redis://new', REDIS_TLS_URL: 'rediss://new' }),
  });
  expect(addonDuties(peer.view)).toEqual([{ kind: 'addon', key: addonId(1) }]);
  peer.run(syncAddon(peer, 1, 1));
  peer.run(syncAddon(peer, 1, 2));
  expect([peer.config('REDIS_URL'), peer.config('CACHE_URL', 2), peer.config('CACHE_TLS_URL', 2)]).toEqual([
    'redis://new',
    'redis://new',
    'rediss://new',
  ]);
  expect(descriptions(peer, 2).at(-1)).toBe('Update CACHE by acme-redis');
  expect(addonDuties(peer.view)).toEqual([]);
});

test('unsets a var that the provider removes', () => {
  const peer = oneWithApp();
  provisioned(peer);
  peer.run({
    type: 'addon.config',
    app: appId(1),
    addon: addonId(1),
    config: sealedConfig({ REDIS_URL: null, REDIS_HOST: 'here' }),
  });
  peer.run(syncAddon(peer));
  expect([peer.config('REDIS_URL'), peer.config('REDIS_HOST')]).toEqual([null, 'here']);
  peer.run(setConfig({ REDIS_URL: 'mine now' }));
});

test('detaching unsets the vars, and the last attachment to the owner cannot be removed', () => {
  const peer = oneWithApp();
  peer.run(createApp(2, 'shop'));
  provisioned(peer);
  peer.run(attach(peer, 1, 2, 'CACHE'));
  peer.run({ type: 'attachment.remove', app: appId(2), attachment: attachmentId(201) });
  expect(peer.config('CACHE_URL', 2)).toBe(null);
  expect(descriptions(peer, 2).at(-1)).toBe('Detach CACHE (@ref:acme-redis-flat-1)');
  const last = peer.decide({ type: 'attachment.remove', app: appId(1), attachment: attachmentId(1) });
  expect(refusal(last).message).toContain('last attachment');
});

test('destroying an add-on attached to other apps requires force, and detaches it from them', () => {
  const peer = oneWithApp();
  peer.run(createApp(2, 'shop'));
  provisioned(peer);
  peer.run(attach(peer, 1, 2, 'CACHE'));
  const destroy = { type: 'addon.destroy', app: appId(1), addon: addonId(1), reason: null } as const;
  expect(refusal(peer.decide({ ...destroy, force: false })).message).toContain('attached to shop');
  peer.run({ ...destroy, force: true });
  expect(peer.config('REDIS_URL')).toBe(null);
  const detach = nextAddonStep(peer.view, addonAt(peer));
  expect(detach).toMatchObject({ do: 'detach', app: appId(2) });
  peer.run({ type: 'attachment.remove', app: appId(2), attachment: attachmentId(201) });
  expect(nextAddonStep(peer.view, addonAt(peer))).toEqual({ do: 'deprovision' });
  peer.run(settleAddon(1, 'deprovisioned'));
  expect(addonAt(peer).state).toBe('deprovisioned');
  expect(addonDuties(peer.view)).toEqual([]);
});

test('an app cannot be destroyed while another app uses its add-on', () => {
  const peer = oneWithApp();
  peer.run(createApp(2, 'shop'));
  provisioned(peer);
  peer.run(attach(peer, 1, 2, 'CACHE'));
  const destroy = { type: 'app.destroy', app: appId(1) } as const;
  expect(refusal(peer.decide(destroy)).message).toContain('is attached to "shop" too');
  peer.run({ type: 'attachment.remove', app: appId(2), attachment: attachmentId(201) });
  expect(peer.decide(destroy).ok).toBe(true);
});

test('the add-ons of a destroyed app are deprovisioned', () => {
  const peer = oneWithApp();
  provisioned(peer);
  peer.run({ type: 'app.destroy', app: appId(1) });
  expect(nextAddonStep(peer.view, addonAt(peer))).toEqual({ do: 'deprovision' });
  peer.run(settleAddon(1, 'deprovisioned'));
  expect(addonDuties(peer.view)).toEqual([]);
});

test('an add-on provisioned concurrently with its destruction is deprovisioned again', () => {
  const [a, b] = twoWithApp();
  a.run(createAddon());
  sync(a, b);
  b.run(settleAddon(1, 'provisioned'));
  a.run({ type: 'addon.destroy', app: appId(1), addon: addonId(1), force: false, reason: null });
  a.run(settleAddon(1, 'deprovisioned'));
  expect(addonAt(a).state).toBe('deprovisioned');
  sync(a, b);
  for (const peer of [a, b]) expect(addonAt(peer).state).toBe('deprovisioning');
  expect(nextAddonStep(a.view, addonAt(a))).toMatchObject({ do: 'detach', app: appId(1) });
  a.run({ type: 'attachment.remove', app: appId(1), attachment: attachmentId(1) });
  a.run(settleAddon(1, 'deprovisioned'));
  expect(addonDuties(a.view)).toEqual([]);
});

test('records a provisioning request first, so that an unanswered one is still deprovisioned', () => {
  const [a, b] = twoWithApp();
  a.run(createAddon());
  sync(a, b);
  // This peer is partitioned, sends the request, and never gets the response.
  b.run(settleAddon(1, 'asking'));
  a.run({ type: 'addon.destroy', app: appId(1), addon: addonId(1), force: false, reason: null });
  a.run(settleAddon(1, 'deprovisioned'));
  sync(a, b);
  expect(nextAddonStep(a.view, addonAt(a))).toEqual({ do: 'deprovision' });
  a.run(settleAddon(1, 'deprovisioned'));
  expect(addonDuties(a.view)).toEqual([]);
  // No new request is recorded, but a late success still is.
  expect(a.run(settleAddon(1, 'asking'))).toEqual([]);
  a.run(settleAddon(1, 'provisioned'));
  expect(nextAddonStep(a.view, addonAt(a))).toEqual({ do: 'deprovision' });
});

test('a rollback keeps the current values of add-on vars', () => {
  const peer = oneWithApp();
  provisioned(peer);
  peer.run(deploy('one'));
  const target = peer.app().current;
  if (target === null) throw new Error('no release');
  peer.run({
    type: 'addon.config',
    app: appId(1),
    addon: addonId(1),
    config: sealedConfig({ REDIS_URL: 'redis://new' }),
  });
  peer.run(syncAddon(peer));
  peer.run(setConfig({ MINE: '2' }));
  peer.run({ type: 'release.rollback', app: appId(1), to: target });
  expect(peer.config('REDIS_URL')).toBe('redis://new');
  expect(peer.config('MINE')).toBe(null);
});

test('rejects a rollback to a release with different add-ons', () => {
  const peer = oneWithApp();
  peer.run(deploy('one'));
  const target = peer.app().current;
  if (target === null) throw new Error('no release');
  provisioned(peer);
  const release = peer.app().releases.get(target);
  expect(release && hasSameAttachments(peer.app(), release)).toBe(false);
  expect(refusal(peer.decide({ type: 'release.rollback', app: appId(1), to: target })).message).toContain(
    'different add-ons',
  );
});

test('a plan changes only if the provider accepts the change', () => {
  const peer = oneWithApp();
  provisioned(peer);
  const wish = (plan: string) => ({ type: 'addon.plan', app: appId(1), addon: addonId(1), plan }) as const;
  const answer = (done: boolean) =>
    ({
      type: 'addon.answer',
      app: appId(1),
      addon: addonId(1),
      change: addonAt(peer).change?.id ?? ('' as never),
      done,
      message: 'said so',
      config: {},
    }) as const;
  peer.run(wish('big'));
  expect(addonAt(peer)).toMatchObject({ plan: 'mini', change: { plan: 'big' } });
  peer.run(answer(false));
  expect(addonAt(peer)).toMatchObject({ plan: 'mini', change: null });
  peer.run(wish('big'));
  peer.run(answer(true));
  expect(addonAt(peer)).toMatchObject({ plan: 'big', change: null });
});

test('keeps the attachments from both sides of a partition', () => {
  const [a, b] = twoWithApp();
  provisioned(a, 1);
  sync(a, b);
  a.run(createAddon(2, { as: 'LEFT' }));
  a.run(settleAddon(2, 'provisioned'));
  a.run(syncAddon(a, 2));
  b.run(createAddon(3, { as: 'RIGHT' }));
  b.run(settleAddon(3, 'provisioned'));
  b.run(syncAddon(b, 3));
  sync(a, b);
  a.run({ type: 'release.merge', app: appId(1) });
  sync(a, b);
  for (const peer of [a, b]) {
    expect([...peer.app().attachments.values()].map(({ name }) => name).sort()).toEqual([
      'LEFT',
      'REDIS',
      'RIGHT',
    ]);
    expect([peer.config('LEFT_URL'), peer.config('RIGHT_URL')]).toEqual(['redis://2', 'redis://3']);
    expect(addonDuties(peer.view)).toEqual([]);
  }
});

test('a provider with add-ons cannot be removed', () => {
  const peer = oneWithApp();
  peer.run({ type: 'provider.set', provider: 'acme-redis', manifest: null, settings: {} });
  provisioned(peer);
  expect(refusal(peer.decide({ type: 'provider.remove', provider: 'acme-redis' })).message).toContain(
    'acme-redis-flat-1',
  );
  peer.run({ type: 'addon.destroy', app: appId(1), addon: addonId(1), force: false, reason: null });
  peer.run(settleAddon(1, 'deprovisioned'));
  peer.run({ type: 'provider.remove', provider: 'acme-redis' });
  expect(peer.view.providers.size).toBe(0);
});

test('finds an add-on by its config var, unless an attachment has that name', () => {
  const peer = oneWithApp();
  const found = (name: string) => resolveAddons(peer.view, peer.app(1), name).map(({ id }) => id);
  provisioned(peer);
  expect(found('REDIS_URL')).toEqual([addonId(1)]);
  expect(found('DATABASE_URL')).toEqual([]);
  peer.run(createAddon(2, { as: 'REDIS_URL' }));
  peer.run(settleAddon(2, 'provisioned'));
  peer.run(syncAddon(peer, 2));
  expect(found('REDIS_URL')).toEqual([addonId(2)]);
});

test.each<[unknown[], string[]]>([
  [['heroku-redis:mini'], []],
  [['heroku-postgresql'], ['heroku-postgresql']],
  [['heroku-redis', 'scheduler'], ['scheduler']],
  [[{ plan: 'heroku-redis', as: 'CACHE' }, 'heroku-redis'], ['heroku-redis --as CACHE']],
  [['heroku-redis', { plan: 'rediscloud', as: 'REDIS' }], ['heroku-redis']],
])('a push to an app with Redis names only the missing add-ons of %j', (addons, missing) => {
  const peer = oneWithApp();
  peer.run(createAddon(1, { service: 'kith-redis' }));
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer, 1));
  const app = peer.app(1);
  expect(unusedFields(app, validAppJson(JSON.stringify({ addons })), false)).toEqual(
    missing.map((words) => `addons: kith addons:create ${words} -a ${app.name}`),
  );
});

test('names the built-in replacement for an add-on of Heroku', () => {
  expect(() => mustFindPlan([], 'scheduler:standard')).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('schedule:add') }),
  );
});
