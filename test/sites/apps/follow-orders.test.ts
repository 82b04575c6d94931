import { expect, test, vi } from 'vitest';
import type { AddonId, AttachmentId, JobId, VolumeId } from '../../../src/ids.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { isChecked } from '../../../src/ledger/outcomes/must-answer.ts';
import { currentRelease, currentSlug } from '../../../src/ledger/releases/current-release.ts';
import { unitOf } from '../../../src/prng.ts';
import { advanced, type OrderedApp } from '../../../src/sites/apps/attempts.ts';
import { leftOut } from '../../../src/sites/apps/left-out.ts';
import { localAppOf, localIdOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { planApp } from '../../../src/sites/apps/plan-app.ts';
import { readSettings } from '../../../src/sites/apps/read-settings.ts';
import { msUntilWindow } from '../../../src/sites/apps/switch-window.ts';
import { eventually } from '../../helpers/eventually.ts';
import {
  appId,
  clusterWithApp,
  createApp,
  deploy,
  sealed,
  setConfig,
  slugOf,
  sync,
  TestPeer,
  WEB,
} from '../../ledger/builders.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';
import { orderOf, TestSite, withCode } from './test-site.ts';
import { mustFindRelease } from '../../../src/api/deploys/release.ts';
import { oneOffVolumes } from '../../../src/dynos/placement/slot-volumes.ts';

vi.setConfig({ testTimeout: 60_000 });

const CLOSED_WINDOW = `0 ${(new Date().getHours() + 12) % 24} * * *`;
const app = appId(1);
const volume = appId(50) as string as VolumeId;

function newOffice(): TestPeer {
  const office = clusterWithApp(1)[0] as TestPeer;
  office.run(setConfig({ MODE: 'old' }));
  office.run(deploy('one'));
  return office;
}

/** Uses every kind of setting that an order has. */
function furnish(office: TestPeer): TestPeer {
  const web = { app, process: WEB };
  const file = { content: sealed('aGk='), bytes: 2, mode: 0o644, uid: 0, gid: 0 };
  const spec = {
    cron: '0 3 * * *',
    zone: 'UTC',
    command: 'tidy',
    type: 'scheduler',
    size: 'Basic',
    timeoutSeconds: 60,
    overlap: 'forbid',
    isAtMostOnce: false,
  } as const;
  const commands: readonly Command[] = [
    setConfig({ MODE: 'new', EXTRA: '1' }),
    { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 2 }] },
    { type: 'formation.autosleep', app, after: 'off' },
    { type: 'check.set', ...web, setting: { retries: 9 } },
    {
      type: 'container.update',
      ...web,
      settings: { port: 80 },
      mayBeRoot: true,
      privileges: [{ kind: 'host_ports' }],
      files: { '/etc/a:b': file },
    },
    { type: 'port.open', app, process: 'cache', number: null },
    {
      type: 'port.publish',
      ...web,
      protocol: 'udp',
      first: 5353,
      count: 1,
      inside: 53,
      hasProxyProtocol: false,
    },
    { type: 'job.add', app, job: 'aaaaaaaa' as JobId, spec },
    { type: 'routing.set', app, changes: { 'basic-auth:ada': 'hash' } },
    { type: 'redirect.set', app, redirect: { port: null } },
    { type: 'hsts.set', app, hsts: { seconds: 60, subdomains: false, preload: false } },
    { type: 'app.update', app, features: { 'http-session-affinity': true } },
    {
      type: 'group.set',
      app,
      group: { id: appId(9), name: 'shop', services: [{ type: WEB, names: ['till'], ports: [] }] },
    },
    { type: 'volume.create', app, volume, name: 'data', place: { peer: office.id, copy: 'a'.repeat(16) } },
    { type: 'volume.ready', app, volume, by: office.id, copy: 'a'.repeat(16) },
    { type: 'volume.mount', app, volume, mount: { process: 'web', path: '/app/data' } },
  ];
  for (const command of commands) office.run(command, { user: 'local@test' });
  return office;
}

function stateOf(site: TestSite): object {
  return {
    slug: currentSlug(site.app)?.id,
    config: site.config,
    settings: readSettings(site.ledger.view, site.app),
  };
}

async function liveSite(office: TestPeer, hosts = 1): Promise<TestSite> {
  const site = new TestSite(hosts);
  await site.send(orderOf(office)).until('live');
  return site;
}

test("a site gets the office's settings, and its vars override the app's", async () => {
  const office = furnish(newOffice());
  const site = new TestSite();
  await site.send(orderOf(office, { MODE: 'leeds' })).until('live');
  expect(stateOf(site)).toEqual({
    slug: slugOf('one').id,
    config: { MODE: 'leeds', EXTRA: '1' },
    settings: readSettings(office.view, office.app()),
  });
  expect(site.report).toMatchObject({ release: 'v5', running: 'v5' });
  expect(site.setbacks).toEqual([]);
});

test("an order names an add-on's plan and never its vars, and fails at a site without that provider", async () => {
  const office = newOffice();
  const addon = appId(60) as string as AddonId;
  const config = { MAIL_URL: sealed('smtp://secret') };
  const attachment = { id: appId(61) as string as AttachmentId, name: 'MAIL' };
  office.run({
    type: 'addon.create',
    app,
    addon,
    name: 'mail-1',
    service: 'mail',
    plan: 'free',
    options: sealed('{}'),
    attachment,
    prefix: 'MAIL',
    willSet: [],
    confirm: null,
  });
  office.run({
    type: 'addon.settle',
    app,
    addon,
    config,
    state: 'provisioned',
    providerId: '1',
    message: null,
    drainUrl: null,
  });
  office.run({
    type: 'attachment.sync',
    app,
    addon,
    version: office.app().addons.get(addon)?.configVersion ?? '',
    vars: config,
  });
  expect(office.config('MAIL_URL')).toBe('smtp://secret');
  expect(orderOf(office).addons).toMatchObject([{ plan: 'mail:free', as: 'MAIL' }]);
  expect(JSON.stringify(orderOf(office))).not.toContain('secret');

  const site = new TestSite();
  await site.send(orderOf(office)).until('failed');
  expect(site.report?.reason).toContain('mail');
  await site.send(orderOf(office, { MAIL_URL: 'smtp://shop' })).until('live');
});

test("rules and shares lead to the site's copies of other apps", async () => {
  const office = furnish(newOffice());
  office.run(createApp(2, 'viewer'));
  office.run(deploy('two', 2));
  office.run({ type: 'routing.set', app: appId(2), changes: { 'forward-auth': `${app}/check` } });
  office.run({
    type: 'volume.share',
    app: appId(2),
    process: 'web',
    path: '/app/in',
    from: { owner: app, volume, isReadOnly: true },
  });
  const site = new TestSite();
  await site.send(orderOf(office, {}, 2), orderOf(office)).until('live');
  const viewer = localAppOf(site.ledger.view, { id: site.link }, appId(2));
  expect(viewer?.routing.get('forward-auth')).toBe(`${site.app.id}/check`);
  expect(viewer?.shares.get('web:/app/in')?.owner).toBe(site.app.id);
});

test.each([
  ['dynos', { web: 'false' }, 'web.1 keeps crashing'],
  ['held dynos', { web: 'held' }, 'web.1 keeps crashing'],
  ['answers', { web: 'errors' }, 'status 500'],
  ['release command', { web: 'new', release: 'false' }, 'The release command failed'],
])(
  'after a failure of its %s, a site returns to its code, vars and settings, and stays there',
  async (_, code, reason) => {
    const office = newOffice();
    const site = new TestSite();
    const good = withCode(orderOf(office), { web: 'old', release: 'migrate' });
    await site.send(good).until('live');
    const before = stateOf(site);
    const bad = withCode(orderOf(furnish(office)), code);
    site.onWrite = () => void (site.isOnline = false);
    await site.send(bad).until('failed');
    expect(stateOf(site)).toEqual(before);
    expect(site.report).toMatchObject({ running: 'v4', reason });
    expect(planApp(sightAt(site, bad))).toEqual({ do: 'rest' });
    await site.send(good).until('live');
    // Only the first release has run the old release command.
    expect(
      [...site.app.releases.values()].filter(({ settled }) => settled?.status === 'succeeded'),
    ).toHaveLength(1);
  },
);

test('a site discards an order whose live release a worker has sent back', async () => {
  const office = newOffice();
  const site = new TestSite();
  await site.send(withCode(orderOf(office), { web: 'old' })).until('live');
  const before = stateOf(site);
  await site.send(withCode(orderOf(furnish(office)), { web: 'new' })).until('live');
  await vi.waitUntil(() => site.app.ordered?.attempt?.stage === 'trial');
  const failure = { cause: 'crash', reason: 'worker.1 keeps crashing' };
  const hold = { round: 0, stage: 'held', type: 'worker' } as const;
  const launch = { isCanary: false, failure, isAboutErrors: true, hold } as const;
  site.run({ type: 'release.outcome', app: site.app.id, release: site.app.current!, launch });
  expect(site.report).toMatchObject({ state: 'crashing', reason: failure.reason });
  await site.until('failed');
  expect([stateOf(site), site.report?.reason]).toEqual([before, failure.reason]);
});

function sightAt(site: TestSite, order: ReturnType<typeof orderOf>): Parameters<typeof planApp>[0] {
  return {
    view: site.ledger.view,
    site: site.link,
    source: app,
    order,
    all: { apps: [order] },
    hosts: { alive: 1, all: 1, away: [] },
    whyCrashing: () => null,
    lacksFiles: () => false,
    isTrialOver: false,
  };
}

test('a failed fix for a release that never came up returns to the last live one', async () => {
  const office = newOffice();
  const site = await liveSite(office);
  const before = stateOf(site);
  await site.send(withCode(orderOf(furnish(office), { ONLY_HERE: '1' }), { web: 'hang' })).until('releasing');
  await site.send(withCode(orderOf(office), { web: 'fix', release: 'false' })).until('failed');
  expect(stateOf(site)).toEqual(before);
});

test('the old code keeps its volume and login during a release command', async () => {
  const site = await liveSite(furnish(newOffice()));
  const seen = new Set<string>();
  site.onWrite = () =>
    void seen.add(`${[...site.app.volumes.values()][0]?.mount?.path} ${site.app.routing.size}`);
  await site.send(withCode(orderOf(newOffice()), { web: 'new', release: 'false' })).until('failed');
  expect([...seen]).toEqual(['/app/data 1']);
});

test("a release waits for the host of the app's volume", async () => {
  const office = furnish(newOffice());
  const site = await liveSite(office, 2);
  const { peers } = site;
  site.peers = peers.filter(({ peer }) => peer !== [...site.app.volumes.values()][0]?.place.peer);
  site.send(orderOf(office));
  expect(await eventually(() => site.report?.reason)).toContain('has a volume or database');
  site.peers = peers;
  await site.until('live');
});

test('a release command that is interrupted once does not fail the release', async () => {
  const site = await liveSite(furnish(newOffice()));
  site.powerCuts = 1;
  await site.send(withCode(orderOf(newOffice()), { web: 'new', release: 'migrate' })).until('live');
  expect(site.config).toEqual({ MODE: 'old' });
});

test('crashes take a live release back only during its trial', async () => {
  const office = newOffice();
  const site = await liveSite(office);
  const order = withCode(orderOf(office), { web: 'two' });
  await site.send(order).until('live');
  const sight = { ...sightAt(site, order), whyCrashing: () => 'It crashes' };
  expect(planApp(sight)).toMatchObject({ commands: [{ release: { slug: slugOf('one') } }] });
  expect(planApp({ ...sight, isTrialOver: true })).toMatchObject({
    commands: [{ record: { attempt: { stage: 'live' } } }],
  });
  expect(planApp({ ...sight, hosts: { alive: 1, all: 3, away: [] } })).toMatchObject({ do: 'hold' });
});

test.each([0, 1, 2, 3, 4, 5])(
  'restarts and a second worker change no result and repeat no release (seed %i)',
  async (seed) => {
    const [plain, full] = [newOffice(), furnish(newOffice())];
    const site = new TestSite(3);
    site.onWrite = () => {
      if (unitOf(`${seed} ${site.ledger.ops.length}`) < seed / 8) return;
      site.restart();
      if (seed % 2 === 1) site.startWorker();
    };
    await site.send(orderOf(full)).until('live');
    const before = stateOf(site);
    await site.send(withCode(orderOf(plain), { web: 'false' })).until('failed');
    expect(stateOf(site)).toEqual(before);
    await site.send().until('off');
    expect([site.app.formation.get(WEB)?.quantity, site.app.jobPause?.isPaused]).toEqual([0, true]);
    await site.send(orderOf(plain)).until('live');
    expect(stateOf(site)).toMatchObject({ settings: readSettings(plain.view, plain.app()) });
    expect([site.app.releases.size, site.app.volumes.size]).toEqual([6, 1]);
  },
);

test('a release waits until every live host has the slug', async () => {
  const site = new TestSite(2);
  site.storesSlugs = false;
  site.send(orderOf(newOffice()));
  await eventually(() => site.setbacks.some((text) => text.includes('has not stored the slug')));
  expect([site.report?.state, currentSlug(site.app)]).toEqual(['preparing', null]);
  site.peers = site.peers.map((each, at) => (at === 0 ? each : { ...each, verdict: 'down' }));
  await site.until('live');
});

test('a release does not wait for a host whose disk has no room for the slug', async () => {
  const site = new TestSite(2);
  site.storesSlugs = false;
  const disk = { freeMiB: 286, totalMiB: 8_000 };
  site.peers = site.peers.map((each, at) =>
    at === 0 ? each : { ...each, facts: peerFacts(each.peer, { disk }) },
  );
  await site.send(orderOf(newOffice())).until('live');
  expect(site.setbacks).toEqual([]);
});

test('a site downloads before its window, and then needs no uplink', async () => {
  const office = newOffice();
  const at = CLOSED_WINDOW;
  const site = new TestSite();
  await site.send({ ...orderOf(office), at }).until('live');
  const before = stateOf(site);
  const order = orderOf(furnish(office));
  await site.send({ ...order, at }).until('waiting');
  expect(stateOf(site)).toEqual(before);
  site.isOnline = false;
  // The window closes halfway through the switch.
  site.onWrite = () => {
    if (site.app.routing.size > 0) site.send({ ...order, at }).restart();
  };
  site.send({ ...order, at: '* * * * *' });
  await eventually(() => site.app.ordered?.attempt?.stage === 'failed');
  expect([site.report?.state, stateOf(site)]).toEqual(['waiting', before]);
  site.onWrite = () => {};
  await site.send({ ...order, at: '* * * * *' }).until('live');
});

test.each([
  ['2026-07-01T00:59Z', 1],
  ['2026-07-01T01:00Z', 0],
  ['2026-07-01T01:14Z', 0],
  ['2026-07-01T01:15Z', 24 * 60 - 15],
  ['1970-01-01T02:00Z', Infinity],
])('at %s, the window of 03:00 in Berlin is %d minutes away', (time, minutes) => {
  expect(msUntilWindow({ cron: '0 3 * * *', zone: 'Europe/Berlin' }, Date.parse(time))).toBe(
    minutes * 60_000,
  );
});

test('the window opens by UTC on a host whose TZ is empty', () => {
  expect(msUntilWindow({ cron: '0 3 * * *', zone: 'Etc/Unknown' }, Date.parse('2026-07-01T03:00Z'))).toBe(0);
});

test('local changes show until the next release, which keeps what it does not name', async () => {
  const office = newOffice();
  const site = new TestSite();
  let retries = 0;
  const retry = () => site.send({ ...orderOf(office), retries: retries++ }).until('live');
  await retry();
  const local = site.app.id;
  site.run({ type: 'config.patch', app: local, config: { PRINTER: sealed('usb') } });
  site.run({ type: 'routing.set', app: local, changes: { allow: 'home' } });
  expect(site.report?.state).toBe('live');
  const changes: readonly Command[] = [
    { type: 'config.patch', app: local, config: { MODE: null } },
    { type: 'release.deploy', app: local, slug: slugOf('fix'), description: '' },
  ];
  for (const change of changes) {
    site.run(change);
    expect(site.report).toMatchObject({ state: 'changed', running: null });
    await retry();
  }
  expect([site.config, site.app.routing.get('allow')]).toEqual([{ MODE: 'old', PRINTER: 'usb' }, 'home']);
  site.run({ type: 'app.destroy', app: local });
  expect(site.report?.state).toBe('changed');
  await retry();
});

test('an order leaves a local app with the same name and id alone', async () => {
  const site = new TestSite();
  site.run(createApp());
  await site.send(orderOf(newOffice())).until('failed');
  expect(localAppOf(site.ledger.view, { id: site.link }, app)).toBeNull();
  site.run({ type: 'app.update', app, name: 'own-blog' });
  await site.until('live');
  expect(currentRelease(site.ledger.app())?.label).toBe('v2');
});

test('a site that is linked again keeps its app', async () => {
  const office = newOffice();
  const site = await liveSite(office);
  const id = localIdOf(site.ledger.view, app);
  site.link = 'second';
  site.restart();
  await site.until('live');
  expect(['first', 'second'].map((link) => localAppOf(site.ledger.view, { id: link }, app)?.id)).toEqual([
    undefined,
    id,
  ]);
});

const EARLIER = appId(2);

/** Runs an app that has the name of `newOffice`'s, and another id. */
async function earlierSite(): Promise<{ site: TestSite; earlier: ReturnType<typeof orderOf> }> {
  const office = newOffice();
  office.run({
    type: 'volume.create',
    app,
    volume,
    name: 'data',
    place: { peer: office.id, copy: 'a'.repeat(16) },
  });
  office.run({ type: 'volume.ready', app, volume, by: office.id, copy: 'a'.repeat(16) });
  office.run({ type: 'volume.mount', app, volume, mount: { process: WEB, path: '/app/data' } });
  const earlier = { ...orderOf(office, { MODE: 'leeds', TILL_ID: '7' }), app: EARLIER };
  const site = new TestSite();
  await site.send(earlier).until('live');
  return { site, earlier };
}

test.each(['first', 'second'])(
  'a new app over the %s link adopts the data and vars, despite restarts',
  async (link) => {
    const { site } = await earlierSite();
    const before = localAppOf(site.ledger.view, { id: site.link }, EARLIER);
    const office = newOffice();
    site.link = link;
    site.onWrite = () => site.restart();
    site.send(withCode(orderOf(office, { TILL_ID: '8' }), { web: 'false' })).restart();
    await site.until('failed');
    await site.send(orderOf(office)).until('live');
    expect([site.app.id, site.app.volumes]).toEqual([before?.id, before?.volumes]);
    expect(site.config).toEqual({ MODE: 'old', TILL_ID: '7' });
    expect(site.report?.reason).toMatch(/^Adopted .* values of MODE.* lacks: TILL_ID$/);
    await site.send(orderOf(office, { TILL_ID: '7' })).until('live');
    expect(site.report?.reason).toBeNull();
    await site.send(orderOf(office)).until('live');
    expect(site.config).toEqual({ MODE: 'old' });
    expect(localIdOf(site.ledger.view, EARLIER)).not.toBe(site.app.id);
  },
);

test('no app is adopted while its office has it', async () => {
  const { site, earlier } = await earlierSite();
  const order = orderOf(newOffice());
  expect(site.send(order, { ...earlier, name: 'renamed' }).report?.reason).toContain('has renamed');
  site.terms = { others: [EARLIER] };
  expect(site.send(order).report?.reason).toContain('has renamed');
  site.terms = {};
  await site.send(order).until('live');
});

test('an app is adopted by its last name at the office', async () => {
  const { site, earlier } = await earlierSite();
  const id = localIdOf(site.ledger.view, EARLIER);
  site.send({ ...earlier, name: 'renamed' });
  await eventually(() => site.ledger.view.apps.get(id)?.ordered?.name === 'renamed');
  await site.send({ ...orderOf(newOffice()), name: 'renamed' }).until('live');
  expect(site.app.id).toBe(id);
});

test("an empty volume does not take the place of an adopted app's", async () => {
  const { site } = await earlierSite();
  const order = orderOf(newOffice());
  const mount = { kind: 'mount', key: 'other', value: { process: WEB, path: '/app/data' } } as const;
  await site.send({ ...order, volumes: ['other'], settings: [...order.settings, mount] }).until('failed');
  expect([...site.app.volumes.values()].flatMap((each) => (each.mount ? each.name : []))).toEqual(['data']);
});

test("a site follows its office's check-releases", async () => {
  const site = new TestSite();
  site.run({ type: 'settings.set', changes: { 'check-releases': false } });
  for (const checks of [true, false]) {
    site.terms = { checks };
    await site.send(orderOf(newOffice())).until('live');
    expect(isChecked(site.ledger.view, site.app)).toBe(checks);
  }
});

/** The app has replaced its first link, so the later volume "data" has the rows. */
function officeWithKeptDatabase(): TestPeer {
  const office = newOffice();
  for (const [index, name] of ['old', 'data'].entries()) {
    const ref = { app, volume: appId(50 + index) as string as VolumeId };
    const copy = String(index).repeat(16);
    office.wall += 1_000;
    office.run({
      type: 'volume.create',
      ...ref,
      name,
      place: { peer: office.id, copy },
      links: ['/app/a.db'],
    });
    office.run({ type: 'volume.ready', ...ref, by: office.id, copy });
    office.run({ type: 'volume.mount', ...ref, mount: { process: WEB, path: `/app/.volumes/${name}` } });
  }
  return office;
}

test("a site's dynos and release commands get the link to a kept database", async () => {
  const site = new TestSite();
  await site.send(orderOf(officeWithKeptDatabase())).until('live');
  for (const type of [WEB, 'release']) {
    const volumes = oneOffVolumes(site.ledger.view, site.peers, { app: site.app, type, slug: null });
    const links = volumes.map((each) => [each.name, each.links]);
    expect(Object.fromEntries(links)).toEqual({ data: ['/app/a.db'], old: [] });
  }
});

test('a site says why it cannot link a kept database', async () => {
  const site = new TestSite();
  await site.send({ ...orderOf(newOffice()), volumes: ['data'] }).until('live');
  await site.send(orderOf(officeWithKeptDatabase())).until('failed');
  expect(site.report?.reason).toContain('"data" lacks the link "/app/a.db"');
});

test('the office names the files that sites do not get', () => {
  const office = furnish(newOffice());
  expect(leftOut(office.view, office.app())).toContainEqual(
    expect.stringMatching(/volume "\w+" at .* empty/),
  );
});

test("volumes get a live copy and then failover as hosts join, and an admin's choice stays", async () => {
  const office = furnish(newOffice());
  const site = await liveSite(office);
  const [id] = [...site.app.volumes.keys()] as [VolumeId];
  for (const [n, failover] of ['manual', 'auto'].entries()) {
    const peer = new TestPeer(n + 1).id;
    site.peers.push({ peer, verdict: 'alive', facts: peerFacts(peer) });
    site.run({ type: 'member.admit', peer, invite: null, name: failover });
    await eventually(() => site.app.ordered?.copies[id] === failover);
    expect(site.app.volumes.get(id)?.mirror).toMatchObject({ isOn: true, failover });
  }
  site.run({
    type: 'volume.mirror',
    app: site.app.id,
    volume: id,
    wish: { isOn: true, peer: null, failover: 'manual' },
  });
  await site.send(orderOf(office)).until('live');
  expect(site.app.volumes.get(id)?.mirror?.failover).toBe('manual');
});

test('after a split, the record that got further wins on both sides, despite a fast clock', async () => {
  const site = await liveSite(newOffice(), 2);
  const other = new TestPeer(1);
  sync(site.ledger, other);
  other.wall += 30_000;
  other.run(advanced(site.app as OrderedApp, { stage: 'failed' }));
  for (const stage of ['trial', 'live'] as const) site.run(advanced(site.app as OrderedApp, { stage }));
  sync(site.ledger, other);
  expect(other.view.apps.get(site.app.id)?.ordered).toEqual(site.app.ordered);
  expect(site.app.ordered?.attempt?.stage).toBe('live');
});

test.each<[Record<string, string>, string | null]>([
  [{}, 'seed'],
  [{ DATABASE_URL: 'postgres://db.example/shop' }, null],
])('a first deploy with the vars %j has the postdeploy script %s', async (vars, expected) => {
  const office = newOffice();
  const slug = { ...slugOf('two'), setup: { formation: {}, postdeploy: 'seed' } };
  office.run({ type: 'release.deploy', app, slug, description: '' });
  const site = new TestSite();
  await site.send(orderOf(office, vars)).until('live');
  expect(currentSlug(site.app)?.setup?.postdeploy).toBe(expected);
});

test('errors that only visitors get hold up the rollout, and roll nothing back', async () => {
  const [office, site] = [newOffice(), new TestSite()];
  await site.send(withCode(orderOf(office), { web: 'old' })).until('live');
  const bad = withCode(orderOf(furnish(office)), { web: 'visitor_errors' });
  await site.send(bad).until('crashing');
  await expect.poll(() => site.app.ordered?.attempt?.stage).toBe('trial');
  expect(site.report).toMatchObject({ running: bad.release, reason: 'status 500' });
  expect(planApp(sightAt(site, bad))).toEqual({ do: 'rest' });
});

test('a release that failed while its database was away gets its chance, and is not reported as running', async () => {
  const office = newOffice();
  const site = await liveSite(office);
  office.run(setConfig({ MODE: 'new' }));
  const order = withCode(orderOf(office), { web: 'excused' });
  await site.send(order).until('releasing');
  await eventually(() => site.app.ordered?.attempt?.stage === 'launching');
  expect(site.report).toMatchObject({ state: 'releasing', running: 'v4', reason: 'web.1 keeps crashing' });
  expect(planApp(sightAt(site, order))).toEqual({ do: 'rest' });
  const release = site.app.heldBack ?? expect.unreachable();
  site.run({
    type: 'release.outcome',
    app: site.app.id,
    release,
    launch: { isCanary: false, failure: null },
  });
  await site.until('live');
  expect(site.report?.running).toBe('v5');
});

test("a strict office's site runs no old code on a volume unasked, and takes the cure outside its window", async () => {
  const office = furnish(newOffice());
  const site = new TestSite();
  site.terms = { strict: true };
  await site.send(orderOf(office)).until('live');
  const bad = withCode(orderOf(office), { web: 'false' });
  for (const order of [bad, { ...bad, config: { MODE: 'other' } }]) {
    await site.send(order).until('failed');
    expect(currentSlug(site.app)?.id).toBe(bad.slug.slug.id);
    expect(site.report).toMatchObject({ code: 'stuck', reason: expect.stringContaining('kith rollback') });
  }
  await site.send({ ...orderOf(office), at: CLOSED_WINDOW }).until('live');
  expect(currentSlug(site.app)?.id).toBe(slugOf('one').id);
});

test("a site's rollback outlasts changes of vars and settings, until a retry or other code", async () => {
  const office = newOffice();
  const site = await liveSite(office);
  const to = site.app.current ?? expect.unreachable();
  const rollBack = () => site.run({ type: 'release.rollback', app: site.app.id, to });
  office.run(setConfig({ MODE: 'bad' }));
  office.run(deploy('two'));
  await site.send(orderOf(office)).until('live');
  rollBack();
  const keeps = async (vars: Record<string, string>, config: object): Promise<void> => {
    await site.send({ ...orderOf(office, vars), retries: 0 }).until('changed');
    expect([currentSlug(site.app)?.id, site.config]).toEqual([slugOf('one').id, config]);
    expect(site.report).toMatchObject({ running: null, code: 'own' });
  };
  await keeps({ PRINTER: 'back' }, { MODE: 'old', PRINTER: 'back' });
  office.run(setConfig({ KEY: 'new' }));
  await keeps({ PRINTER: 'back' }, { MODE: 'old', PRINTER: 'back', KEY: 'new' });
  await keeps({}, { MODE: 'old', KEY: 'new' });
  office.run({ type: 'formation.scale', app, updates: [{ type: 'web', quantity: 2 }] });
  await keeps({}, { MODE: 'old', KEY: 'new' });
  expect(site.app.formation.get(WEB)?.quantity).toBe(2);
  await site.send({ ...orderOf(office), retries: 1 }).until('live');
  expect(stateOf(site)).toMatchObject({ slug: slugOf('two').id, config: { MODE: 'bad' } });
  rollBack();
  office.run(deploy('three'));
  await site.send({ ...orderOf(office), retries: 1 }).until('live');
});

test("a site that already runs what is ordered takes only the office's new number", async () => {
  const office = furnish(newOffice());
  office.run(deploy('two', 1, { web: 'serve', worker: 'work' }));
  const site = await liveSite(office);
  const { current } = site.app;
  const order = { ...orderOf(office), release: 'v9', at: CLOSED_WINDOW };
  await site.send(order).until('live');
  expect([site.app.current, site.report?.running]).toEqual([current, 'v9']);
  for (const name of ['office-v6', 'office-v9']) expect(mustFindRelease(site.app, name).id).toBe(current);
  await site.send(withCode(orderOf(office), { web: 'false' })).until('failed');
  await site.send(order).until('live');
});
