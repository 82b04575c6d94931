import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { inheritBackups } from '../../../src/data/backups/inherit-target.ts';
import { FIRST_WAIT_MS_MAX, nextBackup } from '../../../src/data/backups/next-backup.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { DEFAULT_POLICY, POLICY_OFF } from '../../../src/ledger/protection/policy.ts';
import { failsOver, mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import { wasReplacedWithCopy } from '../../../src/ledger/volumes/lost-volume.ts';
import { adoptCopies, declineBackups, resetChoices } from '../../../src/data/protection/choices.ts';
import { appId, cluster, sealed, sync, type TestPeer, WEB } from '../../ledger/builders.ts';
import { dynoFact, wantedSlot } from '../../dynos/placement/builders.ts';
import { app, Scene } from './scene.ts';
import { inheritedId } from '../../../src/data/protection/plan-backups.ts';
import { borrowedTargetProblems } from '../../../src/monitoring/problems/checks/volumes.ts';
import { authorOf } from '../../../src/data/protection/failover-rules.ts';

const OWN: BackupSchedule = {
  id: '0000000a',
  subject: { type: 'volume', app, name: 'data' },
  target: { type: 's3', url: 'https://s3.example.com/b', region: 'r', keyId: 'k', secret: sealed('s') },
  cron: '@daily',
  zone: 'UTC',
  keep: 1,
  passphrase: sealed('first'),
  isEnded: false,
};

const first = (scene: Scene): BackupSchedule => scene.schedules[0] as BackupSchedule;

test.for([
  [1, undefined],
  [2, 'manual'],
  [3, 'auto'],
] as const)('with %i hosts, a volume gets backups, and its failover is %s', ([hosts, failover]) => {
  const scene = new Scene(hosts).settle();
  expect(scene.volume().mirror?.failover).toBe(failover);
  expect(scene.volume().mirror?.peer ?? null).toBeNull();
  expect(scene.schedules).toMatchObject([{ target: { peer: scene.id(Math.min(1, hosts - 1)) } }]);
});

test('the first backup waits for its time, unless a wrong clock has set that', () => {
  const scene = new Scene(1).settle();
  const steps = [0, 60_000, -2 * FIRST_WAIT_MS_MAX].map((ms) =>
    nextBackup({ ...first(scene), firstAt: Date.now() + 60_000 }, undefined, Date.now() + ms),
  );
  expect(steps).toEqual(['wait', 'due', 'due']);
});

test('promises free space only once, and assumes the worst of an unmeasured volume', () => {
  const scene = new Scene(2);
  scene.bytes = null;
  expect(scene.plan().map(({ tag }) => tag)).toEqual(['gap', 'gap']);
  scene.bytes = 20 * 1024 ** 3;
  expect(scene.settle().schedules).toHaveLength(1);
  expect(scene.volume().mirror).toBeUndefined();
});

test('unmeasured volumes of one host share the used space of its disk', () => {
  const scene = new Scene(1, ['data', 'files']);
  scene.bytes = null;
  scene.facts[0] = { disk: { freeMiB: 60_000, totalMiB: 100_000 } };
  expect(scene.settle().schedules).toHaveLength(2);
});

test('backups leave a host that the data has outgrown, and start at once when they return', () => {
  const scene = new Scene(3).settle();
  const { id } = first(scene);
  scene.backUp(id, 'failed');
  expect(first(scene.settle()).id).toBe(id);
  scene.facts[1] = { disk: { freeMiB: 6_000, totalMiB: 200_000 } };
  scene.backUp(first(scene.settle()).id, 'failed');
  expect(first(scene).id).not.toBe(id);
  scene.now = Date.now();
  scene.backUp(id);
  scene.facts[1] = {};
  scene.off.add(2);
  const last = scene.ledger.view.backups.runs.find(({ schedule }) => schedule === id);
  expect(first(scene.settle()).id).toBe(id);
  expect(nextBackup(first(scene), last, scene.now + 60_000)).toBe('due');
});

test('sends nothing to another place, and lets no app depend on a distant voter', () => {
  const [two, three] = [new Scene(2), new Scene(3)];
  two.facts.push({ near: [] }, { near: [] });
  expect(two.settle().volume().mirror).toBeUndefined();
  expect(first(two).target).toMatchObject({ peer: two.id(0) });
  three.facts.push({ near: [three.id(2)] }, { near: [] });
  expect(three.settle().volume().mirror?.failover).toBe('manual');
  expect(mirrorOf(three.volume())?.peer).toBe(three.id(2));
});

test('moves the copies of an app to a host that can run it, and ends failover for a pin', () => {
  const scene = new Scene(3, ['data', 'files']);
  const states = (): unknown =>
    ['data', 'files'].map((name) => [mirrorOf(scene.volume(name))?.peer, failsOver(scene.volume(name))]);
  const expectBoth = (host: number, isAuto: boolean): void => {
    scene.settle();
    expect(states()).toEqual([0, 1].map(() => [scene.id(host), isAuto]));
  };
  scene.facts[1] = { arch: 'arm64' };
  scene.off.add(2);
  expectBoth(1, false);
  scene.off.clear();
  expectBoth(2, true);
  scene.ledger.run({ type: 'formation.pin', app, process: WEB, pin: { peer: scene.id(0), devices: [] } });
  expectBoth(2, false);
});

test('begins failover while a dyno starts, because that restarts nothing', () => {
  const scene = new Scene(3);
  scene.facts[0] = {
    dynos: [dynoFact(wantedSlot('blog/web.1'), { app, phase: 'starting', since: scene.now })],
  };
  expect(
    scene
      .plan()
      .map(({ text }) => text)
      .join(),
  ).not.toContain('restarts');
  expect(scene.settle().volume().mirror?.failover).toBe('auto');
});

test.for([0, 1])('keeps the leases while a takeover is possible, with host %i away', (host) => {
  const scene = new Scene(3).settle();
  scene.off.add(host);
  scene.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
  expect(failsOver(scene.settle().volume())).toBe(true);
});

test('only the host of the copy ends failover, because a split may not have been noticed yet', () => {
  const scene = new Scene(3).settle();
  scene.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
  const authors = scene
    .plan()
    .flatMap((each) =>
      each.tag === 'write' && each.command.type === 'volume.mirror'
        ? authorOf(scene.ledger.view, each.command)
        : [],
    );
  expect(authors).toEqual([mirrorOf(scene.volume())?.peer]);
});

test('ends failover when the cluster shrinks to two hosts', () => {
  const scene = new Scene(3).settle();
  scene.ledger.run({ type: 'member.remove', peer: scene.id(1) });
  scene.off.add(1);
  expect(scene.settle().volume().mirror).toMatchObject({ isOn: true, failover: 'manual' });
  expect(scene.schedules).toMatchObject([{ target: { peer: scene.id(2) } }]);
});

test.for([false, true])(
  'turning it off takes back only what it gave (a user asked for the copy: %s)',
  (isOwn) => {
    const scene = new Scene(3).settle();
    if (isOwn) scene.replicate({});
    scene.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
    expect(scene.settle().volume().mirror).toMatchObject({ isOn: isOwn, failover: 'manual' });
    expect(scene.schedules).toEqual([]);
  },
);

test('opt-outs beat later writes from the other side of a split, in either order, until a reset', () => {
  const scene = new Scene(2);
  const other = scene.hosts[1] as TestPeer;
  sync(...scene.hosts);
  scene.replicate({ isOn: false }, other);
  for (const command of declineBackups(other.view, { app: other.app(), volume: scene.volume() }))
    other.run(command);
  scene.ledger.wall += 10_000;
  scene.off.add(1);
  scene.settle().off.clear();
  const stale = scene.plan();
  scene.settle();
  sync(...scene.hosts);
  expect(other.view.backups).toEqual(scene.ledger.view.backups);
  expect(other.app().volumes).toEqual(scene.ledger.app().volumes);
  for (const each of stale) if (each.tag === 'write') scene.ledger.run(each.command);
  expect([scene.settle().volume().mirror?.isOn, scene.schedules.length]).toEqual([false, 0]);
  for (const command of resetChoices(scene.ledger.view, scene.ledger.app())) scene.ledger.run(command);
  expect([scene.settle().volume().mirror?.isOn, scene.schedules.length]).toEqual([true, 1]);
});

test('a manual copy fails over only once an admin adopts it', () => {
  const scene = new Scene(3);
  scene.replicate({ peer: scene.id(2), failover: 'manual' });
  expect(failsOver(scene.settle().volume())).toBe(false);
  for (const command of adoptCopies(scene.ledger.view)) scene.ledger.run(command);
  expect(scene.settle().volume().mirror).toMatchObject({ peer: scene.id(2), failover: 'auto' });
});

test("a user's schedule replaces the policy's once it works, and a cluster's restore is not an opt-out", () => {
  const scene = new Scene(1).settle();
  scene.ledger.run({ type: 'backup.schedule', schedule: OWN });
  scene.backUp(OWN.id, 'failed');
  expect(scene.settle().schedules).toHaveLength(2);
  scene.backUp(OWN.id);
  expect(scene.settle().schedules).toMatchObject([{ id: OWN.id }]);
  for (const command of inheritBackups(scene.ledger.view, scene.id(0), null)) scene.ledger.run(command);
  expect(scene.settle().schedules).toMatchObject([{ isInherited: true, target: { type: 'peer' } }]);
});

test('a target gets no other data, but a borrowed schedule there goes on until it is ended', () => {
  const scene = new Scene(1, ['data', 'files']);
  const after = (schedule: BackupSchedule): BackupSchedule | undefined => {
    scene.ledger.run({ type: 'backup.schedule', schedule });
    return scene.settle().schedules.find(({ isInherited, target }) => isInherited && target.type === 's3');
  };
  expect(after(OWN)).toBeUndefined();
  const place = {
    subject: { ...OWN.subject, name: 'files' } as BackupSchedule['subject'],
    target: OWN.target,
  };
  const old = { ...OWN, ...place, id: inheritedId(place), isInherited: true } as const;
  expect(after(old)?.id).toBe(old.id);
  expect([...borrowedTargetProblems(scene.ledger.view)][0]?.message).toMatch(`files of`);
  expect(after({ ...old, isEnded: true })).toBeUndefined();
  expect(scene.schedules).toContainEqual(
    expect.objectContaining({ subject: place.subject, isInherited: true }),
  );
  const before = after(old);
  const renewed = after({ ...OWN, passphrase: sealed('second') });
  expect(renewed?.passphrase).toEqual(sealed('second'));
  expect(renewed?.repository).not.toBe(before?.repository);
  expect(after({ ...OWN, id: '0000000b', subject: { type: 'cluster' } })).toBeUndefined();
});

test.for([
  [3, 1],
  [2, 0],
] as const)(
  'backups on a former host expire only after enough good ones away from the data (%i hosts)',
  ([hosts, expired]) => {
    const scene = new Scene(hosts).settle();
    const countExpired = (): number => scene.plan().filter(({ tag }) => tag === 'expire').length;
    scene.backUp(first(scene).id);
    scene.backUp(first(scene).id, 'No space left');
    scene.facts[1] = { disk: { freeMiB: 100, totalMiB: 200_000 } };
    const { id, keep } = first(scene.settle());
    for (let night = 0; night < keep; night += 1) {
      scene.now += 86_400_000;
      scene.backUp(id, night === 0 ? 'failed' : null);
    }
    // A backup by hand does not make a seventh night.
    scene.backUp(id);
    expect(countExpired()).toBe(0);
    scene.now += 86_400_000;
    scene.backUp(id);
    expect(countExpired()).toBe(expired);
  },
);

test("the policy's copy does not keep a user from replacing a lost volume, and is kept", () => {
  const scene = new Scene(2).settle();
  const [other, { id }] = [scene.hosts[1] as TestPeer, scene.volume()];
  sync(...scene.hosts);
  other.run({ type: 'member.remove', peer: scene.id(0), force: true });
  expect(wasReplacedWithCopy(other.fold, id)).toBe(false);
  const place = { peer: other.id, copy: 'c'.repeat(16) };
  other.run({ type: 'volume.create', app, volume: appId(99) as string as VolumeId, name: 'data', place });
  expect(wasReplacedWithCopy(other.fold, id)).toBe(true);
});

test('after any changes, the policy stops writing and has undone no choice', () => {
  const step = fc.record({
    off: fc.subarray([0, 1, 2, 3], { maxLength: 2 }),
    facts: fc.array(
      fc.constantFrom(
        {},
        { arch: 'arm64' },
        { draining: true },
        { near: [] },
        { disk: { freeMiB: 700, totalMiB: 9_000 } },
      ),
      { maxLength: 4 },
    ),
    policy: fc.constantFrom(DEFAULT_POLICY, DEFAULT_POLICY, POLICY_OFF, {
      ...DEFAULT_POLICY,
      hasFailover: false,
    }),
    choice: fc.constantFrom(null, null, null, {}, { isOn: false }, { failover: 'manual' } as const),
    hasFailed: fc.boolean(),
  });
  const property = fc.property(fc.array(step, { minLength: 4, maxLength: 8 }), (steps) => {
    const scene = new Scene(4, ['data', 'files']);
    for (const { off, facts, policy, choice, hasFailed } of steps) {
      scene.off.clear();
      for (const host of off) scene.off.add(host);
      scene.facts.splice(0, 4, ...facts);
      scene.ledger.run({ type: 'protection.set', policy });
      if (choice !== null) scene.replicate(choice);
      if (hasFailed) for (const { id } of scene.schedules) scene.backUp(id, 'failed');
      const before = scene.volume().mirror;
      const after = scene.settle().volume().mirror;
      if (before !== undefined && before.inherits === undefined) expect(after?.by).toBe(before.by);
      if (before?.inherits === 'failover') expect(after?.isOn).toBe(true);
    }
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
});

test.for([0, 1])("a concurrent change of the policy keeps the secret of the sites' backups: %i", (author) => {
  const peers = cluster(2);
  const sites = { isOn: true, secret: sealed('secret'), cron: null, quotaMiB: 1, budgetMiB: null };
  for (const [at, peer] of peers.entries())
    peer.run({
      type: 'protection.set',
      policy: { ...DEFAULT_POLICY, keep: 3, ...(at === author && { sites }) },
    });
  sync(...peers);
  for (const { view } of peers) expect(view.protection?.sites?.isOn).toBe(true);
});
