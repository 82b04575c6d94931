import { expect, test } from 'vitest';
import { dutiesIn } from '../../../src/ledger/areas.ts';
import { DEFAULT_POLICY, POLICY_OFF } from '../../../src/ledger/protection/policy.ts';
import type { Policy } from '../../../src/ledger/protection/protection-types.ts';
import { chooseSteps, type StepAction } from '../../../src/hosts/upgrades/choose-steps.ts';
import { listSteps } from '../../../src/hosts/upgrades/list-steps.ts';
import { BLOCKED_MS_MAX, endOrder, lateSuccesses, nextMove } from '../../../src/hosts/upgrades/next-move.ts';
import type { StepSight } from '../../../src/hosts/upgrades/step-types.ts';
import { openOrders } from '../../../src/hosts/upgrades/upgrade-steps.ts';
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

/** Three hosts, founded before the protection policy. */
class OldCluster extends Scene {
  constructor(policy: Policy | null = null) {
    super(3, ['data'], policy);
    sync(...this.hosts);
  }

  seenBy({ view } = this.ledger): StepSight {
    return {
      ...this.sight,
      view: { ...view, policyAtFounding: 'absent' },
      servers: [],
      volumeBytes: new Map([[this.volume().id, 3 * 1024 ** 3]]),
    };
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
    peer.run({ type: 'cluster.found', ...founding, ...given });
    expect(listSteps({ view: peer.view, peers: [], servers: [], now: 0 })).toEqual([]);
  },
);

test.each([null, FIRST_POLICY])("the pending steps lead to a new cluster's policy (%#)", (policy) => {
  const old = new OldCluster(policy);
  old.choose(
    'apply',
    listSteps(old.seenBy()).flatMap(({ id, state }) => (state === 'pending' ? id : [])),
  );
  old.work();
  expect(old.ledger.view.protection).toEqual(DEFAULT_POLICY);
  expect(listSteps(old.seenBy()).filter(({ state }) => state !== 'manual')).toEqual([]);
});

test('notes name the apps and the amount of data', () => {
  const old = new OldCluster();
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
    old.choose('apply', ['protection']);
    sync(...old.hosts);
    old.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
    if (when === 'after') sync(...old.hosts);
    late.wall += 10_000;
    old.work(late);
    sync(...old.hosts);
    for (const { view } of old.hosts) expect(view.protection).toEqual(POLICY_OFF);
  },
);

test('a refusal beats a concurrent order, until the step is asked for again', () => {
  const old = new OldCluster();
  const other = old.hosts[1] as TestPeer;
  old.choose('decline', ['protection']);
  other.wall += 10_000;
  old.choose('apply', ['protection'], other);
  sync(...old.hosts);
  old.work();
  expect(old.step('protection')?.state).toBe('declined');
  old.choose('apply', ['protection']);
  expect(old.choose('apply', ['protection'])).toEqual([]);
  old.work();
  expect(old.ledger.view.protection).toEqual(DEFAULT_POLICY);
});

test('a blocked order fails in time, and is used up', () => {
  const old = new OldCluster();
  old.choose('apply', ['protection']);
  old.ledger.run({
    type: 'upgrade.set',
    target: { id: appId(9), version: '2.0.0', bundles: {}, mayDowngrade: false },
  });
  old.work();
  expect(old.step('protection')?.state).toBe('queued');
  old.work(old.ledger, BLOCKED_MS_MAX);
  expect(old.step('protection')?.state).toBe('blocked');
  old.ledger.run({ type: 'upgrade.set', target: null });
  old.work();
  expect([old.step('protection')?.state, old.ledger.view.protection]).toEqual(['failed', undefined]);
});

test('a confirmation does not cover a step that was declined after the user saw it', () => {
  const old = new OldCluster();
  old.choose('decline', ['protection']);
  expect(old.ledger.run(chooseSteps(old.seenBy(), 'apply', ['protection'], []))).toEqual([]);
  expect(old.ledger.run(chooseSteps(old.seenBy(), 'apply', ['protection'], ['protection']))).toHaveLength(1);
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

test('an unknown step is refused, and a done or deleted one is not ordered', () => {
  const old = new OldCluster();
  expect(() => old.choose('apply', ['end-links', 'end-lynx'])).toThrow('Unknown upgrade step "end-lynx"');
  expect(old.choose('apply', ['patient-failover', 'web-ports'])).toEqual([]);
});

test.each([2, 3])('one of %i hosts alone neither applies nor fails a step, and says why', (count) => {
  const old = new OldCluster();
  old.choose('apply', ['protection']);
  old.off.add(1).add(2);
  const sight = { ...old.seenBy(), peers: old.seenBy().peers.slice(0, count) };
  expect(nextMove(sight, BLOCKED_MS_MAX, 'UTC')).toEqual({ tag: 'cut-off' });
  expect(listSteps(sight).find(({ id }) => id === 'protection')).toMatchObject({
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

test("on tight disks, the policy's note names what must wait, and the duty looks for room", () => {
  const old = new OldCluster();
  expect(old.step('protection')?.note).not.toContain('has room');
  old.facts[0] = old.facts[1] = old.facts[2] = { disk: { freeMiB: 585, totalMiB: 200_000 } };
  expect(old.step('protection')?.note).toContain('once a host has room: blog');
  old.choose('apply', ['protection']);
  expect(dutiesIn(old.ledger.view).find(({ key }) => key === 'upgrade-steps')?.storesBlobs).toBe(true);
});
