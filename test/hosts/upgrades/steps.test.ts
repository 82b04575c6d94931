import { expect, test } from 'vitest';
import { dutiesIn } from '../../../src/ledger/areas.ts';
import { DEFAULT_POLICY, POLICY_OFF } from '../../../src/ledger/protection/policy.ts';
import type { Policy } from '../../../src/ledger/protection/protection-types.ts';
import { SAFEGUARDS } from '../../../src/ledger/settings/setting-types.ts';
import { safeguardProblems } from '../../../src/hosts/upgrades/safeguard-steps.ts';
import { chooseSteps, type StepAction } from '../../../src/hosts/upgrades/choose-steps.ts';
import { listSteps } from '../../../src/hosts/upgrades/list-steps.ts';
import { BLOCKED_MS_MAX, endOrder, lateSuccesses, nextMove } from '../../../src/hosts/upgrades/next-move.ts';
import { planMoves } from '../../../src/hosts/upgrades/redis-moves.ts';
import type { StepSight } from '../../../src/hosts/upgrades/step-types.ts';
import { openOrders, UPGRADE_STEPS } from '../../../src/hosts/upgrades/upgrade-steps.ts';
import { appId, sealed, sync, TestPeer } from '../../ledger/builders.ts';
import { Scene } from '../../data/protection/scene.ts';

/** As Kith 0.4.0 wrote it. Never update this: a new field or default needs a step instead. */
const FIRST_POLICY: Policy = {
  hasCopies: true,
  hasFailover: true,
  hasBackups: true,
  usesOutside: true,
  cron: '0 3 * * *',
  zone: 'UTC',
  keep: 7,
  proofDays: 7,
  proofBudgetMiB: 10_240,
};

/** Three hosts, founded before the first safeguard. */
class OldCluster extends Scene {
  constructor(policy: Policy | null = null) {
    super(3, ['data'], policy);
    sync(...this.hosts);
  }

  seenBy({ view } = this.ledger): StepSight {
    return { ...this.sight, view, servers: [], volumeBytes: new Map([[this.volume().id, 3 * 1024 ** 3]]) };
  }

  step(id: string) {
    return listSteps(this.seenBy()).find((step) => step.id === id);
  }

  choose(action: StepAction, ids: readonly string[], at = this.ledger) {
    return at.run(chooseSteps(this.seenBy(at), action, ids));
  }

  work(at = this.ledger, idleMs = 0): void {
    const move = nextMove(this.seenBy(at), idleMs, 'UTC');
    if (move.tag !== 'end' && move.tag !== 'write') return;
    at.run(move.tag === 'end' ? endOrder(move.order, move.failure) : move.command);
    this.work(at, idleMs);
  }
}

test.each([{ policy: DEFAULT_POLICY }, {}])(
  'a new cluster has no steps, even without a policy (%#)',
  (given) => {
    const peer = new TestPeer(0);
    const founding = { name: 'home', peer: peer.id, caCert: 'cert', caKey: sealed('key'), key: 'k1' };
    peer.run({ type: 'cluster.found', ...founding, safeguards: SAFEGUARDS, ...given });
    peer.run({ type: 'settings.set', changes: { 'end-links': false } });
    expect(listSteps({ view: peer.view, peers: [], servers: [], now: 0 })).toEqual([]);
  },
);

test.each([null, FIRST_POLICY])(
  "the pending steps lead to a new cluster's safeguards and policy (%#)",
  (policy) => {
    const old = new OldCluster(policy);
    old.choose(
      'apply',
      listSteps(old.seenBy()).flatMap(({ id, state }) => (state === 'pending' ? id : [])),
    );
    old.work();
    expect(old.ledger.view.safeguards).toEqual(new Set(SAFEGUARDS));
    expect(old.ledger.view.protection).toEqual(DEFAULT_POLICY);
    expect(listSteps(old.seenBy()).filter(({ state }) => state !== 'manual')).toEqual([]);
  },
);

test('notes name the apps and the amount of data', () => {
  const old = new OldCluster();
  expect(old.step('private-names')?.note).toContain('blog');
  expect(old.step('protection')?.note).toMatch(/Backs up 3\S* G.*blog.*Copies 3\S* G.*blog.*cut off.*blog/);
  old.off.add(0);
  expect(old.step('protection')?.note).toContain('once their hosts are back: blog');
});

test("an admin's own choice is not pending", () => {
  expect(new OldCluster({ ...FIRST_POLICY, pace: 'fast' }).step('patient-failover')).toBeUndefined();
  expect(new OldCluster(POLICY_OFF).step('protection')?.state).toBe('declined');
});

test.each(['before', 'after'])(
  'a host that applies an order %s it hears of "off" turns nothing on',
  (when) => {
    const old = new OldCluster();
    const late = old.hosts[1] as TestPeer;
    old.choose('apply', ['end-links', 'protection']);
    sync(...old.hosts);
    old.ledger.run({ type: 'settings.set', changes: { 'end-links': false } });
    old.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
    if (when === 'after') sync(...old.hosts);
    late.wall += 10_000;
    old.work(late);
    sync(...old.hosts);
    for (const { view } of old.hosts)
      expect([view.safeguards.size, view.protection]).toEqual([0, POLICY_OFF]);
  },
);

test('a refusal beats a concurrent order and ends its problem, until the step is asked for again', () => {
  const old = new OldCluster();
  const other = old.hosts[1] as TestPeer;
  expect(safeguardProblems(old.ledger.view, null)).toMatchObject([{ id: 'names_not_private' }]);
  old.choose('decline', ['private-names']);
  other.wall += 10_000;
  old.choose('apply', ['private-names'], other);
  sync(...old.hosts);
  old.work();
  expect(old.step('private-names')?.state).toBe('declined');
  expect(safeguardProblems(old.ledger.view, null)).toEqual([]);
  old.choose('apply', ['private-names']);
  expect(old.choose('apply', ['private-names'])).toEqual([]);
  old.work();
  expect([...old.ledger.view.safeguards]).toEqual(['private-names']);
});

test('an order that an older host blocks fails in time, and is used up', () => {
  const old = new OldCluster();
  old.facts[2] = { format: 13 };
  old.off.add(2);
  old.choose('apply', ['strict-root', 'merge-events']);
  old.work();
  expect(old.step('merge-events')?.state).toBe('queued');
  old.work(old.ledger, BLOCKED_MS_MAX);
  expect(old.step('strict-root')?.state).toBe('blocked');
  old.facts[2] = {};
  old.work();
  expect(old.step('strict-root')?.state).toBe('failed');
  expect([...old.ledger.view.safeguards]).toEqual(['merge-events']);
});

test('a confirmation does not cover a step that was declined after the user saw it', () => {
  const old = new OldCluster(POLICY_OFF);
  old.choose('decline', ['private-names', 'strict-root']);
  const ids = ['end-links', 'private-names', 'strict-root', 'protection'];
  old.ledger.run(chooseSteps(old.seenBy(), 'apply', ids, ['strict-root']));
  old.work();
  expect([...old.ledger.view.safeguards]).toEqual(['end-links', 'strict-root']);
  expect(old.ledger.view.protection).toEqual(POLICY_OFF);
});

test.each([
  [null, 'failed'],
  [POLICY_OFF, 'declined'],
])('a step that has failed shows the cause, and still names what it affects (%#)', (policy, state) => {
  const old = new OldCluster(policy);
  old.choose('apply', ['protection']);
  for (const order of openOrders(old.ledger.view)) old.ledger.run(endOrder(order, 'No luck'));
  expect(old.step('protection')).toMatchObject({ state, note: expect.stringMatching(/^No luck\..*blog/) });
});

test('private-names does not promise to hide a public domain', () => {
  const sight = new OldCluster().seenBy();
  const https = {
    ...sight.view.https,
    domain: { name: 'example.com', isOn: true, authority: null } as never,
  };
  const [step] = UPGRADE_STEPS['private-names'].find({ ...sight, view: { ...sight.view, https } });
  expect(step?.note).toContain('APP.example.com stay public');
});

test.each(['apply', 'decline'] as const)('site-backups waits until you %s the policy', (action) => {
  const old = new OldCluster();
  const sites = {
    links: new Map([['leeds', { name: 'leeds', side: 'office', purpose: 'apps', state: 'linked' }]]),
  } as never;
  const state = () =>
    UPGRADE_STEPS['site-backups'].find({ ...old.seenBy(), view: { ...old.ledger.view, sites } })[0]?.state;
  expect(state()).toBe('blocked');
  old.choose(action, ['protection']);
  old.work();
  expect(state()).toBe('manual');
});

test('steps wait while the hosts upgrade', () => {
  const old = new OldCluster();
  old.ledger.run({
    type: 'upgrade.set',
    target: { id: appId(9), version: '2.0.0', bundles: {}, mayDowngrade: false },
  });
  expect(old.step('end-links')?.state).toBe('blocked');
});

test('keep-reserve is blocked while it would stop a copy', () => {
  const old = new OldCluster(FIRST_POLICY).settle();
  expect(old.step('keep-reserve')?.state).toBe('pending');
  old.facts[1] = old.facts[2] = { disk: { freeMiB: 600, totalMiB: 200_000 } };
  expect(old.step('keep-reserve')?.state).toBe('blocked');
});

test('an unknown step is refused, and a done or manual one is not ordered', () => {
  const old = new OldCluster();
  expect(() => old.choose('apply', ['end-links', 'end-lynx'])).toThrow('Unknown upgrade step "end-lynx"');
  expect(old.choose('apply', ['patient-failover', 'web-ports'])).toEqual([]);
});

test.each([2, 3])('one of %i hosts alone neither applies nor fails a step, and says why', (count) => {
  const old = new OldCluster();
  old.facts[1] = { format: 13 };
  old.choose('apply', ['strict-root', 'merge-events']);
  old.off.add(1).add(2);
  const sight = { ...old.seenBy(), peers: old.seenBy().peers.slice(0, count) };
  expect(nextMove(sight, BLOCKED_MS_MAX, 'UTC')).toEqual({ tag: 'cut-off' });
  expect(listSteps(sight).find(({ id }) => id === 'merge-events')).toMatchObject({
    state: 'queued',
    note: expect.stringContaining('more than half of the hosts'),
  });
});

test("a duty watches a server's failed step until a late success removes the record", () => {
  const old = new OldCluster();
  const { ledger } = old;
  const duties = () => dutiesIn(ledger.view).filter(({ kind }) => kind === 'upgrade-steps');
  ledger.run({
    type: 'step.choose',
    choices: [{ step: 'server-scripts:db', choice: { tag: 'ordered', target: '' } }],
  });
  for (const order of openOrders(ledger.view)) ledger.run(endOrder(order, 'No luck'));
  expect(duties()).toMatchObject([{ key: 'failed-steps' }]);
  for (const end of lateSuccesses(old.seenBy(), [])) ledger.run(end);
  expect([ledger.view.steps, duties()]).toEqual([undefined, []]);
});

test('an order to separate Redis covers what is left of its add-ons, and no later one', () => {
  const addons = (...ids: string[]) => ids.map((id) => ({ id: id as never }));
  const { target } = planMoves(addons('a', 'b'), null);
  expect(planMoves(addons('b', 'c'), { tag: 'ordered', target })).toEqual({ moves: addons('b'), target });
  expect(planMoves(addons('c'), { tag: 'ordered', target }).target).not.toBe(target);
  expect(planMoves(addons('b'), { tag: 'failed', target }).target).toBe(target);
  expect(planMoves(addons('b', 'c'), { tag: 'failed', target }).moves).toHaveLength(2);
});

test("on tight disks, the policy's note names what must wait, and the duty looks for room", () => {
  const old = new OldCluster();
  expect(old.step('protection')?.note).not.toContain('has room');
  old.facts[0] = old.facts[1] = old.facts[2] = { disk: { freeMiB: 585, totalMiB: 200_000 } };
  expect(old.step('protection')?.note).toContain('once a host has room: blog');
  old.choose('apply', ['protection']);
  expect(dutiesIn(old.ledger.view).find(({ key }) => key === 'upgrade-steps')?.storesBlobs).toBe(true);
});
