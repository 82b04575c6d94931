import { describe, expect, test } from 'vitest';
import { whyNotRestorable, appRestoreResource } from '../../src/api/data/app-trash.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { awaitsData } from '../../src/ledger/apps/trash/awaited-data.ts';
import { heirId, standsFor } from '../../src/ledger/apps/trash/heirs.ts';
import { trashedApps } from '../../src/ledger/apps/trash/trashed-apps.ts';
import type { Command } from '../../src/ledger/command.ts';
import { wantedSlots } from '../../src/dynos/placement/wanted.ts';
import type { Role } from '../../src/rights.ts';
import { addonId, attach, createAddon, settleAddon, syncAddon } from './addon-builders.ts';
import {
  appId,
  blobId,
  clusterWithApp,
  createApp,
  deploy,
  NOON,
  refusal,
  restoreApp,
  sync,
  WEB,
  type TestPeer,
} from './builders.ts';

const DAY_MS = 86_400_000;
const [app, other] = [appId(1), appId(2)];
const [ADA, EVE] = ['ada@example.com', 'eve@example.com'];
const DESTROY = { type: 'app.destroy', app } as const;
const PURGE = { type: 'app.purge', apps: [app] } as const;
const PORT = {
  process: WEB,
  protocol: 'tcp',
  first: 2222,
  count: 1,
  inside: null,
  hasProxyProtocol: false,
} as const;

function after(...commands: readonly Command[]): TestPeer {
  const peer = clusterWithApp(1)[0]!;
  for (const command of commands) peer.run(command);
  return peer;
}

function restore(peer: TestPeer, n = 1): readonly string[] {
  peer.run(restoreApp(peer.app(n)));
  const { fate } = peer.app(n);
  return fate?.tag === 'restored' ? fate.losses : ['not restored'];
}

function withAddon(service = 'kith-redis'): TestPeer {
  const peer = after(deploy('one'), createAddon(1, { service }), settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer));
  return peer;
}

test("keeps a destroyed app's code for a week, or until it is purged", () => {
  const peer = after(deploy('one'), DESTROY);
  const keeps = (days: number) => blobsInReach(peer.view, NOON + days * DAY_MS).has(blobId('one'));
  expect([keeps(6.9), keeps(7.1)]).toEqual([true, false]);
  peer.run(PURGE);
  expect(keeps(0)).toBe(false);
  expect(refusal(peer.decide(restoreApp(peer.app()))).message).toContain('deleted from the trash');
});

test('never purges an app that is back', () => {
  const peer = after(DESTROY);
  restore(peer);
  expect(peer.decide(PURGE).ok).toBe(false);
});

test('a restore fails the releases that were pending, so that no command runs twice', () => {
  const migrating = { web: 'serve', release: 'migrate' };
  const peer = after(deploy('one'), deploy('two', 1, migrating), deploy('three', 1, migrating), DESTROY);
  expect(restore(peer).join()).toContain('had not finished');
  const statuses = [...peer.app().releases.values()].map(({ status }) => status);
  expect(statuses.filter((status) => status !== 'succeeded')).toEqual(['failed', 'failed']);
  expect(peer.app().releases.get(peer.app().current!)?.slug?.id).toBe(blobId('one'));
});

describe('domains and ports', () => {
  const claims = (id: typeof app): Command[] => [
    { type: 'domain.add', app: id, hostname: 'www.example.com', domain: id },
    { type: 'port.open', app: id, process: WEB, number: 61_500 },
    { type: 'port.publish', app: id, ...PORT },
  ];
  const holders = (peer: TestPeer) => [
    peer.view.domains.get('www.example.com'),
    peer.view.ports.get(61_500)?.app,
    peer.app().published.size,
  ];

  test('return each time', () => {
    const peer = after(...claims(app));
    for (let round = 0; round < 2; round += 1) {
      peer.run(DESTROY);
      expect(peer.view.ports.size).toBe(0);
      expect(restore(peer)).toEqual([]);
      expect(holders(peer)).toEqual([app, app, 1]);
    }
  });

  test('stay with an app that has taken them', () => {
    const peer = after(...claims(app), DESTROY, createApp(2, 'shop'), ...claims(other));
    expect(restore(peer).join()).toMatch(/61500.*2222.*www\.example\.com/);
    expect(holders(peer)).toEqual([other, other, 0]);
  });
});

describe('add-ons', () => {
  test('an app waits for the heir of its database, which has the same name', () => {
    const peer = withAddon();
    peer.run(DESTROY);
    restore(peer);
    expect([...peer.app().addons.values()]).toMatchObject([
      { state: 'deprovisioning' },
      { state: 'provisioning', from: addonId(1), name: 'acme-redis-flat-1' },
    ]);
    expect(wantedSlots(peer.view)).toEqual([]);
  });

  test('a peer that gets the ops one by one neither removes the heir nor starts the app', () => {
    const [peer, slow] = clusterWithApp(2) as [TestPeer, TestPeer];
    for (const command of [
      deploy('one'),
      createAddon(1, { service: 'kith-redis' }),
      settleAddon(1, 'provisioned'),
      DESTROY,
    ])
      peer.run(command);
    sync(peer, slow);
    for (const op of peer.run(restoreApp(peer.app()))) {
      slow.receive([op]);
      expect(slow.app().addons.get(heirId(addonId(1)))?.state).not.toBe('deprovisioning');
      expect(wantedSlots(slow.view)).toEqual([]);
    }
    expect(slow.app().destroyed).toBe(false);
  });

  test('a database that is long gone returns from its latest dump, each time', () => {
    const peer = withAddon();
    for (const addon of [addonId(1), heirId(addonId(1))]) {
      peer.run({ ...settleAddon(1, 'provisioned'), addon } as Command);
      peer.run(DESTROY);
      peer.run({ ...settleAddon(1, 'deprovisioned'), addon } as Command);
      expect(restore(peer)).toEqual([]);
      expect(peer.app().addons.get(heirId(addon))).toMatchObject({ from: addon, name: 'acme-redis-flat-1' });
    }
  });

  test('a second destruction before the database is back loses no data', () => {
    const peer = withAddon();
    for (let round = 0; round < 2; round += 1) {
      peer.run(DESTROY);
      restore(peer);
    }
    const id = heirId(heirId(addonId(1)));
    expect(peer.app().addons.get(id)).toMatchObject({ state: 'provisioning', from: addonId(1) });
    expect([...peer.app().attachments.values()]).toMatchObject([{ addon: id }]);
  });

  test('a dump that was never loaded stays for as long as its app can return', () => {
    const peer = withAddon();
    peer.run(DESTROY);
    const stored = { archive: blobId('dump'), bytes: 1 };
    peer.run({ type: 'addon.dump', app, addon: addonId(1), stored, fault: null });
    peer.wall += 6 * DAY_MS;
    restore(peer);
    peer.run(DESTROY);
    const keeps = (days: number) => blobsInReach(peer.view, NOON + days * DAY_MS).has(stored.archive);
    expect([keeps(12), keeps(14)]).toEqual([true, false]);
  });

  test.each([
    ['kith-redis', 'absent', false],
    ['kith-redis', 'deleted', true],
    ['kith-postgresql', 'absent', true],
  ])('a restore of %s whose dump is %s lacks data: %s', (service, how, lacks) => {
    const [peer, addon] = [withAddon(service), addonId(1)];
    const progress = () =>
      appRestoreResource(peer.view, [], { id: app, name: 'blog', apps: [peer.app()], at: 0 });
    peer.run(DESTROY);
    peer.run(
      how === 'deleted'
        ? { type: 'addon.discard', app, addon }
        : { type: 'addon.dump', app, addon, stored: null, fault: null },
    );
    restore(peer);
    peer.run({ ...settleAddon(1, 'provisioned'), addon: heirId(addon) } as Command);
    expect(progress().lacks_data).toBe(lacks);
    peer.run({ type: 'addon.discard', app, addon, isReplaced: true });
    expect(progress().lacks_data).toBe(false);
  });

  test('an heir inherits earlier backups, and says if no host has its dump', () => {
    const [peer, addon] = [withAddon(), addonId(1)];
    peer.run(DESTROY);
    peer.run({ type: 'addon.dump', app, addon, stored: { archive: blobId('dump'), bytes: 1 }, fault: null });
    restore(peer);
    expect(standsFor(peer.view, heirId(addon), { app, addon })).toBe(true);
    expect(standsFor(peer.view, addon, { app, addon: heirId(addon) })).toBe(false);
    const entry = { id: app, name: 'blog', apps: [peer.app()], at: 0 };
    expect(appRestoreResource(peer.view, [], entry).waits_for.join()).toContain(
      'no running host has its dump',
    );
  });

  test("another provider's add-on is named as lost", () => {
    const peer = withAddon('acme-redis');
    peer.run(DESTROY);
    expect(restore(peer).join()).toContain('kith addons:create acme-redis:mini -a blog');
    expect(awaitsData(peer.app())).toBe(false);
  });

  test('a project returns with its earlier scale and its shared database', () => {
    const peer = withAddon();
    peer.run(createApp(2, 'shop'));
    peer.run(attach(peer, 1, 2, 'CACHE'));
    for (const quantity of [3, 0])
      peer.run({ type: 'formation.scale', app, updates: [{ type: WEB, quantity }] });
    expect(peer.decide({ type: 'project.destroy', name: 'all', apps: [app] }).ok).toBe(false);
    peer.run({ type: 'project.destroy', name: 'all', apps: [app, other] });
    expect(trashedApps(peer.view, NOON)).toMatchObject([{ name: 'all', apps: { length: 2 } }]);
    peer.run(restoreApp(peer.app(), peer.app(2)));
    expect(peer.app().formation.get(WEB)?.quantity).toBe(3);
    expect([...peer.app(2).attachments.values()]).toMatchObject([{ addon: heirId(addonId(1)) }]);
  });
});

describe('access', () => {
  const invite = {
    type: 'collaborator.set',
    app,
    user: EVE,
    permissions: ['view', 'operate', 'manage'],
  } as const;
  const setRole = (role: Role | null) => ({ type: 'user.set', user: EVE, role }) as const;

  test('a removed user does not regain it, even as a member again', () => {
    const peer = after(setRole('member'), invite, DESTROY, setRole(null), setRole('member'));
    restore(peer);
    expect(peer.app().collaborators.size).toBe(0);
  });

  test("an app does not regain another's database after its owner has lost access", () => {
    const peer = withAddon();
    for (const command of [setRole('member'), invite]) peer.run(command);
    peer.run(createApp(2, 'shop'), { user: EVE });
    peer.run(attach(peer, 1, 2, 'CACHE'));
    peer.run({ type: 'app.destroy', app: other });
    peer.run({ ...invite, permissions: null });
    expect(restore(peer, 2).join()).toContain('no longer uses an add-on of "blog"');
    expect(peer.config('CACHE_URL', 2)).toBeNull();
  });

  test.each([
    ['admin', 1],
    ['member', 0],
  ] as const)('a restore by the role %s brings back %i floating addresses', (role, count) => {
    const address = { type: 'address.set', address: '192.0.2.7', follows: app, isSet: true } as const;
    const peer = after(setRole(role), invite, address, DESTROY);
    peer.run(restoreApp(peer.app()), { user: EVE });
    expect(peer.view.addresses.size).toBe(count);
  });

  test('only an admin restores an app that sites would start again', () => {
    const view = { ...after(DESTROY).view, rollouts: new Map([[app, { plan: { isOn: true } } as never]]) };
    const owner = { user: ADA, role: 'member', scopes: ['global'], token: null } as const;
    expect(whyNotRestorable(view, owner, trashedApps(view, NOON)[0]!)).toContain('sites');
  });

  test.each<[string, boolean, string, Role, Command[]]>([
    ['the user who destroyed it', true, ADA, 'viewer', []],
    ['a member who manages it', true, EVE, 'member', [invite]],
    ['another member', false, EVE, 'member', []],
    ['a manager who cannot create apps', false, EVE, 'collaborator', [invite]],
    ["the owner, despite an admin's grant", false, ADA, 'member', [{ type: 'port.publish', app, ...PORT }]],
    ['an admin', true, EVE, 'admin', [{ type: 'port.publish', app, ...PORT }]],
  ])('%s may restore an app: %s', (_, may, user, role, commands) => {
    const { view } = after(setRole(role), ...commands, DESTROY);
    expect(
      whyNotRestorable(view, { user, role, scopes: ['global'], token: null }, trashedApps(view, NOON)[0]!) ===
        null,
    ).toBe(may);
  });
});

test('in a split, a restore beats a purge, and an earlier new app keeps the name', () => {
  const peers = clusterWithApp(3) as [TestPeer, TestPeer, TestPeer];
  const [ash, birch, cedar] = peers;
  ash.run(DESTROY);
  sync(...peers);
  ash.run(createApp(2, 'blog'));
  expect(refusal(ash.decide(restoreApp(ash.app()))).message).toContain('another app is named');
  birch.wall += 60_000;
  restore(birch);
  cedar.wall += 120_000;
  cedar.run(PURGE);
  sync(...peers);
  for (const peer of peers) {
    expect(peer.view.names.get('blog')).toBe(other);
    expect(peer.app()).toMatchObject({ destroyed: false, name: expect.stringMatching(/^blog-/) });
  }
});
