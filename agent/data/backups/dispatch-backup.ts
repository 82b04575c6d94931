import { nextBackup } from '../../../src/data/backups/next-backup.ts';
import type { OpId } from '../../../src/ids.ts';
import { backupRunsOf, backupScheduleOf } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import type { BackupRunner } from './backup-runner.ts';
import { askBackupPeer } from './backup-service.ts';
import { type BackupParts, BACKUP_MS, RESTIC_MS, isPeerAlive } from './parts.ts';
import { resticPeer } from './restic/restic-hosts.ts';
import { hostOfTarget } from '../../../src/ledger/backups/describe-backup.ts';

/** Timers ignore suspends and clock changes, so the time is checked instead of awaited. */
const LOOK_MS = 30_000;
/** A stall of the target can break the link that carries the first request. */
const ASKS_MAX = 2;
const SILENCE_MS = 15_000;

/** Starts a schedule's backups when they are due. */
export async function watchSchedule(
  parts: BackupParts,
  runner: BackupRunner,
  duty: Duty,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer } = parts;
  const countAlive = (): number => localPeer.peers().filter(({ verdict }) => verdict === 'alive').length;
  for (;;) {
    const [view, alive] = [localPeer.view(), countAlive()];
    const schedule = backupScheduleOf(view, duty);
    if (schedule === undefined) return;
    const step = nextBackup(schedule, backupRunsOf(view, schedule.id)[0], Date.now());
    if (step !== 'wait') {
      await awaitSilentHosts(parts, signal);
      if (!(await isRunning(runner, schedule))) await dispatchBackup(parts, runner, schedule, false);
    }
    const hasNews = (): boolean =>
      localPeer.view().backups !== view.backups || (step !== 'wait' && countAlive() !== alive);
    signal.throwIfAborted();
    await localPeer.when(hasNews, { withinMs: LOOK_MS, signal });
  }
}

/** Runs a backup on the host that suits it, or here if that host fails. */
export async function dispatchBackup(
  parts: BackupParts,
  runner: BackupRunner,
  schedule: BackupSchedule,
  isManual: boolean,
  point?: number,
): Promise<OpId | null> {
  const { self } = parts.localPeer;
  const { id, target } = schedule;
  const reader = await resticPeer(parts, schedule);
  const usesRestic = reader !== null;
  const peer = reader ?? hostOfTarget(target) ?? self;
  const asksMax = peer === self ? 0 : ASKS_MAX;
  for (let asks = 0; asks < asksMax && isPeerAlive(parts, peer); asks += 1) {
    try {
      const asked = { do: 'run', schedule: id, isManual, usesRestic, point } as const;
      return await askBackupPeer(
        parts,
        peer,
        asked,
        idShape<OpId>().nullable(),
        usesRestic ? RESTIC_MS : BACKUP_MS,
      );
    } catch (err) {
      // A host that has died, or whose disk is full, cannot record its own failure.
      parts.log.warn({ schedule: id, peer, err }, 'peer failed to run a backup');
      await awaitSilentHosts(parts, parts.closing);
      if (!isManual && (await isRunning(runner, schedule))) return null;
    }
  }
  return runner.run(schedule, isManual, usesRestic, point);
}

/** A long restic backup outlives links and changes of the duty's peer. */
async function isRunning({ running }: BackupRunner, { id, repository }: BackupSchedule): Promise<boolean> {
  return repository !== undefined && (await running.everywhere()).some(({ schedule }) => schedule === id);
}

/** A host that stalls for a moment, perhaps because it is making this very backup, must not cause a failure. */
async function awaitSilentHosts({ localPeer }: BackupParts, signal: AbortSignal): Promise<void> {
  const isSettled = (): boolean =>
    localPeer.peers().every(({ verdict }) => verdict === 'alive' || verdict === 'gone');
  await localPeer.when(isSettled, { withinMs: SILENCE_MS, signal });
  signal.throwIfAborted();
}
