import { peerRef } from '../../src/api/peer-names.ts';
import { nextBackup } from '../../src/backups/next-backup.ts';
import { unreachableData } from '../../src/backups/obstacles.ts';
import { expiredRuns } from '../../src/backups/retention.ts';
import type { OpId } from '../../src/ids.ts';
import { BACKUP_ERROR_LENGTH_MAX } from '../../src/ledger/backups/backup-bodies.ts';
import { backupRunsOf } from '../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupTarget } from '../../src/ledger/backups/backup-types.ts';
import { pause } from '../lib/waiting/pause.ts';
import { Semaphore } from '../lib/waiting/semaphore.ts';
import { storageOf, destroyBackup } from './backup-files.ts';
import { blobGaps } from './cluster-archive.ts';
import { makeBackup, type MadeBackup } from './make-backup.ts';
import {
  type BackupParts,
  AS_AGENT,
  POSTGRESQL_SERVICE,
  isAnyHostOff,
  isPeerAlive,
  failureText,
} from './parts.ts';
import type { BackupStorage } from './storage.ts';

/** After a power cut, other hosts and mounts get this long to come up before their absence counts as a failure. */
const STARTING_MS = 3 * 60_000;
/** Schedules with the same time can collide, for example when one pauses the server that another dumps. */
const SECOND_TRY_MS = 45_000;
/** An unreachable NFS server blocks file operations instead of failing them. */
const CHECK_MS = 30_000;

/** Runs backups on this host, one at a time, and records their outcomes. */
export class BackupRunner {
  readonly #parts: BackupParts;
  readonly #turns = new Semaphore(1);
  /** Checks that have not returned, by location. Another would block one more of Node's few file threads. */
  readonly #checks = new Map<string, Promise<string | null>>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  /** @returns the op that records the outcome, or null if there was nothing to do */
  run(schedule: BackupSchedule, isManual: boolean): Promise<OpId | null> {
    return this.#turns.run(this.#parts.closing, () => this.#run(schedule, isManual));
  }

  async #run(schedule: BackupSchedule, isManual: boolean): Promise<OpId | null> {
    const parts = this.#parts;
    const { localPeer, addons } = parts;
    const { id, subject, target } = schedule;
    const at = Date.now();
    const [last] = backupRunsOf(localPeer.view(), id);
    const step = isManual ? 'due' : nextBackup(schedule, last, at);
    if (step === 'wait') return null;
    const noTarget = await this.#checkTarget(target);
    const noData = unreachableData(localPeer.view(), subject, addons.serverApp(POSTGRESQL_SERVICE), (peer) =>
      isPeerAlive(parts, peer),
    );
    const lacksBlobs = subject.type === 'cluster' && isAnyHostOff(parts) && blobGaps(parts).length > 0;
    const isHindered = noTarget !== null || noData !== null || lacksBlobs;
    const isStarting = !isManual && last !== undefined && performance.now() < STARTING_MS;
    if (isHindered && (step === 'retry' || isStarting)) return null;

    const { file, faults } =
      noData !== null && subject.type !== 'cluster'
        ? { file: null, faults: [noData] }
        : await this.#make(
            schedule,
            noTarget === null ? storageOf(parts, target) : null,
            isManual || isHindered,
          );
    const detour =
      noTarget === null || file === null ? [] : [noTarget, `The backup is kept on "${parts.name}" instead`];
    const error = [...detour, ...faults].join('. ').slice(0, BACKUP_ERROR_LENGTH_MAX) || null;
    const earlier = step === 'retry' ? (last?.attempts ?? 0) : 0;
    const outcome = {
      schedule: id,
      attempts: isHindered ? 0 : earlier + 1,
      peer: localPeer.self,
      at,
      file,
      error,
    };
    const [op = null] = await localPeer.command({ type: 'backup.run', outcome }, AS_AGENT);
    await this.#prune(schedule, noTarget === null);
    return op;
  }

  async #make(
    schedule: BackupSchedule,
    storage: BackupStorage | null,
    isLastTry: boolean,
  ): Promise<MadeBackup> {
    const { closing, log } = this.#parts;
    closing.throwIfAborted();
    try {
      return await makeBackup(this.#parts, schedule, storage);
    } catch (err) {
      closing.throwIfAborted();
      log.warn({ schedule: schedule.id, err }, 'backup failed');
      if (isLastTry) return { file: null, faults: [failureText(err) || 'Unknown error'] };
      await pause(SECOND_TRY_MS * (0.5 + Math.random()), closing);
      return this.#make(schedule, storage, true);
    }
  }

  /** @returns why this host cannot write to the target, or null */
  async #checkTarget(target: BackupTarget): Promise<string | null> {
    const { localPeer, closing } = this.#parts;
    if (target.type !== 's3' && target.peer !== localPeer.self) {
      return `The host "${peerRef(localPeer.view(), target.peer).name}" is not reachable`;
    }
    if (target.type === 'peer') return null;
    const place = target.type === 's3' ? target.url : target.path;
    const check =
      this.#checks.get(place) ??
      Promise.resolve(storageOf(this.#parts, target)?.check())
        .then(() => null, failureText)
        .finally(() => this.#checks.delete(place));
    this.#checks.set(place, check);
    return Promise.race([check, pause(CHECK_MS, closing).then(() => `"${place}" is not responding`)]);
  }

  async #prune(schedule: BackupSchedule, hasTarget: boolean): Promise<void> {
    const { localPeer, log } = this.#parts;
    for (const run of expiredRuns(backupRunsOf(localPeer.view(), schedule.id), schedule.keep)) {
      const { id, file } = run;
      try {
        if (file === null) await localPeer.command({ type: 'backup.forget', run: id }, AS_AGENT);
        else if (hasTarget || file.name === null) await destroyBackup(this.#parts, { schedule, run, file });
      } catch (err) {
        log.warn({ schedule: schedule.id, file: file?.name, err }, 'failed to delete an old backup');
      }
    }
  }
}
