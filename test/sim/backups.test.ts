import { expect, test } from 'vitest';
import { nextBackup } from '../../src/data/backups/next-backup.ts';
import { expiredRuns } from '../../src/data/backups/retention.ts';
import { backupRunsOf } from '../../src/ledger/backups/backup-duties.ts';
import type { BackupRun } from '../../src/ledger/backups/backup-types.ts';
import { blobId, type TestPeer } from '../ledger/builders.ts';
import { DAY_MS, LedgerStage, STAGE_SEEDS } from './ledger-stage.ts';

const NIGHTLY = {
  id: '0000aaaa',
  cron: '0 3 * * *',
  zone: 'Europe/Berlin',
  keep: 2,
  passphrase: null,
  isEnded: false,
};
const FILE = { name: null, sha256: blobId('backup'), bytes: 1, passphrase: null };
const ROUND_MS = DAY_MS / 4;

const runsAt = (peer: TestPeer): readonly BackupRun[] => backupRunsOf(peer.view, NIGHTLY.id);
const goodAt = (peer: TestPeer): readonly BackupRun[] => runsAt(peer).filter(({ error }) => error === null);

function schedule(peer: TestPeer): void {
  const target = { type: 'peer', peer: peer.id } as const;
  peer.run({ type: 'backup.schedule', schedule: { ...NIGHTLY, subject: { type: 'cluster' }, target } });
}

/** Follows agent/data/backups/backup-runner.ts. Returns whether it made a good backup. */
function backUp(peer: TestPeer, fault: string | undefined): boolean {
  const [last] = runsAt(peer);
  const step = nextBackup(NIGHTLY, last, peer.wall);
  if (step === 'wait' || fault === 'crash before the record') return false;
  const attempts = step === 'retry' ? (last?.attempts ?? 0) + 1 : 1;
  const error = fault === 'failed' || fault === 'partial' ? fault : null;
  const file = fault === 'failed' ? null : FILE;
  peer.run({
    type: 'backup.run',
    outcome: { schedule: NIGHTLY.id, attempts, peer: peer.id, at: peer.wall, file, error },
  });
  if (fault !== 'crash before pruning')
    for (const { id } of expiredRuns(runsAt(peer), NIGHTLY.keep))
      peer.run({ type: 'backup.forget', run: id });
  expect(nextBackup(NIGHTLY, runsAt(peer)[0], peer.wall)).toBe('wait');
  return error === null;
}

test.each(STAGE_SEEDS)('good backups survive faults, and then one is made each night (seed %i)', (seed) => {
  const stage = new LedgerStage(seed, schedule);
  const faults = [undefined, 'failed', 'partial', 'crash before the record', 'crash before pruning'];
  let made = 0;
  stage.play(24, ROUND_MS, (host) => {
    const hasDuty = stage.reachedBy(host)[0] === host;
    if (hasDuty && backUp(host.peer, stage.random.pick(faults))) made += 1;
  });
  stage.heal();
  for (const { peer } of stage.hosts)
    expect(goodAt(peer).length).toBeGreaterThanOrEqual(Math.min(made, NIGHTLY.keep));

  stage.play(1, ROUND_MS, ({ peer }) => void backUp(peer, undefined));
  const times: number[] = [];
  stage.play(12, ROUND_MS, ({ peer }) => {
    if (backUp(peer, undefined)) times.unshift(stage.now);
  });
  expect(times).toHaveLength(3);
  for (const { peer } of stage.hosts)
    expect(runsAt(peer).map(({ at }) => at)).toEqual(times.slice(0, NIGHTLY.keep));
});
