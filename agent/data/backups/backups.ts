/*
 * Each schedule is a duty. Its peer watches the time, and hands a backup that is due to the target's host, which streams
 * it into place (backup-runner.ts). If that host is off, the duty's peer keeps the backup itself and makes another when
 * the host is back. No majority is needed: at worst, both sides of a split make a backup.
 *
 * A volume's restic backup goes to the host with its files instead (restic/restic.ts). The cluster's asks each such host
 * in turn (cluster/snapshot-cluster.ts).
 */
import { isRepositoryInUse } from '../../../src/data/backups/restic-rules.ts';
import { unreachableData } from '../../../src/data/backups/obstacles.ts';
import { type StoredBackup, storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OpId, PeerId } from '../../../src/ids.ts';
import {
  BACKUP_SECRETS,
  type Backups,
  type RunningBackup,
  type VolumeRecovery,
  type CopyPart,
  type DataSource,
  type ClusterRestore,
} from '../../../src/interfaces/backups.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { BackupSchedule, BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { closedBy } from '../../../src/ledger/volumes/recovery.ts';
import { serveStream, type StreamReply } from '../../lib/peer-service/serve.ts';
import { anyReply } from '../../lib/peer-service/service.ts';
import { sealStream } from '../../../outside/age.ts';
import { storageOf, serveBackup, destroyBackup, removeBackupFile } from './backup-files.ts';
import { BackupRunner } from './backup-runner.ts';
import { backupService, type BackupRequest, askBackupPeer } from './backup-service.ts';
import { mustKeepKeysSafe } from '../../../src/data/backups/keep-keys-safe.ts';
import { packCluster, blobGaps } from './cluster-archive.ts';
import { ClusterRestores } from './cluster/cluster-restores.ts';
import { snapshotHere } from './cluster/snapshot-cluster.ts';
import { bucketOf, openStorage } from './open-storage.ts';
import { findRegion } from './s3-request.ts';
import { type BackupParts, type Chunks, isPeerAlive, mustBeWritable } from './parts.ts';
import { restoreDatabaseBackup } from './recover-databases.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { resticVersion } from '../lib/restic-version.ts';
import { localFiles } from './restic/open-files.ts';
import { servePeerFiles } from './restic/peer-files.ts';
import { makeTarSnapshot } from './restic/tar-snapshot.ts';
import { mustHaveSnapshot } from './restic/restic.ts';
import { repositoryOf, whyNoRestic } from './restic/restic-hosts.ts';
import { readRestoreRecord } from './cluster/restore-record.ts';
import { dropLeftovers } from './temporary-blob.ts';
import { freeSpace } from './restic/upkeep.ts';
import { dispatchBackup, watchSchedule } from './dispatch-backup.ts';
import type { Load } from '../../../src/interfaces/addon-provider.ts';
import type { DumpCopy, SavedCopy } from '../../../src/ledger/backups/copy-types.ts';
import { downloadCopy } from './copies/download-copy.ts';
import { findSource, packedMirror } from './copies/read-copy.ts';
import { Recoveries } from './recoveries.ts';
import type { UndeletionResource } from '../../../src/api/data/backup.ts';
import type { Proof } from '../../../src/ledger/backups/proof-types.ts';
import { Proofs } from './test-restores/proofs.ts';
import type { AgentFolderBackups } from './host-folders/folder-backups.ts';
import { listTarget } from './cluster/search-target.ts';
import { isSpared } from '../../../src/ledger/backups/spared-targets.ts';
import type { PresenceWatch } from './presence-watch.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import { arrived } from './arrived.ts';

/** A user is waiting. */
const LOOK_MS = 3_000;
const TICK_MS = 30_000;

export class AgentBackups implements Backups {
  readonly restores: ClusterRestores;
  readonly folders: AgentFolderBackups;
  readonly #parts: BackupParts;
  readonly #runner: BackupRunner;
  readonly #recoveries: Recoveries;
  readonly #proofs: Proofs;
  #presence: Promise<PresenceWatch> | undefined;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    this.#proofs = new Proofs(parts);
    this.#recoveries = new Recoveries(parts);
    this.restores = new ClusterRestores(parts, this.#recoveries);
    this.#runner = new BackupRunner(
      parts,
      (schedule) => dispatchBackup(parts, this.#runner, schedule, true),
      (schedule) => this.#proofs.tryListing(schedule),
      async ({ target }) => (await this.#watch()).look(target),
    );
    this.folders = this.#runner.folders;
  }

  serve(): void {
    serveStream(this.#parts.mesh, backupService, (request) => this.#answer(request));
    this.folders.serve();
    this.#parts.chores.keep({
      name: 'look for missing backups',
      isDue: () => this.#parts.localPeer.view().backups.runs.length > 0,
      everyMs: TICK_MS,
      run: async () => (await this.#watch()).tick(),
    });
    dropLeftovers(this.#parts).catch((err: unknown) =>
      this.#parts.log.warn({ err }, 'failed to remove what a killed backup left'),
    );
    servePeerFiles(this.#parts, (place) => localFiles(this.#parts, place));
  }

  work(duty: Duty, signal: AbortSignal): Promise<void> {
    if (duty.kind === 'proof') return this.#proofs.watch(signal);
    return watchSchedule(this.#parts, this.#runner, duty, signal);
  }

  async lookForMissing(): Promise<void> {
    await unlessLate((await this.#watch()).lookEverywhere(LOOK_MS), LOOK_MS);
  }

  async withRegion<Target extends BackupTarget>(target: Target): Promise<Target> {
    if (target.type !== 's3') return target;
    return { ...target, region: await findRegion(bucketOf(this.#parts, target, this.#parts.closing)) };
  }

  async prepare(target: BackupTarget): Promise<{ readonly isVersioned: boolean }> {
    const parts = this.#parts;
    mustBeWritable(parts, target);
    if (!('peer' in target) || target.peer === parts.localPeer.self)
      return (await storageOf(parts, target)?.prepare()) ?? { isVersioned: false };
    await askBackupPeer(
      parts,
      target.peer,
      { do: 'prepare', path: target.type === 'peer' ? null : target.path },
      anyReply,
    );
    return { isVersioned: false };
  }

  async mustBeListable(target: BackupTarget): Promise<void> {
    // `prepare` has listed a directory, and a backup site always lists its files.
    if (target.type !== 's3') return;
    await listTarget(this.#parts, target).catch((cause: unknown) => {
      if (!(cause instanceof PlatformError) || cause.code === 'unavailable') throw cause;
      throw new PlatformError(cause.code, `A new host could not find these backups. ${cause.message}`, {
        hint: cause.hint,
        cause,
      });
    });
  }

  async hasRestoredFully(): Promise<boolean> {
    const record = await readRestoreRecord(this.#parts);
    return record !== null && record.isPartial !== true;
  }

  whyNoRestic(schedule: BackupSchedule): Promise<string | null> {
    return whyNoRestic(this.#parts, schedule);
  }

  release(schedule: BackupSchedule): void {
    const repository = repositoryOf(schedule);
    const view = this.#parts.localPeer.view();
    if (repository === null || isSpared(view, schedule.target) || isRepositoryInUse(view, repository.name))
      return;
    void this.running().then((all) =>
      all.some((each) => each.schedule === schedule.id) ? undefined : freeSpace(this.#parts, repository),
    );
  }

  running(): Promise<readonly RunningBackup[]> {
    return this.#runner.running.everywhere();
  }

  cancel(schedule: string): Promise<boolean> {
    return this.#runner.running.cancel(schedule);
  }

  async run(schedule: string, point?: number): Promise<OpId> {
    const op = await dispatchBackup(this.#parts, this.#runner, await this.#schedule(schedule), true, point);
    return (
      await arrived(this.#parts, () => this.#parts.localPeer.view().backups.runs.find(({ id }) => id === op))
    ).id;
  }

  prove(schedule: BackupSchedule): Promise<readonly Proof[]> {
    return this.#proofs.prove(schedule);
  }

  read(source: DataSource, part: CopyPart): Chunks {
    return downloadCopy(this.#parts, source, part);
  }

  mustHaveSnapshot(backup: StoredBackup, signal: AbortSignal): Promise<void> {
    return mustHaveSnapshot(this.#parts, backup, signal);
  }

  destroy(backup: StoredBackup): Promise<void> {
    return destroyBackup(this.#parts, backup);
  }

  async undelete(site: string): Promise<UndeletionResource> {
    const { undeleteBackups } = await import('./sites/undelete-backups.ts');
    return await undeleteBackups(this.#parts, site);
  }

  async restoreDatabase(copy: SavedCopy | DumpCopy, addon: Addon, load: Load): Promise<readonly string[]> {
    const server = closedBy(this.#parts.localPeer.view(), addon.id);
    if (server === undefined) return restoreDatabaseBackup(this.#parts, copy, addon, load);
    // The backup replaces the planned one, which a later repeat would otherwise load over it.
    const { app, volume } = server;
    await this.recover({
      app: app.id,
      volume: volume.id,
      peer: writerOf(volume),
      backup: copy.id,
      into: addon.id,
    });
    return [];
  }

  async restoreVolume(source: DataSource, ref: VolumeRef, path: string | null): Promise<void> {
    const { restoreVolume } = await import('./copies/restore-volume.ts');
    await restoreVolume(this.#parts, source, ref, path);
  }

  recover(recovery: VolumeRecovery): Promise<readonly string[]> {
    return this.#recoveries.recover(recovery);
  }

  promote(volume: VolumeRef, silent: PeerId): Promise<readonly string[] | null> {
    return this.#recoveries.promote(volume, silent);
  }

  backUpCluster(passphrase: string, isPartial: boolean): Chunks {
    const parts = this.#parts;
    const onGap = (gap: string): void => {
      if (isPartial) return;
      throw new PlatformError('unavailable', `Cannot back up the whole cluster. ${gap}`, {
        hint: 'Start that host, or add --partial to leave its data out',
      });
    };
    const gap =
      unreachableData(parts.localPeer.view(), { type: 'cluster' }, null, (peer) =>
        isPeerAlive(parts, peer),
      ) ?? blobGaps(parts)[0];
    if (gap !== undefined) onGap(gap);
    mustKeepKeysSafe(
      parts.localPeer.view(),
      parts.localPeer.seal('cluster', BACKUP_SECRETS.passphrase, passphrase),
    );
    return sealStream(packCluster(parts, onGap), passphrase);
  }

  restoreCluster(restore: ClusterRestore): Promise<readonly string[]> {
    return this.restores.begin(restore);
  }

  restoreStep(): string | null {
    return this.restores.step();
  }

  finishRestore(source: string, isPartial?: boolean): Promise<readonly string[] | null> {
    return this.restores.finish(source, isPartial);
  }

  async #answer(asked: BackupRequest): Promise<StreamReply<unknown>> {
    const parts = this.#parts;
    if (asked.do === 'run')
      return {
        reply: await this.#runner.run(
          await this.#schedule(asked.schedule),
          asked.isManual,
          asked.usesRestic,
          asked.point,
        ),
      };
    if (asked.do === 'snapshot' || asked.do === 'snapshot-server' || asked.do === 'watch') {
      const { schedule } = asked;
      const repository = await arrived(this.#parts, () => {
        const found = parts.localPeer.view().backups.schedules.get(schedule);
        return found?.repository === asked.repository ? (repositoryOf(found) ?? undefined) : undefined;
      });
      using _ = parts.resticWorkspace.claim(repository.name);
      if (asked.do === 'watch') return { reply: await this.#runner.watches.answer(asked, repository) };
      using job = this.#runner.running.start(schedule);
      if (asked.do === 'snapshot-server')
        return { reply: await makeTarSnapshot(parts, repository, asked, job) };
      const { app, volume, isRepeat = false, parent } = asked;
      return { reply: await snapshotHere(parts, repository, { app, volume, isRepeat }, parent, job) };
    }
    if (asked.do === 'look')
      return { reply: await (await this.#watch()).lookHere(asked.place).then(() => null) };
    if (asked.do === 'restic') return { reply: await resticVersion() };
    if (asked.do === 'running') return { reply: this.#runner.running.here() };
    if (asked.do === 'cancel') return { reply: this.#runner.running.cancelHere(asked.schedule) };
    if (asked.do === 'recover') return { reply: await this.#recoveries.recoverHere(asked) };
    if (asked.do === 'readMirror') return { reply: null, out: packedMirror(parts, asked.volume) };
    if (asked.do === 'restore') {
      const { app, volume, from, path } = asked;
      const source =
        typeof from === 'string'
          ? await arrived(this.#parts, () => findSource(parts, from))
          : ({ kind: 'upload', ...from } as const);
      const { restoreHere } = await import('./copies/restore-volume.ts');
      await restoreHere(parts, source, { app, volume }, path);
      return { reply: null };
    }
    if (asked.do === 'prepare') {
      if (asked.path !== null)
        await openStorage(parts, {
          type: 'directory',
          peer: parts.localPeer.self,
          path: asked.path,
        }).prepare();
      return { reply: null };
    }
    const backup = await arrived(this.#parts, () =>
      storedBackups(parts.localPeer.view()).find(({ run }) => run.id === asked.run),
    );
    if (asked.do === 'prove') return { reply: await this.#proofs.testHere({ ...asked, backup }) };
    if (asked.do === 'inspect') {
      const { inspectArchive } = await import('./test-restores/find-damage.ts');
      return { reply: await inspectArchive(parts, backup) };
    }
    if (asked.do === 'read') return { reply: null, out: await serveBackup(parts, backup) };
    await removeBackupFile(parts, backup);
    return { reply: null };
  }

  #watch(): Promise<PresenceWatch> {
    return (this.#presence ??= import('./presence-watch.ts').then(
      (loaded) => new loaded.PresenceWatch(this.#parts),
    ));
  }

  #schedule(id: string): Promise<BackupSchedule> {
    return arrived(this.#parts, () => this.#parts.localPeer.view().backups.schedules.get(id));
  }
}
