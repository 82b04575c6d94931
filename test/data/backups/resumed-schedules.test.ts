import { expect, test } from 'vitest';
import { nextBackup } from '../../../src/data/backups/next-backup.ts';
import { restoredLedger } from '../../../src/data/backups/restored-ledger.ts';
import {
  ownersSchedules,
  placesToTry,
  RESUME_AFTER_MS,
  type Resumption,
  scheduleKey,
  withNewRepositories,
} from '../../../src/data/backups/resumed-schedules.ts';
import type { BlobId } from '../../../src/ids.ts';
import { backupDuties } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { isSpared } from '../../../src/ledger/backups/spared-targets.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import { clusterWithApp, NOON, testEpoch, testSigner } from '../../ledger/builders.ts';

const heir = testSigner(7);
const [ID, REPOSITORY, CLUSTER] = [
  '0000aaaa',
  'kith-the-cluster-abcdef.restic',
  { type: 'cluster' } as const,
];
const folder = (path: string) => ({ type: 'directory', peer: heir.peer, path }) as const;
const NAS = folder('/mnt/nas');
const ANSWERS: Resumption = { tag: 'answers', target: NAS, stored: new Set(['kith-kept']) };

/** The original has two backups on the NAS. */
function restored(resumption: Resumption, source?: BackupTarget) {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  const times = { cron: '0 3 * * *', zone: 'UTC', keep: 2, passphrase: null, isEnded: false };
  const target = { ...NAS, peer: peer.id };
  peer.run({
    type: 'backup.schedule',
    schedule: { id: ID, subject: CLUSTER, target, repository: REPOSITORY, ...times },
  });
  for (const name of ['kith-expired', 'kith-kept']) {
    const file = { name, sha256: 'a'.repeat(64) as BlobId, bytes: 1, passphrase: null };
    peer.run({
      type: 'backup.run',
      outcome: { schedule: ID, attempts: 1, peer: peer.id, at: 0, file, error: null },
    });
  }
  return restoredLedger(withStoredOps(emptyLedger(), peer.ops, NOON), {
    former: peer.signer,
    heir,
    name: 'new',
    epoch: testEpoch('1'),
    dataKey: 'a'.repeat(16),
    copies: new Map(),
    wall: NOON,
    found: source === undefined ? null : { target: source, names: new Set(['kith-kept']), backups: [] },
    resumptions: new Map([[ID, resumption]]),
  }).view;
}

test('a schedule whose target answers resumes after an hour, with the backups that are still there', () => {
  const view = restored(ANSWERS);
  const [schedule] = ownersSchedules(view);
  expect(schedule).toMatchObject({ id: ID, target: NAS, repository: REPOSITORY });
  expect(view.backups.runs.map(({ file }) => file?.name)).toEqual(['kith-kept']);
  const steps = [NOON, NOON + RESUME_AFTER_MS].map((now) => nextBackup(schedule!, view.backups.runs[0], now));
  expect(steps).toEqual(['wait', 'due']);
  expect(scheduleKey(view, CLUSTER, NAS, NOON)).toEqual({ id: ID, firstAt: NOON });
});

test('a restored cluster has the format that spares the backups of the original', () => {
  const view = restored(ANSWERS);
  expect([isSpared(view, NAS), isSpared(view, folder('/mnt/new'))]).toEqual([true, false]);
  expect(view.format).toBe(FORMAT_WITH_SAFE_DEFAULTS);
  expect(backupDuties(view)[0]?.format).toBe(FORMAT_WITH_SAFE_DEFAULTS);
});

test('a schedule whose target does not answer stays off', () => {
  expect(ownersSchedules(restored({ tag: 'off', why: 'Not mounted' }))).toEqual([]);
});

test('a restore from a copy resumes at the real target, and keeps listing the copy', () => {
  const view = restored(ANSWERS, folder('/mnt/copy'));
  expect(ownersSchedules(view)).toMatchObject([{ target: NAS }]);
  expect(view.backups.schedules.get(ID)).toMatchObject({ isEnded: true, target: folder('/mnt/copy') });
});

test('a folder may have moved, but the disk of a backup site is only a copy', () => {
  const [site, disk] = [{ type: 'site', name: 'mum' } as const, folder('/mnt/disk')];
  expect(placesToTry(NAS, heir.peer, disk)).toEqual([NAS, disk]);
  expect(placesToTry(site, heir.peer, disk)).toEqual([site]);
  expect(placesToTry({ type: 'peer', peer: heir.peer }, heir.peer, disk)).toEqual([]);
});

test('after a partial restore, only the repositories that it has read are replaced', () => {
  const view = restored(ANSWERS);
  expect(withNewRepositories(view, [], NOON)).toEqual([]);
  expect(withNewRepositories(view, [REPOSITORY], NOON)).toMatchObject([
    { id: ID, repository: expect.not.stringContaining(REPOSITORY) },
  ]);
});
