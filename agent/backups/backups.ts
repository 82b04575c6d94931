/*
 * Each schedule is a duty. Its peer watches the time, and hands a backup that is due to the target's host, which streams
 * it into place (backup-runner.ts). If that host is off, the duty's peer keeps the backup itself and makes another when
 * the host is back. No majority is needed: at worst, both sides of a split make a backup.
 *
 * A restic backup goes to the host with the volume's files instead (restic/restic.ts).
 */
import { Readable } from 'node:stream';
import { z } from 'zod';
import { isRepositoryInUse } from '../../src/backups/restic-rules.ts';
import { unreachableData } from '../../src/backups/obstacles.ts';
import { recoveringPeer } from '../../src/backups/recovering-peer.ts';
import { type StoredBackup, storedBackups } from '../../src/backups/recovery-sources.ts';
import { PlatformError } from '../../src/errors.ts';
import type { OpId, VolumeId } from '../../src/ids.ts';
import type { Backups, RunningBackup, VolumeRecovery } from '../../src/interfaces/backups.ts';
import type { VolumeRef } from '../../src/interfaces/volumes.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import type { BackupSchedule, BackupTarget } from '../../src/ledger/backups/backup-types.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { shortBackupId } from '../../src/ledger/backups/describe-backup.ts';
import { closedBy } from '../../src/ledger/volumes/recovery.ts';
import { serveStream, type StreamReply } from '../lib/peer-service/serve.ts';
import { anyReply } from '../lib/peer-service/service.ts';
import { sealStream } from './age.ts';
import { storageOf, readBackup, openBackup, destroyBackup, removeBackupFile } from './backup-files.ts';
import { BackupRunner } from './backup-runner.ts';
import { backupService, type BackupRequest, askBackupPeer } from './backup-service.ts';
import { packCluster, blobGaps } from './cluster-archive.ts';
import { DirectoryStorage } from './directory-storage.ts';
import { type BackupParts, type Chunks, isPeerAlive } from './parts.ts';
import { restoreDatabaseBackup } from './recover-databases.ts';
import { recoverFromBackup, volumeArchiveIn } from './recover-volume.ts';
import { restoreCluster } from './restore-cluster.ts';
import { promoteFollower } from './promote-follower.ts';
import { writerOf } from '../../src/ledger/volumes/holders.ts';
import { resticVersion } from '../lib/processes/restic-version.ts';
import { localFiles } from './restic/open-files.ts';
import { servePeerFiles } from './restic/peer-files.ts';
import { repositoryOf, whyNoRestic } from './restic/restic-hosts.ts';
import { freeSpace } from './restic/upkeep.ts';
import { dispatchBackup, watchSchedule } from './dispatch-backup.ts';

/** Time for another peer's op to arrive. */
const ARRIVAL_MS = 10_000;

export class AgentBackups implements Backups {
  readonly #parts: BackupParts;
  readonly #runner: BackupRunner;
  readonly #recoveries = new Map<
    VolumeId,
    { readonly wish: string; readonly notes: Promise<readonly string[]> }
  >();

  constructor(parts: BackupParts) {
    this.#parts = parts;
    this.#runner = new BackupRunner(parts);
  }

  serve(): void {
    serveStream(this.#parts.mesh, backupService, (request) => this.#answer(request));
    servePeerFiles(this.#parts, (place) => localFiles(this.#parts, place));
  }

  work(duty: Duty, signal: AbortSignal): Promise<void> {
    return watchSchedule(this.#parts, this.#runner, duty, signal);
  }

  async prepare(target: BackupTarget): Promise<{ readonly isVersioned: boolean }> {
    const parts = this.#parts;
    const storage = storageOf(parts, target);
    if (target.type === 's3' || target.peer === parts.localPeer.self) await storage?.prepare();
    else
      await askBackupPeer(
        parts,
        target.peer,
        { do: 'prepare', path: target.type === 'peer' ? null : target.path },
        anyReply,
      );
    return { isVersioned: storage?.isVersioned === true };
  }

  whyNoRestic(schedule: BackupSchedule): Promise<string | null> {
    return whyNoRestic(this.#parts, schedule);
  }

  release(schedule: BackupSchedule): void {
    const repository = repositoryOf(schedule);
    if (repository === null || isRepositoryInUse(this.#parts.localPeer.view(), repository.name)) return;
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

  async run(schedule: string): Promise<OpId> {
    const op = await dispatchBackup(this.#parts, this.#runner, await this.#schedule(schedule), true);
    return (await this.#arrived(() => this.#parts.localPeer.view().backups.runs.find(({ id }) => id === op)))
      .id;
  }

  read(backup: StoredBackup): Chunks {
    return readBackup(this.#parts, backup);
  }

  destroy(backup: StoredBackup): Promise<void> {
    return destroyBackup(this.#parts, backup);
  }

  async restoreDatabase(backup: StoredBackup, addon: Addon, resets: boolean): Promise<void> {
    const server = closedBy(this.#parts.localPeer.view(), addon.id);
    if (server === undefined) return restoreDatabaseBackup(this.#parts, backup, addon, resets);
    // The backup replaces the planned one, which a later repeat would otherwise load over it.
    const { app, volume } = server;
    await this.recover({
      app: app.id,
      volume: volume.id,
      peer: writerOf(volume),
      backup: shortBackupId(backup.run),
      into: addon.id,
    });
  }

  async restoreVolume(backup: StoredBackup, ref: VolumeRef): Promise<void> {
    await using archive = await volumeArchiveIn(this.#parts, backup, ref.volume);
    if (archive === null)
      throw new PlatformError('not_found', 'The backup does not contain that volume', {
        hint: 'Choose another from `kith backups`',
      });
    await this.#parts.volumes.restore(ref, archive.id);
  }

  async recover(recovery: VolumeRecovery): Promise<readonly string[]> {
    const promoted = await promoteFollower(this.#parts, recovery);
    const volume = this.#parts.localPeer.view().apps.get(recovery.app)?.volumes.get(recovery.volume);
    if (promoted !== null && volume?.recovery === undefined) return promoted;
    return [...(promoted ?? []), ...(await this.#recoverFromBackup(recovery))];
  }

  async #recoverFromBackup(recovery: VolumeRecovery): Promise<readonly string[]> {
    const peer = recoveringPeer(this.#parts.localPeer.view(), recovery, (id) => isPeerAlive(this.#parts, id));
    const { peer: _chosen, replaces: _replaces, ...asked } = recovery;
    if (peer === this.#parts.localPeer.self) return this.#recoverHere(asked);
    return askBackupPeer(this.#parts, peer, { do: 'recover', ...asked }, z.array(z.string()));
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
    return sealStream(packCluster(parts, onGap), passphrase);
  }

  restoreCluster(file: Chunks, passphrase: string): Promise<readonly string[]> {
    return restoreCluster(this.#parts, file, passphrase);
  }

  /** A recovery outlives its client, so a repeated request waits for the same result. */
  #recoverHere(asked: Omit<VolumeRecovery, 'peer'>): Promise<readonly string[]> {
    const wish = `${asked.backup} ${asked.into}`;
    const running = this.#recoveries.get(asked.volume);
    if (running?.wish === wish) return running.notes;
    if (running !== undefined)
      throw new PlatformError(
        'conflict',
        `"${this.#parts.name}" is still recovering the volume from another backup`,
        {
          hint: 'Try again when that has ended',
        },
      );
    const notes = recoverFromBackup(this.#parts, asked).finally(() => this.#recoveries.delete(asked.volume));
    this.#recoveries.set(asked.volume, { wish, notes });
    return notes;
  }

  async #answer(asked: BackupRequest): Promise<StreamReply<unknown>> {
    const parts = this.#parts;
    if (asked.do === 'run')
      return {
        reply: await this.#runner.run(await this.#schedule(asked.schedule), asked.isManual, asked.usesRestic),
      };
    if (asked.do === 'restic') return { reply: await resticVersion() };
    if (asked.do === 'running') return { reply: this.#runner.running.here() };
    if (asked.do === 'cancel') return { reply: this.#runner.running.cancelHere(asked.schedule) };
    if (asked.do === 'recover') return { reply: await this.#recoverHere(asked) };
    if (asked.do === 'prepare') {
      if (asked.path !== null) await new DirectoryStorage(asked.path).prepare();
      return { reply: null };
    }
    const backup = await this.#arrived(() =>
      storedBackups(parts.localPeer.view()).find(({ run }) => run.id === asked.run),
    );
    if (asked.do === 'read')
      return { reply: null, out: Readable.from(await openBackup(parts, backup), { objectMode: false }) };
    await removeBackupFile(parts, backup);
    return { reply: null };
  }

  #schedule(id: string): Promise<BackupSchedule> {
    return this.#arrived(() => this.#parts.localPeer.view().backups.schedules.get(id));
  }

  async #arrived<T>(find: () => T | undefined): Promise<T> {
    const { localPeer, closing, name } = this.#parts;
    await localPeer.when(() => find() !== undefined, { withinMs: ARRIVAL_MS, signal: closing });
    const found = find();
    if (found !== undefined) return found;
    throw new PlatformError('unavailable', `The record of that backup has not reached "${name}" yet`, {
      hint: 'Check `kith backups` in a moment',
    });
  }
}
