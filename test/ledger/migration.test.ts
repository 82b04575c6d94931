import { expect, test } from 'vitest';
import type { DynoSpec } from '../../src/interfaces/runtime.ts';
import { dutiesIn } from '../../src/ledger/areas.ts';
import type { Privilege } from '../../src/ledger/containers/privileges.ts';
import { isOrdered } from '../../src/ledger/domains/certificate-duties.ts';
import { logRetentionMs } from '../../src/ledger/log-retention/retention.ts';
import { CLUSTER_SETTINGS, SETTINGS_AND_RULES } from '../../src/ledger/settings/setting-types.ts';
import { ReservedNames } from '../../src/ledger/zones/reserved-names.ts';
import { guessedSidecars, withLocalLender } from '../../src/peer/dynos/local-lender.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { wholeOrder } from '../../src/sites/apps/order-app.ts';
import { readSettings } from '../../src/sites/apps/read-settings.ts';
import { hasSettings, settingCommands } from '../../src/sites/apps/write-settings.ts';
import { orderAt, setUpChain, siteId, Leader } from '../sites/chain.ts';
import {
  appId,
  cluster,
  createApp,
  deploy,
  MIGRATE,
  oldCluster,
  sync,
  TestPeer,
  turnOffRule,
  WEB,
} from './builders.ts';

const [BOB, EVE] = ['bob@example.com', 'eve@example.com'];
const DAY_MS = 86_400_000;
const old = (known?: readonly string[]) => oldCluster(1, known)[0]!;

function choose(peer: TestPeer, step: string, tag: 'declined' | 'ordered'): void {
  const choice = tag === 'declined' ? { tag } : { tag, target: '' };
  peer.write({ kind: 'step.choose', step, choice });
}

test('a new cluster needs no migration, even with a setting off', () => {
  const peer = new TestPeer(0);
  const founding = { name: 'home', peer: peer.id, caCert: '', caKey: new Uint8Array(), key: 'k' };
  peer.run({ type: 'cluster.found', ...founding, settingsOff: ['local-names'] });
  expect(peer.view.unmigrated).toBeUndefined();
  expect(peer.view.settings).toEqual(new Set(CLUSTER_SETTINGS).difference(new Set(['local-names'])));
  expect(peer.run(MIGRATE)).toEqual([]);
});

test.each([[undefined], [['end-links', 'reserve-names']], [SETTINGS_AND_RULES.slice(0, -1)]])(
  'turns on what the founding op lacks, once (%#)',
  (known) => {
    const peer = old(known);
    const lacking = SETTINGS_AND_RULES.filter((name) => known?.includes(name) !== true);
    expect(peer.run(MIGRATE).map(({ op }) => op.body)).toMatchObject(
      lacking.map((name) => ({ name, isOn: true })),
    );
    expect([peer.view.settings, peer.view.unmigrated]).toEqual([new Set(CLUSTER_SETTINGS), undefined]);
    expect(peer.run(MIGRATE)).toEqual([]);
  },
);

test('a setting stays off if it was turned off or declined, and local names do on a rented server', () => {
  const peer = old();
  peer.run({ type: 'settings.set', changes: { 'private-names': false } });
  choose(peer, 'check-releases', 'declined');
  choose(peer, 'strict-root', 'declined');
  expect(peer.view.settings.size).toBe(0);
  peer.run({ ...MIGRATE, isAtHome: false });
  expect([[...peer.view.settings], peer.view.unmigrated]).toEqual([['patch-stacks'], undefined]);
});

test("two hosts agree, and the late one does not undo an admin's choice", () => {
  const [first, late] = oldCluster(2) as [TestPeer, TestPeer];
  first.run(MIGRATE);
  first.run({ type: 'settings.set', changes: { 'patch-stacks': false } });
  late.wall += DAY_MS;
  late.run(MIGRATE);
  sync(first, late);
  for (const { view } of [first, late])
    expect([view.settings.has('patch-stacks'), view.settings.size, view.unmigrated]).toEqual([
      false,
      3,
      undefined,
    ]);
});

test('open and failed orders for deleted steps leave no duty', () => {
  const peer = old();
  for (const step of ['end-links', 'separate-redis:kith-redis']) choose(peer, step, 'ordered');
  expect(dutiesIn(peer.view).filter(({ kind }) => kind === 'upgrade-steps')).toEqual([]);
});

/** Bob's app 1 and Eve's app 2 have these domains in the zone of the DNS hook. */
function holding(bobs: readonly string[], eves: readonly string[] = []): TestPeer[] {
  const peers = oldCluster(2);
  const peer = peers[0]!;
  peer.run({ type: 'acme.dns', hook: { zones: ['example.com'], url: null, waitSeconds: 0 } });
  for (const [at, [user, names]] of (
    [
      [BOB, bobs],
      [EVE, eves],
    ] as const
  ).entries()) {
    peer.run({ type: 'user.set', user, role: 'member' });
    peer.run(createApp(at + 1, `app-${at}`), { user });
    for (const [n, hostname] of names.entries())
      peer.write({ kind: 'domain.add', app: appId(at + 1), domain: appId(100 + 10 * at + n), hostname });
  }
  sync(...peers);
  return peers;
}

const unordered = ({ view }: TestPeer) =>
  [...view.apps.values()].flatMap((app) =>
    [...app.domains.values()].flatMap((domain) => (isOrdered(view, app, domain) ? [] : domain.hostname)),
  );

test('held names keep their certificates, and their owners get nothing else', () => {
  const [peer] = holding(['mail.example.com', '*.team.example.com'], ['pay.team.example.com']) as [TestPeer];
  expect([peer.view.domains.size, unordered(peer)]).toEqual([3, []]);
  peer.run(MIGRATE);
  expect([unordered(peer), new ReservedNames(peer.view).held()]).toEqual([[], []]);
  const bob = { user: BOB, role: 'member' } as const;
  expect(new ReservedNames(peer.view).againstDomain(bob, 'www.example.com')).not.toBeNull();
});

test("neither the dashboard's name nor the cluster's domain is delegated", () => {
  const [peer] = holding(['kith.apps.example.com', 'apps.example.com']) as [TestPeer];
  peer.run({ ...MIGRATE, hostDomain: 'apps.example.com' });
  expect(peer.view.zones.size).toBe(0);
});

test('a host that gets only some of the ops fails no certificate, and can finish', () => {
  const names = ['a.example.com', 'b.example.com'];
  const total = holding(names)[0]!.run(MIGRATE).length;
  for (let count = 0; count <= total; count++) {
    const [first, other] = holding(names) as [TestPeer, TestPeer];
    other.receive(first.run(MIGRATE).slice(0, count));
    expect(unordered(other)).toEqual([]);
    other.run(MIGRATE);
    sync(first, other);
    expect([unordered(first), first.view.zones.size, first.view.unmigrated]).toEqual([[], 2, undefined]);
  }
});

/** App 2 is a sidecar of app 1. */
function withSidecar(isChecked: boolean, settings = {}): TestPeer {
  const peer = old();
  const privileges: Privilege[] = [
    { kind: 'capability', name: 'NET_ADMIN' },
    { kind: 'network_of', app: appId(1), type: WEB },
  ];
  for (const n of [1, 2]) {
    peer.run(createApp(n, `app-${n}`));
    peer.run(deploy('one', n));
    const about = { app: appId(n), process: WEB, files: {}, privileges: privileges.slice(n - 1, n) };
    peer.run({ type: 'container.update', ...about, settings: n === 2 ? settings : {} });
  }
  const setting = { probe: { tag: 'command', command: 'true' } } as const;
  if (isChecked) peer.write({ kind: 'check.set', app: appId(1), type: WEB, setting });
  return peer;
}

const sidecarOf = (peer: TestPeer) => peer.app(2).containers.get(WEB)!;

function running({ fold }: TestPeer, isChecked = true): PeerState {
  const lives = [1, 2].map((n) => ({
    dyno: `d${n}`,
    slot: { app: appId(n), type: WEB, ...(isChecked && { checks: [] }) },
    state: { tag: 'up' },
  }));
  return { fold, dynos: new Map(lives.map((life) => [life.dyno, life])) } as never;
}

test('the sidecar of a checked VPN waits for no tunnel, until its host has judged or a user has chosen', () => {
  const peer = withSidecar(true);
  const container = { privileges: sidecarOf(peer).privileges } as NonNullable<DynoSpec['container']>;
  expect(withLocalLender(running(peer), { container }).container?.needsTunnel).toBe(false);
  peer.run(MIGRATE);
  expect(withLocalLender(running(peer), { container }).container?.needsTunnel).toBeUndefined();
  expect(sidecarOf(peer).settings.needsTunnel).toBe(false);
  expect(guessedSidecars(running(peer))).toMatchObject([{ dyno: 'd2', lender: 'd1' }]);
  peer.run({
    type: 'container.update',
    app: appId(2),
    process: WEB,
    settings: { needsTunnel: false },
    files: {},
  });
  expect(guessedSidecars(running(peer))).toEqual([]);
});

test('Kith takes its guess back in an app that only admins may change, and changes nothing else there', () => {
  const peer = withSidecar(true);
  const about = { type: 'container.update', app: appId(2), process: WEB, files: {} } as const;
  peer.run({ ...about, settings: {}, privileges: [...sidecarOf(peer).privileges!, { kind: 'privileged' }] });
  peer.run(MIGRATE);
  const mayWrite = (user: string, settings: object) => peer.decide({ ...about, settings }, { user }).ok;
  const undo = { needsTunnel: null };
  expect([mayWrite(BOB, undo), mayWrite('kith', { port: 81 })]).toEqual([false, false]);
  expect(mayWrite('kith', undo)).toBe(true);
});

test('a guess about the tunnel does not hold once the VPN has no health check', () => {
  const peer = withSidecar(true);
  peer.run(MIGRATE);
  const { settings, privileges } = sidecarOf(peer);
  const container = { ...settings, privileges } as NonNullable<DynoSpec['container']>;
  const settingIf = (isChecked: boolean) =>
    withLocalLender(running(peer, isChecked), { container }).container?.needsTunnel;
  expect([settingIf(true), settingIf(false)]).toEqual([false, undefined]);
});

test("an office's guess about the tunnel reaches no site, and a site's own outlasts an order", () => {
  const peer = withSidecar(true);
  const read = () => [...readSettings(peer.view, peer.app(2)).values()];
  const ordered = read();
  peer.run(MIGRATE);
  expect([read(), hasSettings(peer.view, peer.app(2), ordered)]).toEqual([ordered, true]);
  const obey = (settings: object) => {
    const value = { settings, mayBeRoot: false, privileges: sidecarOf(peer).privileges! };
    for (const command of settingCommands(peer.view, peer.app(2), [{ kind: 'container', key: WEB, value }]))
      peer.run(command);
    return sidecarOf(peer).settings;
  };
  expect(obey({ port: 81 })).toEqual({ port: 81, needsTunnel: false, isTunnelGuessed: true });
  expect(obey({ needsTunnel: true })).toEqual({ needsTunnel: true });
});

test('a sidecar that already waited for its tunnel still does', () => {
  for (const peer of [withSidecar(false), withSidecar(true, { needsTunnel: true })]) {
    const before = sidecarOf(peer);
    peer.run(MIGRATE);
    expect(sidecarOf(peer)).toEqual(before);
  }
});

test('logs end after a day where the week was refused, and none end before the migration', () => {
  const [open, refused, shortened] = [old(), old(), old()];
  shortened.run({ type: 'logs.retention', hours: 48 });
  for (const peer of [refused, shortened]) turnOffRule(peer, 'week-of-logs');
  const days = [open, refused, shortened].map((peer) => {
    expect(logRetentionMs(peer.view)).toBeNull();
    peer.run(MIGRATE);
    return logRetentionMs(peer.view)! / DAY_MS;
  });
  expect(days).toEqual([7, 1, 2]);
});

test('automatic updates save a point, unless a user has declined that under the rule', () => {
  const saves = [old(), cluster(1)[0]!].map((peer) => {
    peer.run(createApp());
    const updates = { image: 'docker.io/library/nginx:1', isAutomatic: true, backsUp: false, user: BOB };
    peer.run({ type: 'image.updates', app: appId(1), updates });
    peer.run(MIGRATE);
    return peer.app().imageUpdates?.savesPoint;
  });
  expect(saves).toEqual([true, undefined]);
});

test.each([true, false])('sites always go back only where strict-deploys was turned off: %s', (isOff) => {
  const peer = old();
  setUpChain(peer, 1);
  new Leader(peer).look(0);
  if (isOff) turnOffRule(peer, 'strict-deploys');
  const order = () => wholeOrder(peer.view, [orderAt(peer, siteId(0))!]);
  expect(order().strict).toBeUndefined();
  peer.run(MIGRATE);
  expect([order().strict, order().apps[0]?.strict]).toEqual(isOff ? [undefined, false] : [true, undefined]);
});
