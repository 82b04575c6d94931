/*
 * With restic, a backup of the cluster is a small archive (cluster-archive.ts) that names snapshots in the repository
 * beside it: one of each volume, of the blobs and of the ledger. The archive is written last, so it never names a missing one.
 *
 * Rows may name files, and no instant is common to all hosts. Such files are therefore read both before and after the
 * databases. A restore takes the later files, and adds those that were deleted in between (src/data/backups/plan-restore.ts).
 * A file that comes and goes between the readings is in neither, so its writer keeps it for a third, partial snapshot.
 */
import { randomBytes } from 'node:crypto';
import { copyFile, link } from 'node:fs/promises';
import { join } from 'node:path';
import { filesNamedIn, holdsRows, schedulesToFollow } from '../../../../src/data/backups/named-files.ts';
import { type AppVolume, allVolumes, volumesOfSchedule } from '../../../../src/data/backups/obstacles.ts';
import { packsItself, readsLedgerBack } from '../../../../src/data/backups/restic-rules.ts';
import { explain } from '../../../../src/errors.ts';
import type { BlobId, VolumeId } from '../../../../src/ids.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import { snapshotShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import { backupRunsOf } from '../../../../src/ledger/backups/backup-duties.ts';
import type {
  BackupSchedule,
  LedgerSnapshot,
  Snapshot,
} from '../../../../src/ledger/backups/backup-types.ts';
import { fileOfSnapshot } from '../../../../src/ledger/backups/snapshots.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { unpackArchive } from '../../lib/volume-tar.ts';
import { askBackupPeer } from '../backup-service.ts';
import { type TakenSnapshots, fetchBlob, neededBlobs, refuseLedger } from '../cluster-archive.ts';
import type { ReadFolders } from '../host-folders/folder-backups.ts';
import { type BackupParts, RESTIC_MS, isPeerAlive, serversIn } from '../parts.ts';
import { makeSnapshot, type SnapshotSource } from '../restic/make-snapshot.ts';
import type { Repository } from '../restic/repository-files.ts';
import { resticReader } from '../restic/restic-hosts.ts';
import { pendingNotes } from '../restic/upkeep.ts';
import { type BackupJob, jobOfPart } from '../running-backups.ts';
import { type TemporaryBlob, packedVolume } from '../temporary-blob.ts';
import { fetchPieces, writePieces } from './ledger-pieces.ts';
import { snapshotServer } from './snapshot-server.ts';
import { type WatchHere, WatchingHosts } from './watching-hosts.ts';
import { untilProbed } from '../../../lib/waiting/until-probed.ts';

/** A first pass that took longer and sent more is repeated, to bring it close to the databases. Names alone take as long again. */
const QUICK_PASS = { ms: 60_000, bytes: 16 * 1024 ** 2 } as const;
/** A smaller ledger costs less in the archive than another run of restic would. */
const LEDGER_BYTES_MIN = 16 * 1024;

export type RunSchedule = (schedule: BackupSchedule) => Promise<unknown>;

/** Makes the snapshots of one backup. A volume that gets none goes into the archive. */
export class ClusterSnapshots implements AsyncDisposable {
  /** Archives of database servers that did not reach the repository. */
  readonly packed = new Map<VolumeId, TemporaryBlob>();
  /** Why each of these volumes is left out. */
  readonly failed = new Map<VolumeId, string>();
  readonly #parts: BackupParts;
  readonly #schedule: BackupSchedule;
  readonly #repository: Repository;
  readonly #job: BackupJob;
  #made: readonly Snapshot[] = [];

  constructor(parts: BackupParts, schedule: BackupSchedule, repository: Repository, job: BackupJob) {
    this.#parts = parts;
    this.#schedule = schedule;
    this.#repository = repository;
    this.#job = job;
  }

  /** @param runOther runs the schedule of a volume that this one leaves out */
  async take(
    runOther: RunSchedule,
    watchHere: WatchHere,
    readFolders: () => Promise<ReadFolders>,
  ): Promise<TakenSnapshots> {
    const parts = this.#parts;
    await untilProbed(parts);
    const view = parts.localPeer.view();
    const named = allVolumes(view).flatMap((rows) => filesNamedIn(view, serversIn(parts, view), rows));
    const isNamed = ({ volume }: AppVolume): boolean => named.some((each) => each.volume === volume);
    const all = volumesOfSchedule(view, this.#schedule).filter(({ volume }) =>
      isPeerAlive(parts, writerOf(volume)),
    );
    // This also creates the repository, so a bad target fails before any volume is read.
    const blobs = await parts.resticWorkspace.use(this.#job.signal, () => this.#storeBlobs(view));
    await this.#readAll(all.filter((each) => !holdsRows(each) && !isNamed(each)));
    const backup = { schedule: this.#schedule.id, repository: this.#repository.name };
    await using watching = new WatchingHosts(parts, backup, watchHere);
    await watching.start(all.filter(isNamed));
    const began = performance.now();
    await this.#readAll(all.filter(isNamed));
    const sent = this.#made.filter(({ volume }) => named.some((each) => each.volume.id === volume));
    const sentBytes = sent.reduce((sum, { restic }) => sum + restic.sentBytes, 0);
    if (performance.now() - began > QUICK_PASS.ms && sentBytes > QUICK_PASS.bytes) {
      await watching.start(all.filter(isNamed));
      await this.#readAll(all.filter(isNamed));
    }
    await watching.step('during');
    const packedAt = new Map<VolumeId, number>();
    for (const owned of all.filter(packsItself))
      await this.#orLeftOut(owned, async (ref) => {
        const streamed = await snapshotServer(parts, this.#schedule, this.#repository, owned, this.#job);
        if (streamed !== null) return this.#keep(streamed);
        this.packed.set(ref.volume, await packedVolume(parts, ref, undefined, this.#job.signal));
        packedAt.set(ref.volume, Date.now());
      });
    await this.#readAll(all.filter((each) => holdsRows(each) && !packsItself(each)));
    const at = Date.now();
    await watching.step('after');
    await this.#readAll(all.filter(isNamed));
    const between = (await watching.step('save')).map((each) => ({ ...each, at }));
    for (const each of between) await this.#notePending(each);
    await watching[Symbol.asyncDispose]();
    for (const other of schedulesToFollow(view, this.#schedule, named)) await runOther(other);
    for (const [volume, packed] of this.packed)
      await this.#storeServer(volume, packed, packedAt.get(volume) ?? at);
    const { folders, faults } = await readFolders();
    const ledger = await this.#storeLedger().catch((err: unknown) => {
      this.#job.signal.throwIfAborted();
      parts.log.warn({ err }, 'the ledger in the repository is unusable, so this backup sends all of it');
      return null;
    });
    const snapshots = {
      repository: this.#repository.name,
      list: this.#made,
      ...(between.length > 0 && { between }),
      ...(ledger && { ledger }),
      ...(folders.length > 0 && { folders }),
    };
    return {
      at,
      snapshots,
      target: this.#schedule.target,
      blobs,
      packed: this.packed,
      failed: this.failed,
      faults,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const packed of this.packed.values()) await packed[Symbol.asyncDispose]();
  }

  async #readAll(volumes: readonly AppVolume[]): Promise<void> {
    const parts = this.#parts;
    for (const owned of volumes)
      await this.#orLeftOut(owned, async (ref) => {
        const peer = await resticReader(parts, owned, this.#schedule);
        if (peer === null) return;
        const parent = this.#lastOf(ref.volume);
        const source = { ...ref, isRepeat: parent !== null && this.#made.includes(parent) };
        const asked = {
          do: 'snapshot',
          schedule: this.#schedule.id,
          repository: this.#repository.name,
          ...source,
          parent,
        } as const;
        const at = Date.now();
        const made = await (peer === parts.localPeer.self
          ? snapshotHere(parts, this.#repository, source, parent, this.#job)
          : askBackupPeer(parts, peer, asked, snapshotShape, RESTIC_MS));
        await this.#keep({ ...made, at });
      });
  }

  /** @param volume null for the blobs */
  #lastOf(volume: VolumeId | null): Snapshot | null {
    const earlier = backupRunsOf(this.#parts.localPeer.view(), this.#schedule.id).flatMap(
      ({ file }) => file?.snapshots?.list ?? [],
    );
    return [...this.#made, ...earlier].find((each) => each.volume === volume) ?? null;
  }

  async #storeBlobs(view: View): Promise<ReadonlySet<BlobId>> {
    const parts = this.#parts;
    const stored = new Set<BlobId>();
    // Links need the blobs' disk, and the volumes may have another.
    await using folder = await parts.resticWorkspace.scratch();
    for (const id of neededBlobs(view)) {
      this.#job.signal.throwIfAborted();
      // The archive tries again, and reports what it lacks.
      if (!(await fetchBlob(parts, id).catch(() => false))) continue;
      const [from, to] = [parts.blobs.path(id), join(folder.path, id)];
      await link(from, to).catch(() => copyFile(from, to));
      stored.add(id);
    }
    // A damaged parent would fail every backup from now on.
    const isSound = backupRunsOf(view, this.#schedule.id)[0]?.error === null;
    const parent = isSound ? this.#lastOf(null) : null;
    await this.#keep(await snapshotHere(parts, this.#repository, folder.path, parent, this.#job));
    return stored;
  }

  /** Null leaves the ledger to the archive. The backup after such an archive takes a new salt. */
  async #storeLedger(): Promise<LedgerSnapshot | null> {
    const [parts, repository] = [this.#parts, this.#repository];
    const { localPeer, store } = parts;
    const last = backupRunsOf(localPeer.view(), this.#schedule.id).find(({ file }) => file !== null)?.file;
    const { salt = randomBytes(4).toString('hex'), intactAt = Date.now() } = last?.snapshots?.ledger ?? {};
    await using folder = await parts.volumes.restores.scratch();
    const { sha256, bytes } = await writePieces(
      store.all(() => refuseLedger(parts)),
      folder.path,
      salt,
    );
    if (bytes < LEDGER_BYTES_MIN) return null;
    const snapshot = await snapshotHere(parts, repository, folder.path, null, this.#job);
    await this.#notePending(snapshot);
    const ledger = { ...snapshot, salt, sha256, intactAt };
    if (!readsLedgerBack(localPeer.view(), this.#schedule, intactAt, Date.now())) return ledger;
    const { signal } = this.#job;
    for await (const _ of fetchPieces({ ...parts, closing: signal }, repository, ledger))
      signal.throwIfAborted();
    return { ...ledger, intactAt: Date.now() };
  }

  /** Unpacks the archive, because a compressed one differs throughout from the previous one. */
  async #storeServer(volume: VolumeId, packed: TemporaryBlob, at: number): Promise<void> {
    const parts = this.#parts;
    try {
      await using folder = await parts.volumes.restores.scratch();
      await unpackArchive(packed.read(), folder.path, () => this.#job.signal.throwIfAborted());
      await this.#keep({
        ...(await snapshotHere(parts, this.#repository, folder.path, null, this.#job)),
        volume,
        at,
      });
      this.packed.delete(volume);
      await packed[Symbol.asyncDispose]();
    } catch (err) {
      this.#job.signal.throwIfAborted();
      parts.log.warn({ volume, err }, 'failed to store only the changes of a database server');
    }
  }

  async #notePending(snapshot: Snapshot): Promise<void> {
    await this.#parts.resticWorkspace.note(pendingNotes(this.#repository.name), `snapshots/${snapshot.id}`);
  }

  async #keep(snapshot: Snapshot): Promise<void> {
    await this.#notePending(snapshot);
    const surplus = this.#made.filter(({ volume }) => volume === snapshot.volume).slice(1);
    this.#made = [
      snapshot,
      ...this.#made.filter((each) => !surplus.includes(each) && each.id !== snapshot.id),
    ];
  }

  async #orLeftOut({ app, volume }: AppVolume, work: (ref: VolumeRef) => Promise<void>): Promise<void> {
    try {
      await work({ app: app.id, volume: volume.id });
    } catch (error) {
      this.#job.signal.throwIfAborted();
      this.failed.set(volume.id, explain(error));
    }
  }
}

/** Backs up a volume or folder on this host. The caller must remove the snapshot unless a backup comes to name it. */
export async function snapshotHere(
  parts: BackupParts,
  repository: Repository,
  source: SnapshotSource,
  parent: Snapshot | null,
  job: BackupJob,
): Promise<Snapshot> {
  const at = Date.now();
  const last = parent && { peer: parent.peer, file: fileOfSnapshot(repository, parent) };
  const {
    sha256: id,
    bytes,
    restic,
  } = await makeSnapshot(
    parts,
    repository,
    source,
    jobOfPart(job, partOf(parts.localPeer.view(), source)),
    last,
  );
  if (restic === undefined) throw new Error('The backup is not a restic snapshot');
  await parts.resticWorkspace.dropNote(repository.name, `snapshots/${id}`);
  return {
    id,
    volume: typeof source === 'string' || 'live' in source ? null : source.volume,
    peer: parts.localPeer.self,
    at,
    bytes,
    restic,
  };
}

function partOf(view: View, source: SnapshotSource): string {
  if (typeof source === 'string' || 'live' in source) return "the cluster's own files";
  const app = view.apps.get(source.app);
  const volume = app?.volumes.get(source.volume);
  return app === undefined || volume === undefined ? 'a volume' : `volume ${volume.name} of ${app.name}`;
}
