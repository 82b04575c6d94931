import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { blobId, cluster, sync, testSigner } from '../../ledger/builders.ts';
import { nextBackup, parseBackupTimes } from '../../../src/data/backups/next-backup.ts';
import { storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { expiredOfSchedule, expiredRuns } from '../../../src/data/backups/retention.ts';
import { shortenedRetention } from '../../../src/data/backups/shortened-retention.ts';
import { historyLoss, type HistoryResource } from '../../../src/api/data/history.ts';
import { changedPolicy } from '../../../src/data/protection/changed-policy.ts';
import { DEFAULT_POLICY } from '../../../src/ledger/protection/policy.ts';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import type { OpId } from '../../../src/ids.ts';
import type { BackupRun, BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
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

test('replaces a deleted backup as often as a failed one, and waits for a disk that is away', () => {
  const step = (change: Partial<BackupRun>) => nextBackup(NIGHTLY, { ...GOOD, ...change }, AT + HOUR);
  expect(step({ missing: 'file' })).toBe('retry');
  expect(step({ missing: 'file', attempts: 4 })).toBe('wait');
  expect(step({ missing: 'away' })).toBe('wait');
});

test('missing backups displace no others', () => {
  const runs: BackupRun[] = [5, 4, 3, 2, 1].map((serial) => ({
    ...GOOD,
    serial,
    ...([4, 3, 1].includes(serial) && { missing: 'file' }),
  }));
  expect(expiredRuns(runs, 2).map(({ serial }) => serial)).toEqual([1]);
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

/** Runs a schedule at these hours after `AT`, and applies retention after each run. */
function afterRuns(
  hours: readonly number[],
  change: Partial<BackupSchedule> = {},
  error = (_hour: number): string | null => null,
) {
  const schedule: BackupSchedule = {
    id: GOOD.schedule,
    subject: { type: 'cluster' },
    target: { type: 'peer', peer: GOOD.peer },
    ...NIGHTLY,
    keep: 7,
    passphrase: null,
    isEnded: false,
    ...change,
  };
  const backups = {
    checks: new Map(),
    schedules: new Map([[schedule.id, schedule]]),
    runs: [] as BackupRun[],
  };
  const view = { ...emptyFold().view, backups };
  for (const [serial, hour] of hours.entries()) {
    backups.runs.unshift({
      ...GOOD,
      id: `run${serial}` as OpId,
      serial,
      at: AT + hour * HOUR,
      error: error(hour),
    });
    const expired = expiredOfSchedule(view, schedule);
    backups.runs = backups.runs.filter((run) => !expired.includes(run));
  }
  return { view, schedule, left: backups.runs.map(({ at }) => (at - AT) / HOUR).reverse() };
}

const series = (count: number, step: number, first = 0) =>
  Array.from({ length: count }, (_, n) => first + n * step);

test('backups by hand and hourly runs push out no nightly backup', () => {
  const [nights, byHand] = [series(9, 24), series(12, 1, 200)];
  expect(afterRuns(nights).left).toEqual(nights.slice(-7));
  expect(afterRuns([...nights, ...byHand]).left).toEqual([...nights.slice(-7), ...byHand.slice(-7)]);
  // The day in Berlin begins 21 hours after `AT`.
  expect(afterRuns(series(200, 1), { cron: '0 * * * *' }).left).toEqual([
    ...series(7, 24, 45),
    ...series(7, 1, 193),
  ]);
  const partial = afterRuns([...nights, ...byHand], {}, () => 'A host was off');
  expect(partial.left).toEqual(expect.arrayContaining(nights.slice(-7)));
});

test('an owner who asks for less than a week gets exactly that', () => {
  expect(afterRuns([0, 24, 48, 50, 51], { keep: 2 }).left).toEqual([50, 51]);
  expect(afterRuns([0, 24, 48, 50, 51], { keep: 1 }).left).toEqual([51]);
});

test.each([90_000, -AT / HOUR])(
  'runs under a clock that is off by %d hours cost one night at most',
  (off) => {
    const nights = series(7, 24);
    expect(afterRuns([...nights, ...series(10, 0.125, off)]).left.slice(0, 6)).toEqual(nights.slice(1));
  },
);

test('a change names the backups that it deletes, and leaves time to undo it', () => {
  const { view, schedule } = afterRuns(series(10, 24), { keep: 10 });
  const changed = (change: Partial<BackupSchedule>, hour = 220) =>
    shortenedRetention(view, { ...schedule, ...change }, AT + hour * HOUR);
  for (const change of [{}, { cron: '0 4 * * *' }, { keep: 30 }]) expect(changed(change).deleted).toBeNull();
  expect(changed({ keep: 9 }).deleted).toBe(
    'next backup deletes 2 backups: run1 (2026-01-06 03:00:10), run0 (2026-01-05 03:00:10)',
  );
  expect(changed({ cron: '0 * * * *' }).deleted).toMatch(/^next 10 backups delete 3 backups: run2/);
  const due = changed({ keep: 2, cron: '0 4 * * *' }).schedule;
  expect([220, 220.3].map((hour) => nextBackup(due, view.backups.runs[0], AT + hour * HOUR))).toEqual([
    'wait',
    'due',
  ]);
});

test('a change also names the last whole backup of a folder, which goes once its mount is back', () => {
  const { view, schedule } = afterRuns([0, 24, 48]);
  const disk = [{ path: 'disk', bornAt: 1 }];
  const runs = view.backups.runs.map((run, at) => {
    const folder = at === 0 ? { mounts: [], lostMounts: disk, unread: 1 } : { mounts: disk };
    const file = { ...FILE, snapshots: { folders: [{ name: 'lib', ...folder }] } };
    return { ...run, file, error: at === 0 ? 'A mount is gone' : null };
  });
  const partial = { ...view, backups: { ...view.backups, runs }, backedUpFolders: new Map([['lib', 'on']]) };
  expect(shortenedRetention(partial as never, { ...schedule, keep: 1 }, AT + 50 * HOUR).deleted).toMatch(
    /^next backup deletes up to 3 backups: run2 .*run1 .*run0/,
  );
});

test('the policy keeps an omitted setting, and gives an empty one its default', () => {
  const before = { ...DEFAULT_POLICY, keep: 30, cron: '0 5 * * *', zone: 'Asia/Tokyo' };
  expect(changedPolicy(before, { cron: null })).toEqual({ ...before, cron: '0 3 * * *' });
  expect(changedPolicy(before, { keep: null, time_zone: null }, 'Europe/Rome')).toEqual({
    ...before,
    keep: 7,
    zone: 'Europe/Rome',
  });
});

test('lower limits of a rollback history say what they delete', () => {
  const history = {
    days: 30,
    bytes: 2 ** 30,
    budget_bytes: 2 ** 32,
    periods: [{ from: '2026-01-01T00:00:00Z', to: '2026-01-20T00:00:00Z' }],
    now: '2026-01-20T00:00:00Z',
  } as unknown as HistoryResource;
  for (const change of [{}, { days: 20 }, { budget_mb: 2_000 }])
    expect(historyLoss(history, change)).toBeNull();
  expect(historyLoss(history, { days: 2 })).toContain('from before 2026-01-18');
  expect(historyLoss(history, { budget_mb: 24 })).toContain('oldest 1000 MiB');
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
