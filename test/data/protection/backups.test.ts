import { expect, test } from 'vitest';
import type { BackupRun, BackupSchedule, BackupsView } from '../../../src/ledger/backups/backup-types.ts';
import type { Proof } from '../../../src/ledger/backups/proof-types.ts';
import { proofKey } from '../../../src/ledger/backups/fold-proofs.ts';
import { DEFAULT_POLICY } from '../../../src/ledger/protection/policy.ts';
import { lendingSchedules } from '../../../src/data/protection/backup-targets.ts';
import { resetChoices } from '../../../src/data/protection/choices.ts';
import { planBackups } from '../../../src/data/protection/plan-backups.ts';
import { replacedSchedule } from '../../../src/data/protection/policy-notes.ts';
import { Room } from '../../../src/data/protection/room.ts';
import { appId, sealed } from '../../ledger/builders.ts';
import { app, Scene } from './scene.ts';

const subject = { type: 'volume', app, name: 'data' } as const;

test('a backup expires only if the policy made it, nothing needs it, and sound newer ones replace it', () => {
  const scene = new Scene(3);
  scene.ledger.run({ type: 'protection.set', policy: { ...DEFAULT_POLICY, keep: 1 } });
  const old = scene.settle().schedules[0]!.id;
  scene.backUp(old);
  scene.backUp(old, 'No space left');
  scene.facts[1] = { disk: { freeMiB: 100, totalMiB: 200_000 } };
  const { id: next, repository = '' } = scene.settle().schedules[0]!;
  scene.backUp(next);
  const { view } = scene.ledger;
  const expires = (change: Partial<BackupsView>): boolean => {
    const sight = { ...scene.sight, view: { ...view, backups: { ...view.backups, ...change } } };
    const owned = { app: scene.ledger.app(), volume: scene.volume() };
    return [...planBackups(sight, new Room(sight), subject, owned)].some(({ tag }) => tag === 'expire');
  };
  const runs = (id: string, change: Partial<BackupRun>) => ({
    runs: view.backups.runs.map((run) => (run.schedule === id ? { ...run, ...change } : run)),
  });
  const schedule = (id: string, change: (before: BackupSchedule) => BackupSchedule) => ({
    schedules: new Map(view.backups.schedules).set(id, change(view.backups.schedules.get(id)!)),
  });
  const failed = { volume: scene.volume().id } as Proof;
  const doubts: Record<string, Partial<BackupsView>> = {
    'a restore point needs it': runs(old, { point: 1 }),
    'its schedule still runs': schedule(old, (each) => ({ ...each, isEnded: false })),
    'a user ended its schedule': schedule(old, (before) => {
      const { isInherited: _, ...own } = before;
      return own;
    }),
    'a user began its schedule': {
      ...schedule(old, (each) => ({ ...each, id: 'own' })),
      ...runs(old, { schedule: 'own' }),
    },
    'the successor is older': runs(next, { at: 0 }),
    'the successor is a restore point': runs(next, { point: 1 }),
    'the successor has ended': schedule(next, (each) => ({ ...each, isEnded: true })),
    'a check failed': {
      checks: new Map([[next, { schedule: next, repository, at: 0, passed: 0, error: 'damaged' }]]),
    },
    'a test restore failed': {
      proofs: new Map([[proofKey({ schedule: next, subject }), { latest: failed, passed: null, failed }]]),
    },
  };
  expect(expires({})).toBe(true);
  expect(Object.keys(doubts).filter((name) => expires(doubts[name]!))).toEqual([]);
  scene.off.add(1);
  expect(expires({})).toBe(false);
});

test("a user's schedule takes over the settings of the policy's, also for another target", () => {
  const scene = new Scene(2);
  scene.ledger.run({ type: 'protection.set', policy: { ...DEFAULT_POLICY, keep: 14 } });
  const { target } = scene.settle().schedules[0]!;
  const { view } = scene.ledger;
  for (const place of [target, { type: 'site', name: 'mum' } as const])
    expect(replacedSchedule(view, subject, place)).toMatchObject({ keep: 14, passphrase: null });
  expect(replacedSchedule(view, { ...subject, name: 'other' }, target)).toBeUndefined();
});

test('backups avoid a bad disk, and then leave the host of the data for good', () => {
  const scene = new Scene(2);
  const target = () => scene.settle().schedules[0]?.target;
  scene.facts[1] = { disk: { freeMiB: 50_000, totalMiB: 200_000, trouble: 'failing' } };
  expect(target()).toMatchObject({ peer: scene.id(0) });
  scene.facts[1] = {};
  expect(target()).toMatchObject({ peer: scene.id(1) });
  scene.off.add(1);
  expect(target()).toMatchObject({ peer: scene.id(1) });
});

test('plans nothing while the host of the volume is off', () => {
  const scene = new Scene(2);
  scene.off.add(0);
  expect(scene.plan()).toEqual([]);
});

test('keeps no borrowed target that is unsealed or on a removed host', () => {
  const scene = new Scene(2).settle();
  const { isInherited: _, ...own } = scene.schedules[0]!;
  const target = { type: 'directory', peer: scene.id(1), path: '/mnt/backups' } as const;
  const borrowed = [{ ...scene.schedules[0]!, target }];
  const ids = [null, sealed('secret')].map((passphrase) => {
    scene.ledger.run({ type: 'backup.schedule', schedule: { ...own, id: '0000000a', target, passphrase } });
    return lendingSchedules(scene.ledger.view, borrowed)[0]?.id;
  });
  expect(ids).toEqual([undefined, '0000000a']);
  scene.ledger.run({ type: 'member.remove', peer: scene.id(1), force: true });
  expect(lendingSchedules(scene.ledger.view, borrowed)).toEqual([]);
});

test("a reset leaves a user's running schedule and other apps alone", () => {
  const { ledger, schedules } = new Scene(1).settle();
  const { isInherited: _, ...own } = schedules[0]!;
  const count = (id = app) => [...resetChoices(ledger.view, { ...ledger.app(), id })].length;
  ledger.run({ type: 'backup.schedule', schedule: own });
  expect(count()).toBe(0);
  ledger.run({ type: 'backup.schedule', schedule: { ...own, isEnded: true } });
  expect([count(), count(appId(2))]).toEqual([1, 0]);
});
