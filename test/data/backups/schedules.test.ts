import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { blobId, cluster, sync, testSigner } from '../../ledger/builders.ts';
import { nextBackup, parseBackupTimes } from '../../../src/data/backups/next-backup.ts';
import { storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { expiredRuns } from '../../../src/data/backups/retention.ts';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import type { OpId } from '../../../src/ids.ts';
import type { BackupRun } from '../../../src/ledger/backups/backup-types.ts';
import { sceneOf } from '../../../src/api/survival/host-losses.ts';
import { missingSteps } from '../../../src/api/hosts/missing-steps.ts';
import { backupProblems } from '../../../src/monitoring/problems/checks/volumes.ts';

const NIGHTLY = { cron: '0 3 * * *', zone: 'Europe/Berlin' };
const AT = Date.parse('2026-01-05T02:00:10Z');
const HOUR = 3_600_000;
const FILE = { name: null, sha256: blobId('backup'), bytes: 1, passphrase: null };
const GOOD: BackupRun = {
  id: 'run' as OpId,
  schedule: '0000aaaa',
  serial: 1,
  attempts: 1,
  peer: testSigner(0).peer,
  at: AT,
  file: FILE,
  error: null,
};

test('a backup is due at its local time, and stays due until it is made', () => {
  expect([23.9, 24, 31, 500].map((hours) => nextBackup(NIGHTLY, GOOD, AT + hours * HOUR))).toEqual([
    'wait',
    'due',
    'due',
    'due',
  ]);
});

test('wrong clocks neither cause nor postpone backups', () => {
  expect(nextBackup(NIGHTLY, GOOD, 60_000)).toBe('wait');
  expect(nextBackup(NIGHTLY, { ...GOOD, at: AT + 9_000 * HOUR }, AT)).toBe('due');
});

test('retries a failed backup three times, with growing waits', () => {
  const after = (hours: number): string[] =>
    [0, 1, 2, 3, 4].map((attempts) =>
      nextBackup(NIGHTLY, { ...GOOD, error: 'full', attempts }, AT + hours * HOUR),
    );
  expect(after(0.1)).toEqual(['retry', 'retry', 'wait', 'wait', 'wait']);
  expect(after(20)).toEqual(['retry', 'retry', 'retry', 'retry', 'wait']);
});

test('allows at most one backup an hour', () => {
  expect(parseBackupTimes('@hourly', 'UTC').cron).toBe('@hourly');
  for (const cron of ['* 3 * * *', '0,30 * * * *', '0 * * * * *'])
    expect(() => parseBackupTimes(cron, 'UTC')).toThrow('once an hour');
});

test('retention keeps the newest good backups and the latest run through any failures', () => {
  const outcome = fc.constantFrom<Partial<BackupRun>>(
    {},
    { error: 'partial' },
    { error: 'failed', file: null },
  );
  fc.assert(
    fc.property(fc.array(outcome, { size: 'medium' }), fc.integer({ min: 1, max: 4 }), (outcomes, keep) => {
      const runs = outcomes.map((each, at) => ({ ...GOOD, ...each, serial: outcomes.length - at }));
      const expired = expiredRuns(runs, keep);
      const good = runs.filter(({ error }) => error === null);
      expect(good.filter((run) => !expired.includes(run))).toEqual(good.slice(0, keep));
      expect(expired).not.toContain(runs[0]);
      expect(runs.length - expired.length).toBeLessThanOrEqual(2 * keep + 10);
    }),
    { seed: 1 },
  );
});

test('backups that lack a volume do not displace the last one that has it', () => {
  const runs = [1, 1, 0, 0].map((gaps, at) => ({
    ...GOOD,
    error: 'partial',
    serial: 4 - at,
    file: { ...FILE, gaps },
  }));
  expect(expiredRuns(runs, 1).map(({ serial }) => serial)).toEqual([3, 1]);
});

test('recovery prefers the latest backup to one that a wrong clock dated ahead', () => {
  const schedule = {
    id: GOOD.schedule,
    subject: { type: 'cluster' },
    target: { type: 'peer', peer: GOOD.peer },
    ...NIGHTLY,
    keep: 7,
    passphrase: null,
    isEnded: false,
  } as const;
  const runs = [
    { ...GOOD, serial: 2 },
    { ...GOOD, at: AT + 9_000 * HOUR },
  ];
  const view = {
    ...emptyFold().view,
    backups: { checks: new Map(), schedules: new Map([[schedule.id, schedule]]), runs },
  };
  expect(storedBackups(view).map(({ run }) => run.serial)).toEqual([2, 1]);
});

test('peers agree on backups and failures after a split, in any order of ops', () => {
  const [a, b] = cluster(2);
  if (a === undefined || b === undefined) throw new Error('No peers');
  const { id: _, ...outcome } = GOOD;
  const what = { subject: { type: 'cluster' }, target: { type: 'peer', peer: a.id } } as const;
  a.run({
    type: 'backup.schedule',
    schedule: { id: GOOD.schedule, ...what, ...NIGHTLY, keep: 1, passphrase: null, isEnded: false },
  });
  const made = a.run({ type: 'backup.run', outcome });
  sync(a, b);
  expect(blobsInReach(b.view)).toContain(FILE.sha256);
  for (const { id } of made) a.run({ type: 'backup.forget', run: id });
  for (const attempts of [1, 2])
    b.run({ type: 'backup.run', outcome: { ...outcome, attempts, file: null, error: 'full' } });
  sync(a, b);
  const { view } = a.ops.toReversed().reduce((fold, op) => applyOps(fold, [op]), emptyFold());
  expect(view.backups).toEqual(b.view.backups);
  expect([...backupProblems(view)]).toHaveLength(1);
  expect(blobsInReach(view)).not.toContain(FILE.sha256);
});

test.each(['peer', 'directory'] as const)(
  'doctor warns as soon as the host of a %s target is removed',
  (type) => {
    const [a, b] = cluster(2);
    if (a === undefined || b === undefined) throw new Error('No peers');
    const target = type === 'peer' ? { type, peer: b.id } : { type, peer: b.id, path: '/mnt/nas' };
    const schedule = {
      id: GOOD.schedule,
      subject: { type: 'cluster' },
      target,
      ...NIGHTLY,
      keep: 1,
      passphrase: null,
      isEnded: false,
    } as const;
    a.run({ type: 'backup.schedule', schedule });
    expect([...backupProblems(a.view)]).toEqual([]);
    a.run({ type: 'member.remove', peer: b.id });
    expect([...backupProblems(a.view)]).toMatchObject([{ id: 'backup_target_removed' }]);
    a.run({ type: 'backup.schedule', schedule: { ...schedule, isEnded: true } });
    expect([...backupProblems(a.view)]).toEqual([]);
  },
);

test('schedules to a backup site merge in any order, and a backup that comes back keeps its place', () => {
  const [a, b] = cluster(2);
  if (a === undefined || b === undefined) throw new Error('No peers');
  const what = { subject: { type: 'cluster' }, target: { type: 'site', name: 'mum' } } as const;
  const schedule = {
    id: GOOD.schedule,
    ...what,
    ...NIGHTLY,
    keep: 1,
    passphrase: new Uint8Array(60),
    isEnded: false,
  };
  const outcome = { schedule: schedule.id, attempts: 1, peer: a.id, at: 1, file: FILE, error: null };
  a.run({ type: 'backup.schedule', schedule });
  b.run({ type: 'backup.schedule', schedule: { ...schedule, repository: 'kith-r.restic' } });
  const first = a.run({ type: 'backup.run', outcome });
  a.run({ type: 'backup.run', outcome: { ...outcome, at: 2 } });
  for (const { id } of first) a.run({ type: 'backup.forget', run: id });
  a.run({ type: 'backup.run', outcome, serial: 1 });
  sync(a, b);
  const { view } = a.ops.toReversed().reduce((fold, op) => applyOps(fold, [op]), emptyFold());
  expect(view.backups).toEqual(b.view.backups);
  expect(expiredRuns(view.backups.runs, 1)).toMatchObject([{ at: 1 }]);
  expect([...backupProblems(view)]).toMatchObject([{ id: 'backup_site_removed' }]);
});

test.each([
  { hosts: 1, place: { type: 'peer' }, isEnded: false, isMissing: true },
  { hosts: 1, place: { type: 'directory', path: '/mnt/nas' }, isEnded: false, isMissing: false },
  { hosts: 2, place: { type: 'peer' }, isEnded: false, isMissing: true },
  { hosts: 2, place: { type: 'directory', path: '/mnt/nas' }, isEnded: true, isMissing: true },
] as const)(
  'a backup target counts only if it is in use and outside the cluster: %j',
  ({ hosts, place, isEnded, isMissing }) => {
    const [a] = cluster(hosts);
    if (a === undefined) throw new Error('No peers');
    const what = { subject: { type: 'cluster' }, target: { ...place, peer: a.id } } as const;
    a.run({
      type: 'backup.schedule',
      schedule: { id: GOOD.schedule, ...what, ...NIGHTLY, keep: 1, passphrase: null, isEnded },
    });
    expect(missingSteps(sceneOf(a.view, [], [], 0)).some(({ id }) => id === 'backup_target')).toBe(isMissing);
  },
);
