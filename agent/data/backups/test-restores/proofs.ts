/*
 * A proof is a test restore. One duty watches the time for the whole cluster, and hands one test after another to the
 * host of the data, which has its image. That host restores into a scratch folder, and returns its findings.
 *
 * The test of the cluster itself runs on the host of its target, because only that host can list a directory.
 *
 * A test changes nothing but its scratch folder, so it is safe to repeat and to kill. The next start of the agent
 * removes the folder, and a sandbox ends with its agent.
 */
import { notRestored } from '../../../../src/data/backups/test-restores/findings.ts';
import {
  isProofDue,
  type ProofTask,
  proofTasks,
} from '../../../../src/data/backups/test-restores/next-proof.ts';
import { serverVolume } from '../../../../src/lib/databases/servers.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { findingsShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import { activeBackupSchedules } from '../../../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../../../src/ledger/backups/backup-types.ts';
import { hostOfTarget, shortBackupId } from '../../../../src/ledger/backups/describe-backup.ts';
import { proofKey } from '../../../../src/ledger/backups/fold-proofs.ts';
import { policyOf } from '../../../../src/ledger/protection/policy.ts';
import type { Proof, ProofFindings } from '../../../../src/ledger/backups/proof-types.ts';
import { standingOf } from '../../../../src/ledger/backups/proofs.ts';
import { type StoredBackup, storedBackups } from '../../../../src/ledger/backups/stored-backups.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { awaitedByBuild } from '../../../../src/deploys/stack/host-runtimes.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { askBackupPeer } from '../backup-service.ts';
import { BACKUP_MS, backupDeadline, type BackupParts, isPeerAlive } from '../parts.ts';
import { serverOf } from './server-of.ts';
import { isOfficeTarget } from '../../../../src/ledger/backups/backup-sites.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { DAY_MS } from '../../../../src/durations.ts';
import { BackupNotFound, mustBeFound } from './must-be-found.ts';
import { runsPreviousRelease } from '../../../../src/previous-release.ts';

/** A test starts once it was due at two looks in a row, so it never adds to the load of an install or a reboot. */
const LOOK_MS = 5 * 60_000;
/** A backup's file is deleted just before its record. */
const FORGET_MS = 2_000;

export class Proofs {
  readonly #parts: BackupParts;
  /** The disk budget holds for the whole host. */
  readonly #turns = new Semaphore(1);
  /** Repeated requests share one test, which bounds the queue. */
  readonly #tests = new Map<string, Promise<ProofFindings>>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  async watch(signal: AbortSignal): Promise<void> {
    for (const schedule of activeBackupSchedules(this.#parts.localPeer.view()))
      await this.tryListing(schedule);
    for (let waiting: readonly string[] = []; !signal.aborted; waiting = this.#due().map(keyOf)) {
      await pause(LOOK_MS, signal);
      for (const key of waiting) {
        const task = this.#due().find((each) => keyOf(each) === key);
        if (task !== undefined && !signal.aborted) await this.#prove({ ...task, isScheduled: true });
      }
    }
  }

  async prove(schedule: BackupSchedule): Promise<readonly Proof[]> {
    const proofs: Proof[] = [];
    for (const task of this.#tasksOf(schedule)) proofs.push(await this.#prove(task));
    if (proofs.length > 0) return proofs;
    throw new PlatformError('conflict', `The schedule "${schedule.id}" has no backup to test yet`, {
      hint: `Make a backup with \`kith backups:run ${schedule.id}\``,
    });
  }

  /** Records a failed test if the cluster's bucket cannot be listed. That costs one request, so it waits for no schedule. */
  async tryListing(schedule: BackupSchedule): Promise<void> {
    const { id, subject, target } = schedule;
    if (subject.type !== 'cluster' || target.type !== 's3') return;
    const task = this.#tasksOf(schedule).find((each) => each.subject.type === 'cluster');
    if (task === undefined || standingOf(this.#parts.localPeer.view(), id, subject)?.failed != null) return;
    const error = await mustBeFound(this.#parts, task.backup).catch((cause: unknown) => cause);
    if (error instanceof BackupNotFound && error.cause !== undefined)
      await this.#record(task, this.#parts.localPeer.self, notRestored('failed', explain(error)));
  }

  testHere(task: ProofTask): Promise<ProofFindings> {
    const key = `${keyOf(task)}/${task.backup.run.id}`;
    const signal = backupDeadline(this.#parts);
    const test =
      this.#tests.get(key) ??
      this.#turns.run(signal, () => this.#test(task, signal)).finally(() => this.#tests.delete(key));
    this.#tests.set(key, test);
    return test;
  }

  #tasksOf(schedule: BackupSchedule, stored?: readonly StoredBackup[]): readonly ProofTask[] {
    const { localPeer } = this.#parts;
    const older = localPeer.peers().filter(runsPreviousRelease);
    return proofTasks(localPeer.view(), schedule, Date.now(), stored).filter(
      ({ subject }) =>
        subject.type !== 'cluster' || !older.some(({ peer }) => peer === hostOfTarget(schedule.target)),
    );
  }

  #due(): readonly ProofTask[] {
    const view = this.#parts.localPeer.view();
    const [everyMs, stored] = [policyOf(view).proofDays * DAY_MS, storedBackups(view)];
    if (everyMs === 0) return [];
    // A test would download all of a site's data over its uplink.
    return (
      activeBackupSchedules(view)
        .filter(({ target }) => !isOfficeTarget(target))
        .flatMap((schedule) => this.#tasksOf(schedule, stored))
        .filter(({ backup, subject }) =>
          isProofDue(backup, standingOf(view, backup.schedule.id, subject)?.latest, everyMs, Date.now()),
        )
        // The stack has the programs that open SQLite files.
        .filter((task) => awaitedByBuild(view, this.#parts.localPeer.peers(), this.#hostOf(task)) === null)
    );
  }

  async #prove(task: ProofTask): Promise<Proof> {
    const peer = this.#hostOf(task);
    const findings = await this.#testOn(peer, task).catch((error: unknown) =>
      notRestored('untried', explain(error)),
    );
    this.#parts.closing.throwIfAborted();
    return await this.#record(task, peer, findings);
  }

  async #record(task: ProofTask, peer: PeerId, findings: ProofFindings): Promise<Proof> {
    const { localPeer } = this.#parts;
    const {
      subject,
      backup: { schedule, run },
    } = task;
    const before = standingOf(localPeer.view(), schedule.id, subject)?.latest.misses ?? 0;
    const misses = findings.outcome === 'passed' ? 0 : before + 1;
    const proof = {
      ...findings,
      schedule: schedule.id,
      subject,
      backup: shortBackupId(run),
      backupAt: run.at,
      backupBytes: task.backup.file.bytes,
      volume: task.volume,
      peer,
      at: Date.now(),
      misses,
    };
    await localPeer.command({ type: 'backup.proof', proof }, BY_KITH);
    return proof;
  }

  #hostOf(task: ProofTask): PeerId {
    const { localPeer } = this.#parts;
    if (task.subject.type === 'cluster') return hostOfTarget(task.backup.schedule.target) ?? localPeer.self;
    const app =
      task.volume === null
        ? serverOf(this.#parts, task.subject)
        : localPeer.view().apps.get(task.subject.app);
    const volume = app && (task.volume === null ? serverVolume(app) : app.volumes.get(task.volume));
    const host = volume == null ? localPeer.self : writerOf(volume);
    // The backup of a lost host's data matters most.
    return isPeerAlive(this.#parts, host) ? host : localPeer.self;
  }

  async #testOn(peer: PeerId, task: ProofTask): Promise<ProofFindings> {
    const { localPeer } = this.#parts;
    if (peer === localPeer.self) return await this.testHere(task);
    const asked = {
      do: 'prove',
      isScheduled: task.isScheduled === true,
      run: task.backup.run.id,
      subject: task.subject,
      volume: task.volume,
    } as const;
    return await askBackupPeer(this.#parts, peer, asked, findingsShape, 2 * BACKUP_MS);
  }

  async #test(task: ProofTask, signal: AbortSignal, isRepeat: boolean = false): Promise<ProofFindings> {
    const { localPeer, log } = this.#parts;
    try {
      const { testRestore } = await import('./test-restore.ts');
      return await testRestore(
        this.#parts,
        task,
        policyOf(localPeer.view()).proofBudgetMiB * 1024 ** 2,
        signal,
      );
    } catch (err) {
      log.warn({ schedule: task.backup.schedule.id, err }, 'test restore did not finish');
      if (signal.aborted)
        return notRestored('untried', 'The test was interrupted, or reached its time limit');
      const { findDamage } = await import('./find-damage.ts');
      const damage = await findDamage(this.#parts, task, err);
      if (damage === null) return notRestored('untried', explain(err));
      // A new host takes no lock, so a prune may have moved the data meanwhile.
      if (task.subject.type === 'cluster' && !isRepeat && !(err instanceof BackupNotFound))
        return await this.#test(task, signal, true);
      const isDeleted = (): boolean =>
        !localPeer.view().backups.runs.some(({ id }) => id === task.backup.run.id);
      return (await localPeer.when(isDeleted, { withinMs: FORGET_MS, signal }))
        ? notRestored('untried', 'The backup was deleted during the test')
        : notRestored('failed', damage);
    }
  }
}

function keyOf({ backup, subject }: ProofTask): string {
  return proofKey({ schedule: backup.schedule.id, subject });
}
