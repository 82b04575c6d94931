import { expect, test } from 'vitest';
import { upgradeForecast } from '../../cli/lib/sites/tell-site-changes.ts';
import { mustBeReached } from '../../src/api/sites/must-be-reached.ts';
import { rolloutResource, siteReleases } from '../../src/api/sites/rollout.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { dutiesIn } from '../../src/ledger/areas.ts';
import { varsKnownTo } from '../../src/ledger/rollouts/rollout-secrets.ts';
import type { RolloutPlan } from '../../src/ledger/rollouts/rollout-types.ts';
import { rolloutOf } from '../../src/ledger/rollouts/rollouts.ts';
import { mustFindSite } from '../../src/ledger/sites/links.ts';
import { alarmsOf } from '../../src/monitoring/problems/alarms.ts';
import { rolloutProblems } from '../../src/monitoring/problems/checks/rollouts.ts';
import type { AppReport } from '../../src/sites/apps/apps-part.ts';
import { blobId, cluster, deploy, NOON, sealed, setConfig, sync, type TestPeer } from '../ledger/builders.ts';
import { createAddon, settleAddon, syncAddon } from '../ledger/addon-builders.ts';
import { canonicalView } from '../ledger/canonical-view.ts';
import { Leader, orderAt, rollBack, setUpChain, siteId, TILL } from './chain.ts';
import { stoppedSites } from '../../src/api/sites/stopped-sites.ts';
import { editionToHold } from '../../src/sites/rollouts/edition-to-hold.ts';
import { intentsOf, siteChanges } from '../../src/sites/rollouts/site-changes.ts';

const NIGHT = '0 3 * * *';

type Outcomes = Readonly<Record<string, AppReport['state']>>;

/** An office whose sites all run v3. */
class Office extends Leader {
  readonly #sites: readonly string[];

  constructor(sites: number, peer = cluster(1)[0] as TestPeer) {
    super(peer);
    this.#sites = Array.from({ length: sites }, (_, n) => siteId(n));
    setUpChain(peer, sites);
    this.pass(25);
  }

  /** @param outcomes by "SITE RELEASE". All others go live */
  pass(minutes: number, outcomes: Outcomes = {}): string {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const [n, site] of this.#sites.entries()) {
        const order = orderAt(this.peer, site);
        if (order && !this.away.has(site))
          this.hear(site, order, outcomes[`${n} ${order.release}`] ?? 'live');
      }
      this.look(60_000);
    }
    return this.#sites.map((site) => orderAt(this.peer, site)?.release ?? '-').join(' ');
  }

  hold(n: number, release = 'current'): void {
    const { view } = this.peer;
    const { id } = editionToHold(view, this, rolloutOf(view, TILL), mustFindSite(view, siteId(n)), release);
    this.plan({ holds: { [siteId(n)]: id } });
  }

  windows(): readonly unknown[] {
    return this.#sites.map((site) => orderAt(this.peer, site, this)?.at);
  }

  says(command: () => unknown): readonly string[] {
    const before = intentsOf(this.peer.view);
    command();
    return siteChanges(before, this.peer.view, [], this).map(({ message }) => message);
  }

  plan(change: Partial<RolloutPlan>): void {
    this.peer.run({ type: 'rollout.plan', subject: TILL, change });
  }
}

function releasing(sites: number): Office {
  const office = new Office(sites);
  office.peer.run(deploy('two'));
  return office;
}

test('waits ten minutes at the first site, then doubles the waves with one op each', () => {
  const office = releasing(40);
  const ops = office.peer.ops.length;
  const reached = [11, 1, 1, 1, 1, 1, 30].map((minutes) => office.pass(minutes).split('v4').length - 1);
  expect(reached).toEqual([1, 3, 7, 15, 31, 40, 40]);
  expect(office.peer.ops.length - ops).toBe(7);
});

test('counts the ten minutes again after a crash at the first site', () => {
  const office = releasing(2);
  office.pass(10);
  office.pass(1, { '0 v4': 'crashing' });
  expect([office.pass(10), office.pass(1)]).toEqual(['v4 v3', 'v4 v4']);
});

test('halts at a failed site, notifies, and starts again after a retry', () => {
  const office = releasing(3);
  expect(office.pass(60, { '0 v4': 'failed' })).toBe('v3 v3 v3');
  const { view } = office.peer;
  expect(
    alarmsOf([], [], { problems: rolloutProblems(view, [], NOON), silent: new Set() }, view.channels),
  ).toMatchObject([
    {
      notice: {
        event: 'rollout.halted',
        title: 'The rollout of "till" v4 halted at the site "shop-0"',
        text: expect.stringMatching(/^It crashed\. /),
      },
    },
  ]);
  expect(siteReleases(view, office, mustFindSite(view, 'shop-0'))).toMatchObject([
    { running: 'v3', outcome: 'failed', reason: 'The rollout of v4 halted here' },
  ]);
  office.plan({ attempt: 1 });
  expect([office.pass(5), office.pass(10)]).toEqual(['v4 v3 v3', 'v4 v4 v4']);
});

test('after a halt, only the sites that have switched keep the release, also during the next rollout', () => {
  const office = releasing(5);
  expect(office.pass(30, { '3 v4': 'failed', '4 v4': 'waiting' })).toBe('v4 v4 v4 v3 v3');
  office.peer.run(deploy('three'));
  expect([office.pass(5), office.pass(20)]).toEqual(['v5 v4 v4 v3 v3', 'v5 v5 v5 v5 v5']);
});

test('never takes an app away from a site that has not reported on its first release', () => {
  const leader = new Leader(cluster(1)[0] as TestPeer);
  setUpChain(leader.peer, 2);
  leader.look(0);
  leader.peer.run({ type: 'rollout.plan', subject: TILL, change: { first: [siteId(1)] } });
  leader.look(0);
  expect([0, 1].map((n) => orderAt(leader.peer, siteId(n))?.release)).toEqual(['v3', 'v3']);
});

test('starts no rollout for a release that changes nothing for sites', () => {
  const office = new Office(1);
  for (const KEY of ['set', null]) office.peer.run(setConfig({ KEY }));
  expect(office.pass(5)).toBe('v3');
});

test('goes on once the failing site is skipped, but refuses to skip the only first site', () => {
  const office = releasing(4);
  expect(office.pass(30, { '1 v4': 'failed' })).toBe('v4 v3 v4 v3');
  office.plan({ skip: [siteId(1)] });
  expect(office.pass(30, { '1 v4': 'failed' })).toBe('v4 v4 v4 v4');
  expect(() => office.plan({ skip: [siteId(0)] })).toThrow('cannot be skipped');
});

test('waits for an absent first site, and not for other absent sites', () => {
  const office = releasing(3);
  office.away.add(siteId(0)).add(siteId(1));
  expect(office.pass(60)).toBe('v4 v3 v3');
  expect(rolloutProblems(office.peer.view, [], NOON + 2 * 86_400_000)).toMatchObject([
    { id: 'rollout_blocked' },
  ]);
  office.away.delete(siteId(0));
  office.pass(12);
  expect(rolloutOf(office.peer.view, TILL).approved?.label).toBe('v4');
});

test('does not take a short loss of contact for absence', () => {
  const office = releasing(4);
  office.pass(11);
  for (const n of [1, 2, 3]) office.away.add(siteId(n));
  expect(office.pass(5)).toBe('v4 v4 v4 v3');
});

test('sends a release to no site if one cannot run it', () => {
  const office = releasing(2);
  office.unfit.set(siteId(1), 'It has only arm64 hosts');
  expect(office.pass(30)).toBe('v3 v3');
});

test('sends nothing new after the first site was removed', () => {
  const office = releasing(2);
  office.pass(5);
  office.peer.run({ type: 'site.set', site: siteId(0), fields: { isEnded: true } });
  expect(office.pass(30)).toMatch(/ v3$/);
});

test("holds a release back while the office's own dynos have not passed", () => {
  const office = releasing(1);
  office.peer.run({ type: 'formation.scale', app: TILL, updates: [{ type: 'web', quantity: 1 }] });
  expect(office.pass(5)).toBe('v3');
});

test('keeps the approved slug after it has left the range of rollbacks, until the app is destroyed', () => {
  const { peer } = new Office(1);
  for (let n = 0; n < 30; n += 1) peer.run(deploy(`later ${n}`));
  expect(['one', 'later 0'].map((text) => blobsInReach(peer.view).has(blobId(text)))).toEqual([true, false]);
  peer.run({ type: 'app.destroy', app: TILL });
  expect(blobsInReach(peer.view).has(blobId('one'))).toBe(false);
  expect(dutiesIn(peer.view).filter(({ kind }) => kind === 'rollout')).toEqual([]);
});

test("gives a site's vars only to that site, and remembers what each site knew", () => {
  const office = new Office(2);
  const { peer } = office;
  peer.run(setConfig({ KEY: 'shared' }));
  office.pass(20);
  peer.run({ type: 'rollout.vars', subject: TILL, site: siteId(1), config: { KEY: sealed('own') } });
  expect([0, 1].map((n) => orderAt(peer, siteId(n))?.config)).toEqual([{ KEY: 'shared' }, { KEY: 'own' }]);
  office.plan({ to: [siteId(0)] });
  expect(office.pass(1)).toBe('v4 -');
  expect(varsKnownTo(peer.view, siteId(1))).toEqual([{ app: 'till', shared: ['KEY'], own: ['KEY'] }]);
});

test('a halt beats the waves of the other side of a split, in any order and with any clock', () => {
  const [ash, birch] = cluster(2) as [TestPeer, TestPeer];
  const office = new Office(9, ash);
  ash.run(deploy('two'));
  office.pass(12);
  sync(ash, birch);
  const other = new Leader(birch);
  const order = orderAt(birch, siteId(1));
  if (order) other.hear(siteId(1), order, 'failed');
  other.look(0);
  ash.wall += 60_000;
  office.pass(2);
  for (const peer of [ash, birch])
    peer.run({ type: 'rollout.vars', subject: TILL, site: siteId(1), config: { KEY: sealed(peer.id) } });
  sync(ash, birch);
  expect(canonicalView(ash.view)).toBe(canonicalView(birch.view));
  expect(rolloutOf(ash.view, TILL).current?.progress.tag).toBe('halted');
});

test('holds back a release without a web dyno until an admin asks for that', () => {
  const office = new Office(2);
  office.peer.run(deploy('two', 1, { wbe: 'node .', worker: 'node work' }));
  expect(office.pass(30)).toBe('v3 v3');
  expect(JSON.stringify(rolloutProblems(office.peer.view, [], NOON))).toContain('no web dyno');
  office.plan({ quantities: { web: 0 } });
  expect(office.pass(30)).toBe('v4 v4');
});

test('does not show a site as live until it has confirmed a change of its own vars', () => {
  const office = new Office(1);
  const { peer } = office;
  const outcome = () => siteReleases(peer.view, office, mustFindSite(peer.view, 'shop-0'))[0]?.outcome;
  for (const KEY of [sealed('old'), sealed('new'), null]) {
    peer.run({ type: 'rollout.vars', subject: TILL, site: siteId(0), config: { KEY } });
    expect(outcome()).toBe('queued');
    office.pass(1);
    expect(outcome()).toBe('live');
  }
});

test("a site's order can be overruled only once the newest release has reached that site", () => {
  const office = releasing(2);
  const overrule =
    (n: number, isPreparing = false) =>
    () =>
      mustBeReached(office.peer.view, { id: siteId(n), name: 'shop' }, () => isPreparing);
  expect(overrule(0, true)).toThrow('older release');
  office.pass(2);
  expect(overrule(0)).not.toThrow();
  expect(overrule(1)).toThrow('older release');
  office.pass(12);
  expect(overrule(1)).not.toThrow();
});

test('a return waits for no wave, window or absent site, and the window then applies again', () => {
  const office = releasing(3);
  office.pass(20);
  office.plan({ at: NIGHT });
  office.away.add(siteId(0));
  expect(office.says(() => rollBack(office.peer, 'v3'))).toEqual([
    'At shop-0: till goes back to v3 (as v5) when the site next connects',
    'At shop-1, shop-2: till goes back to v3 (as v5) now',
  ]);
  expect(office.pass(1)).toBe('v5 v5 v5');
  expect(office.windows()).toEqual([null, null, null]);
  office.peer.run(deploy('three'));
  expect(office.pass(2)).toBe('v6 v5 v5');
  expect(office.windows()).toEqual([null, NIGHT, NIGHT]);
});

test('a return does not restart a site outside its window if the bad release never reached it', () => {
  const office = releasing(2);
  office.plan({ at: NIGHT });
  office.pass(3);
  rollBack(office.peer, 'v3');
  office.pass(1);
  expect(office.windows()).toEqual([null, NIGHT]);
});

test('a site that already has a return is not said to go back when its app starts again', () => {
  const office = releasing(1);
  office.pass(20);
  rollBack(office.peer, 'v3');
  office.pass(3);
  office.plan({ isOn: false });
  expect(office.says(() => office.plan({ isOn: true })).join()).not.toContain('goes back');
});

test('names the window that a rollout waits for', () => {
  const office = releasing(1);
  office.plan({ at: NIGHT });
  office.pass(3, { '0 v4': 'waiting' });
  expect(rolloutResource(office.peer.view, [], office, TILL).message).toContain(NIGHT);
});

test('a return lifts the window for an earlier local change, but not for a later one', () => {
  const office = releasing(2);
  office.plan({ at: NIGHT });
  office.pass(20, { '1 v4': 'changed' });
  rollBack(office.peer, 'v3');
  office.look(0);
  expect(office.windows()).toEqual([null, null]);
  office.pass(1, { '1 v5': 'changed' });
  expect(office.windows()).toEqual([NIGHT, NIGHT]);
});

test('a rollback to a release that was never approved takes the waves', () => {
  const office = releasing(2);
  office.pass(3);
  office.peer.run(deploy('three'));
  office.pass(20);
  rollBack(office.peer, 'v4');
  expect(office.pass(3)).toBe('v6 v5');
});

test('a return leaves untried settings to the waves', () => {
  const office = releasing(2);
  office.pass(20);
  office.plan({ quantities: { web: 3 } });
  rollBack(office.peer, 'v3');
  expect(office.pass(3)).toBe('v5 v5');
  expect([0, 1].map((n) => orderAt(office.peer, siteId(n))?.settings[0]?.value)).toMatchObject([
    { quantity: 3 },
    { quantity: 1 },
  ]);
});

test('a held site keeps its release and its slug, and delays nothing', () => {
  const office = new Office(3);
  expect(office.says(() => office.hold(1))).toEqual([expect.stringContaining('At shop-1: till stays on v3')]);
  for (let n = 0; n < 30; n += 1) office.peer.run(deploy(`later ${n}`));
  expect(office.pass(20)).toBe('v33 v3 v33');
  expect(blobsInReach(office.peer.view).has(blobId('one'))).toBe(true);
  expect(office.says(() => office.plan({ holds: {} }))).toEqual(['At shop-1: till gets v33 now']);
  expect(() => office.hold(1, 'v32')).toThrow('not an approved release');
});

test('holding the site where a rollout halted leaves it halted', () => {
  const office = releasing(5);
  office.pass(30, { '1 v4': 'failed' });
  office.hold(1);
  expect(office.pass(30)).toBe('v4 v3 v4 v3 v3');
});

test('a held first site vouches for nothing', () => {
  const office = releasing(2);
  office.pass(3);
  office.hold(0);
  expect(office.pass(30)).toBe('v4 v3');
});

test('says which sites a command changes, and nothing about mere progress', () => {
  const office = new Office(2);
  const { peer } = office;
  expect(office.says(() => peer.run(deploy('two')))).toEqual([
    'At shop-0: till gets v4 now',
    'At shop-1: till gets v4 in waves, after that has been live at shop-0 for 10m',
  ]);
  expect(office.says(() => office.pass(20))).toEqual([]);
  expect(office.says(() => office.plan({ to: [siteId(0)] }))).toEqual([
    'At shop-1: till stops now, and keeps its data',
  ]);
  expect(office.says(() => peer.run({ type: 'app.destroy', app: TILL }))).toEqual([
    'At shop-0: till stops now, and keeps its data',
  ]);
});

test.each([
  [{ to: ['shop-0'] }, ['shop-1']],
  [{ enabled: false }, ['shop-0', 'shop-1']],
  [{ quantities: { web: 0 } }, ['shop-0', 'shop-1']],
  [{ to: null, quantities: { web: 2 } }, []],
])('names the sites that %j would stop', (change, names) => {
  const office = new Office(2);
  expect(stoppedSites(rolloutResource(office.peer.view, [], office, TILL), change)).toEqual(names);
});

test('a return leaves an untried add-on to the waves', () => {
  const office = new Office(2);
  const { peer } = office;
  peer.run(createAddon(1));
  peer.run(settleAddon(1, 'provisioned'));
  peer.run(syncAddon(peer));
  peer.run(deploy('two'));
  office.pass(3);
  rollBack(peer, 'v5');
  expect(office.pass(3)).toBe('v7 v7');
  expect([0, 1].map((n) => orderAt(peer, siteId(n))?.addons.length)).toEqual([1, 0]);
});

test('a past return lifts the window only for a site that still runs what it withdrew', () => {
  const office = new Office(3);
  office.plan({ at: NIGHT });
  office.hold(1);
  const release = (code: string): void => {
    office.peer.run(deploy(code));
    office.pass(25);
  };
  for (const good of ['v4', 'v7']) {
    release(good);
    release(`bad after ${good}`);
    office.away.add(siteId(2));
    rollBack(office.peer, good);
    office.pass(2);
  }
  release('later');
  office.plan({ holds: {} });
  expect(office.windows()).toEqual([NIGHT, NIGHT, null]);
});

test('says that the rollout goes on when the site that delays it is held', () => {
  const office = releasing(4);
  expect(office.pass(30, { '1 v4': 'crashing' })).toBe('v4 v4 v4 v3');
  expect(office.says(() => office.hold(1, 'v3'))).toContainEqual(
    expect.stringContaining('At shop-3: till gets v4'),
  );
});

test('promises no release to a site that will not try its order again', () => {
  const office = new Office(3);
  office.pass(1, { '1 v3': 'changed', '2 v3': 'failed' });
  expect(office.says(() => office.plan({ at: NIGHT }))).toEqual([
    'At shop-0: till runs v3',
    'At shop-1: till keeps the change that was made there',
    'At shop-2: till has failed to switch to v3',
  ]);
  expect(office.says(() => office.hold(1))).toEqual([expect.stringContaining('keeps the change')]);
});

test('says that a site gets the approved release while a newer one is withheld', () => {
  const office = releasing(2);
  office.hold(1);
  office.pass(20);
  office.peer.run(deploy('typo', 1, { wbe: 'run' }));
  expect(office.says(() => office.plan({ holds: {} }))).toEqual([
    expect.stringContaining('At shop-1: till gets v4 now. It gets nothing newer'),
  ]);
});

test('says which sites follow an upgrade of Kith', () => {
  const { peer } = new Office(2);
  const forecast = (): string => upgradeForecast(rolloutResource(peer.view, [], new Leader(peer), 'kith'));
  expect(forecast()).toContain('shop-0 first, and 10m later all others in waves');
  peer.run({ type: 'rollout.plan', subject: 'kith', change: { isOn: false } });
  expect(forecast()).toContain('No site');
});

test('does not order the old code at a site that stays on a failed release', () => {
  const office = releasing(2);
  office.look(0);
  office.hear(siteId(0), orderAt(office.peer, siteId(0)) ?? expect.unreachable(), 'failed', 'stuck');
  office.look(0);
  expect(office.pass(30, { '0 v4': 'failed' })).toBe('v4 v3');
});

test("says whether a change keeps a site's own code", () => {
  const office = new Office(1);
  const { peer } = office;
  const site = siteId(0);
  office.hear(site, orderAt(peer, site) ?? expect.unreachable(), 'changed', 'own');
  const says = (command: Parameters<typeof peer.run>[0]): string =>
    office.says(() => peer.run(command)).join();
  expect(says({ type: 'rollout.vars', subject: TILL, site, config: { A: sealed('1') } })).toMatch(
    /keeps its own code/,
  );
  expect(says(setConfig({ B: '1' }))).toMatch(/keeps its own code.*halts/);
  expect(says(deploy('two'))).toContain('replaces the change');
});

test('sends nothing while the office holds its release back, unless the app runs only at sites', () => {
  const office = new Office(1);
  const { peer } = office;
  const scale = (quantity: number) =>
    peer.run({ type: 'formation.scale', app: TILL, updates: [{ type: 'web', quantity }] });
  const outcome = () =>
    ({ type: 'release.outcome', app: TILL, release: peer.app().current ?? expect.unreachable() }) as const;
  scale(1);
  peer.run({ ...outcome(), launch: { isCanary: false, failure: null } });
  peer.run(deploy('two'));
  const hold = { round: 0, stage: 'held', type: 'web' } as const;
  peer.run({ ...outcome(), launch: { isCanary: false, failure: { cause: 'crash', reason: '' }, hold } });
  expect(office.pass(5)).toBe('v3');
  expect(rolloutResource(peer.view, [], office, TILL).message).toContain('v4 failed in this cluster');
  scale(0);
  expect(office.pass(5)).toBe('v4');
});
