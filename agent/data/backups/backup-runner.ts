import { mustFindApp } from '../../../src/api/app.ts';
import { exportsKeys, mustKeepKeysSafe } from '../../../src/data/backups/keep-keys-safe.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { ATTEMPTS_MAX, nextBackup } from '../../../src/data/backups/next-backup.ts';
import { awaitedData, unreachableData, volumesUnderCommands } from '../../../src/data/backups/obstacles.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { OpId } from '../../../src/ids.ts';
import { BACKUP_ERROR_LENGTH_MAX } from '../../../src/ledger/backups/backup-bodies.ts';
import { backupRunsOf } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupFile, BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { isSamePlace } from '../../../src/ledger/backups/describe-backup.ts';
import { isPointSchedule, pointSchedules } from '../../../src/ledger/backups/point-schedules.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { storageOf } from './backup-files.ts';
import { blobGaps } from './cluster-archive.ts';
import { FileWatches } from './cluster/file-watches.ts';
import { ClusterSnapshots, type RunSchedule } from './cluster/snapshot-cluster.ts';
import type { MadeBackup } from './make-backup.ts';
import { type BackupParts, isAnyHostOff, isPeerAlive, mustBeWritable, serverOfSubject } from './parts.ts';
import { makeSnapshot } from './restic/make-snapshot.ts';
import type { Repository } from './restic/repository-files.ts';
import { repositoryOf, resticReader } from './restic/restic-hosts.ts';
import { type BackupJob, RunningBackups } from './running-backups.ts';
import { TargetChecks } from './target-checks.ts';
import { mayBeMigrating } from '../../../src/peer/dynos/long-starts.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { endsWithApp } from '../../../src/data/backups/review-backups.ts';
import { folderMedium } from './folder-medium.ts';
import { foldersOfSchedule, lacksFolder } from '../../../src/data/backups/folder-rules.ts';
import { AgentFolderBackups } from './host-folders/folder-backups.ts';

/** After a power cut, other hosts and mounts get this long to come up before their absence counts as a failure. */
const STARTING_MS = 3 * 60_000;
/** Schedules with the same time can collide, for example when one pauses the server that another dumps. */
const SECOND_TRY_MS = 45_000;
/** Leaves room beside a first backup that takes days. Each restic needs hundreds of MiB. */
const RESTICS_MAX = 2;

type Order = {
  readonly schedule: BackupSchedule;
  readonly isManual: boolean;
  /** See `BackupOutcome.point`. */
  readonly point: number | undefined;
  /** Null for an archive. */
  readonly repository: Repository | null;
  readonly job: BackupJob;
};

/** Runs backups on this host, and records their outcomes. */
export class BackupRunner {
  readonly running: RunningBackups;
  readonly watches: FileWatches;
  readonly folders: AgentFolderBackups;
  readonly #parts: BackupParts;
  readonly #runOther: RunSchedule;
  readonly #tryListing: RunSchedule;
  readonly #findMissing: RunSchedule;
  readonly #targets: TargetChecks;
  readonly #archives = new Semaphore(1);
  readonly #restics = new Semaphore(RESTICS_MAX);
  /** Separate, because a backup of the cluster waits for other backups. */
  readonly #clusters = new Semaphore(1);
  readonly #subjects = new Map<string, Semaphore>();

  /** @param runOther runs a schedule now, on the host that suits it */
  constructor(
    parts: BackupParts,
    runOther: RunSchedule,
    tryListing: RunSchedule = () => Promise.resolve(),
    findMissing: RunSchedule = () => Promise.resolve(),
  ) {
    this.#findMissing = findMissing;
    this.#tryListing = tryListing;
    this.#runOther = runOther;
    this.#parts = parts;
    this.#targets = new TargetChecks(parts);
    this.running = new RunningBackups(parts);
    this.watches = new FileWatches(parts, this.running);
    this.folders = new AgentFolderBackups(parts, this.running);
  }

  /** @returns the op that records the outcome, or null if there was nothing to do */
  async run(
    schedule: BackupSchedule,
    isManual: boolean,
    usesRestic: boolean,
    point?: number,
  ): Promise<OpId | null> {
    const { closing } = this.#parts;
    mustBeWritable(this.#parts, schedule.target);
    using job = this.running.start(schedule.id);
    const repository = usesRestic ? repositoryOf(schedule) : null;
    const key = JSON.stringify(schedule.subject);
    const ofSubject = this.#subjects.get(key) ?? new Semaphore(1);
    this.#subjects.set(key, ofSubject);
    const ofRestic = schedule.subject.type === 'cluster' ? this.#clusters : this.#restics;
    const ofEngine = repository === null ? this.#archives : ofRestic;
    return await ofSubject.run(closing, () =>
      ofEngine.run(closing, () => this.#run({ schedule, isManual, point, repository, job })),
    );
  }

  /** An archive stops the volume's dynos. */
  #wouldInterruptStart({ schedule: { subject }, isManual, repository }: Order): boolean {
    if (isManual || repository !== null || subject.type !== 'volume') return false;
    const { localPeer } = this.#parts;
    const app = localPeer.view().apps.get(subject.app);
    return app !== undefined && mayBeMigrating(localPeer.view(), app, localPeer.peers(), Date.now());
  }

  /**
   * Whether a retry must wait for a user's command on a volume that needs packing. The command may run for a day, and
   * would use up all retries. A backup of the cluster waits only once it has saved everything else.
   * @param file the result of the last attempt
   */
  async #awaitsCommand({ schedule, repository }: Order, file: BackupFile | null): Promise<boolean> {
    if (schedule.subject.type === 'cluster' && file === null) return false;
    const { localPeer } = this.#parts;
    for (const owned of volumesUnderCommands(localPeer.view(), localPeer.peers(), schedule))
      if (repository === null || (await resticReader(this.#parts, owned, schedule)) === null) return true;
    return false;
  }

  async #run(order: Order): Promise<OpId | null> {
    const { schedule, isManual, point, repository, job } = order;
    const parts = this.#parts;
    const { localPeer } = parts;
    const { id, subject, target } = schedule;
    const at = Date.now();
    const [last] = backupRunsOf(localPeer.view(), id);
    const step = isManual ? 'due' : nextBackup(schedule, last, at);
    if (step === 'wait' || this.#wouldInterruptStart(order)) return null;
    if (step === 'retry' && (await this.#awaitsCommand(order, last?.file ?? null))) return null;
    using _ = parts.resticWorkspace.claim(repository?.name);
    const isTemporary = endsWithApp(localPeer.view(), schedule, isManual || point !== undefined);
    const noTarget = await this.#targets.whyNot(target, subject.type === 'cluster' ? null : repository);
    const noData = unreachableData(
      localPeer.view(),
      subject,
      serverOfSubject(parts, subject),
      (peer) => isPeerAlive(parts, peer),
      schedule.without,
    );
    const lacksBlobs = subject.type === 'cluster' && isAnyHostOff(parts) && blobGaps(parts).length > 0;
    const awaited = awaitedData(localPeer.view(), schedule);
    const isHindered =
      awaited !== null ||
      noTarget !== null ||
      noData !== null ||
      lacksBlobs ||
      lacksFolder(localPeer.view(), localPeer.peers(), schedule);
    const isStarting = !isManual && last !== undefined && awaited === null && performance.now() < STARTING_MS;
    if (isHindered && (step === 'retry' || isStarting)) return null;

    // An archive can wait on this host for its target. A repository may be far too large for that.
    const obstacle =
      awaited ?? (subject.type === 'cluster' ? null : noData) ?? (repository === null ? null : noTarget);
    const { file, faults } =
      obstacle === null
        ? await this.#attempt(order, noTarget === null, isManual || isHindered)
        : { file: null, faults: [obstacle] };
    const detour =
      noTarget === null || file === null ? [] : [noTarget, `The backup is kept on "${parts.name}" instead`];
    const error = [...detour, ...faults].join('. ').slice(0, BACKUP_ERROR_LENGTH_MAX) || null;
    const earlier = step === 'retry' ? (last?.attempts ?? 0) : 0;
    const isBlocked = !isManual && error !== null && (await this.#awaitsCommand(order, file));
    const medium = file?.name == null ? null : await folderMedium(parts, target);
    const outcome = {
      schedule: id,
      attempts: isHindered || isBlocked ? 0 : earlier + 1,
      peer: localPeer.self,
      at,
      file,
      error,
      ...(point !== undefined && file !== null && { point }),
      ...(medium !== null && { medium }),
      ...(isTemporary && { endsWithApp: true as const }),
      // Neither a retry nor a time that passed meanwhile may restart a cancelled backup.
      ...(job.signal.aborted && file === null && { attempts: ATTEMPTS_MAX, at: Date.now() }),
    };
    const [op = null] = await localPeer.command({ type: 'backup.run', outcome }, BY_KITH);
    job.finish();
    if (file !== null) await this.#tryListing(schedule);
    const { removeExpired, tidyRepository } = await import('./after-backup.ts');
    // Retention must count only the backups that exist. An app may be stopped for a restore point meanwhile.
    const looked = this.#findMissing(schedule);
    if (noTarget === null && point === undefined) await looked;
    await removeExpired(parts, schedule, noTarget === null);
    // An app may be stopped until this returns. The next scheduled run prunes and checks.
    if ((point !== undefined || isPointSchedule(schedule)) && file !== null) return op;
    for (const each of subject.type === 'cluster' ? pointSchedules(localPeer.view().backups) : [])
      if (isSamePlace(each.target, target)) await removeExpired(parts, each, noTarget === null);
    if (repository !== null && (file !== null || !isHindered))
      await tidyRepository(parts, id, repository, { error, hasFile: file !== null, signal: job.signal });
    return op;
  }

  async #make({ schedule, repository, job, isManual }: Order, hasTarget: boolean): Promise<MadeBackup> {
    const parts = this.#parts;
    const { target, subject } = schedule;
    const { makeBackup } = await import('./make-backup.ts');
    const { mustFitArchive, mustLeaveRoom } = await import('./target-room.ts');
    job.signal.throwIfAborted();
    if (exportsKeys(schedule)) mustKeepKeysSafe(parts.localPeer.view(), schedule.passphrase);
    job.report(0, null);
    if (hasTarget || schedule.isInherited === true)
      job.sparedBytes = await mustLeaveRoom(parts, schedule, isManual, job.signal);
    if (repository !== null && subject.type === 'volume') {
      const { id } = mustFindVolume(mustFindApp(parts.localPeer.view(), subject.app), subject.name);
      return {
        file: await makeSnapshot(parts, repository, { app: subject.app, volume: id }, job),
        faults: [],
      };
    }
    if (repository !== null) {
      await using snapshots = new ClusterSnapshots(parts, schedule, repository, job);
      const taken = await snapshots.take(
        this.#runOther,
        (order) => this.watches.answer(order, repository),
        () => this.folders.readAll(schedule, repository, job),
      );
      return await makeBackup(parts, schedule, storageOf(parts, target, job.signal), job, taken);
    }
    await mustFitArchive(
      parts,
      schedule,
      hasTarget ? target : { type: 'peer', peer: parts.localPeer.self },
      job.signal,
    );
    const made = await makeBackup(
      parts,
      schedule,
      hasTarget ? storageOf(parts, target, job.signal) : null,
      job,
    );
    if (foldersOfSchedule(parts.localPeer.view(), schedule).length === 0) return made;
    return {
      ...made,
      faults: [...made.faults, `The host folders are left out, because "${parts.name}" cannot run restic`],
    };
  }

  async #attempt(order: Order, hasTarget: boolean, isLastTry: boolean): Promise<MadeBackup> {
    const { closing, log } = this.#parts;
    const { signal } = order.job;
    try {
      return await this.#make(order, hasTarget);
    } catch (err) {
      closing.throwIfAborted();
      if (signal.aborted) return { file: null, faults: [explain(signal.reason)] };
      log.warn({ schedule: order.schedule.id, err }, 'backup failed');
      const isFull = isNoSpace(err) || (err instanceof PlatformError && err.code === 'disk_full');
      if (isLastTry || isFull) return { file: null, faults: [explain(err) || 'Unknown error'] };
      await pause(SECOND_TRY_MS * (0.5 + Math.random()), signal);
      return this.#attempt(order, hasTarget, true);
    }
  }
}
