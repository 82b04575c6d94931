import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { PlatformError } from '../../../src/errors.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { BackupId, BlobId, PeerId, VolumeId } from '../../../src/ids.ts';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import type { Blobs, Pacing } from '../../../src/interfaces/blobs.ts';
import type { VolumeBackup, VolumeRef, VolumeStatus, FillFolder } from '../../../src/interfaces/volumes.ts';
import { storeTar, unpackVolume, volumeTar } from './volume-archive.ts';
import type { VolumeFolders } from './volume-folders.ts';
import { VolumeRestoring } from './volume-restoring.ts';
import type { VolumeWorkParts, VolumeWork } from './volume-work.ts';
import type { Replicas } from '../../../src/interfaces/replicas.ts';
import { moveVolume } from './move-volume.ts';
import { movedTogether } from '../../../src/data/volumes/move-rules.ts';
import { choiceRecord } from '../../../src/data/volumes/plan-returns.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';
import type { StillTrees } from '../../../src/interfaces/still-trees.ts';

/** Generous because the duration of a copy is unpredictable. */
export const COPY_MS = 6 * 3_600_000;
const SEND_ATTEMPTS = 3;
const SEND_AGAIN_MS = 2_000;

/** Asks another peer to fetch an archive from this peer, and to store it or unpack it as `copy`. */
export type Delivery = VolumeRef & { readonly archive: BlobId } & Purpose;
type Purpose = { readonly do: 'keep' } | { readonly do: 'receive'; readonly copy: string };

export type VolumeCopyingParts = VolumeWorkParts & {
  readonly folders: VolumeFolders;
  readonly blobs: Blobs;
  /** A consistent tar archive that needs no hold. Null if the volume's dynos cannot make one. */
  readonly onlineBackup: (ref: VolumeRef, signal: AbortSignal) => Promise<AsyncIterable<Uint8Array> | null>;
  readonly readStill: StillTrees['read'];
  readonly replicas: Pick<Replicas, 'switchTo'>;
  readonly send: (to: PeerId, request: Delivery) => Promise<unknown>;
};

/**
 * Moves, backs up and restores this peer's volumes. A hold in the ledger stops their dynos; if the agent crashes, it
 * releases the hold after restarting. Only the `volume.move` op changes which copy is current, and it is written after
 * the new copy is durable.
 */
export class VolumeCopying {
  readonly restores: VolumeRestoring;
  readonly #parts: VolumeCopyingParts;
  readonly #work: VolumeWork;
  readonly #backups = new Map<VolumeId, AbortController>();
  readonly #receiving = new Map<string, Promise<string>>();

  constructor(parts: VolumeCopyingParts, work: VolumeWork) {
    this.#parts = parts;
    this.#work = work;
    this.restores = new VolumeRestoring(parts, work);
  }

  move(ref: VolumeRef, to: PeerId, mustBeDue?: () => Promise<void>): Promise<void> {
    return moveVolume(this.#parts, this.#work, ref, to, () => this.#movePacked(ref, to), mustBeDue);
  }

  /** Also makes `to` the home of the volumes that got there, even if it confirms them too late. */
  async moveForUser(ref: VolumeRef, to: PeerId): Promise<void> {
    const { localPeer } = this.#parts;
    try {
      await this.move(ref, to);
    } finally {
      for (const owned of movedTogether(localPeer.view(), this.#work.must(ref))) {
        const record = writerOf(owned.volume) === to ? choiceRecord(owned, to) : null;
        if (record !== null) await localPeer.command(record, BY_KITH);
      }
    }
  }

  async #movePacked(ref: VolumeRef, to: PeerId): Promise<void> {
    const { localPeer } = this.#parts;
    const copy = newCopy();
    await this.#work.held(ref, 'move', async (volume, hold) => {
      const { archive } = await this.#pack(volume);
      await this.#send(to, { do: 'receive', ...ref, copy, archive });
      const place = { peer: to, copy };
      await localPeer.command({ type: 'volume.move', ...ref, by: localPeer.self, hold, to: place }, BY_KITH);
    });
  }

  backup(ref: VolumeRef): Promise<VolumeBackup> {
    return this.#work.alone(ref, 'backup', () => {
      this.#backups.set(ref.volume, new AbortController());
      return this.#backUp(ref).finally(() => this.#backups.delete(ref.volume));
    });
  }

  /** Packs one instant, while the volume's dynos go on. */
  backupInUse(ref: VolumeRef): Promise<VolumeBackup> {
    return this.#work.alone(ref, 'backup in use', async () => {
      const { stillTar } = await import('./still-tar.ts');
      const attempts: BlobId[] = [];
      let kept: BlobId | undefined;
      try {
        const { result } = await this.#parts.readStill(ref, {
          signal: AbortSignal.any([this.#parts.closing, AbortSignal.timeout(COPY_MS)]),
          since: () => null,
          work: async (tree) => {
            for (const spoiled of attempts.splice(0)) await this.drop(spoiled);
            const stored = await this.#storeTar(ref.volume, stillTar(tree), 'disk');
            attempts.push(stored.archive);
            return stored;
          },
        });
        kept = result.archive;
        return result;
      } finally {
        for (const archive of attempts) if (archive !== kept) await this.drop(archive);
      }
    });
  }

  cancelBackup(volume: VolumeId): void {
    this.#backups.get(volume)?.abort(new PlatformError('conflict', 'The backup was cancelled'));
  }

  /** Creates a backup and stores it on the peer `to`. The hold on the dynos is released before the transfer. */
  store(ref: VolumeRef, to: PeerId, isForPoint: boolean = false): Promise<BackupId> {
    return this.#work.alone(ref, `store ${to} ${isForPoint}`, async () => {
      const { localPeer } = this.#parts;
      await this.#work.reached(to, `Cannot back up volume "${this.#work.must(ref).volume.name}"`);
      const { archive, bytes } = await this.#backUp(ref);
      if (to !== localPeer.self) await this.#send(to, { do: 'keep', ...ref, archive });
      const backup = randomBytes(4).toString('hex') as BackupId;
      const kept = { peer: to, archive, bytes, ...(isForPoint && { isForPoint }) };
      await localPeer.command({ type: 'volume.backup', ...ref, backup, kept }, BY_KITH);
      return backup;
    });
  }

  /** Fetches a backup's archive, which is kept while the ledger refers to it. */
  async keep(archive: BlobId, from: PeerId): Promise<void> {
    const { blobs, closing } = this.#parts;
    await blobs.fetch(archive, [from], AbortSignal.any([closing, AbortSignal.timeout(COPY_MS)]), 'all');
  }

  /** @param from the peers that have the archive */
  restore(ref: VolumeRef, archive: BlobId, from: readonly PeerId[]): Promise<void> {
    return this.restores.replaceAll(ref, archive, this.#filesIn(archive, from));
  }

  /** Fetches and unpacks a copy in preparation for a move. Duplicate requests share one transfer. */
  async receive(volume: VolumeId, copy: string, archive: BlobId, from: PeerId): Promise<void> {
    const done =
      this.#receiving.get(copy) ??
      this.restores
        .stage(volume, this.#filesIn(archive, [from]), { copy })
        .finally(() => this.#receiving.delete(copy));
    this.#receiving.set(copy, done);
    await done;
  }

  #filesIn(archive: BlobId, from: readonly PeerId[]): FillFolder {
    const { blobs, closing } = this.#parts;
    return async (dir, onBytes) => {
      const isPassing = !blobs.has(archive);
      if (isPassing && from.length === 0) {
        throw new PlatformError('unavailable', 'Cannot restore that backup: no reachable host has it', {
          hint: 'See `kith backups` and `kith peers`',
        });
      }
      if (isPassing)
        await blobs.fetch(archive, from, AbortSignal.any([closing, AbortSignal.timeout(COPY_MS)]));
      try {
        await unpackVolume(blobs.path(archive), dir, onBytes);
      } finally {
        if (isPassing) await blobs.remove(archive);
      }
    };
  }

  async status(ref: VolumeRef): Promise<VolumeStatus> {
    const { volume } = this.#work.must(ref);
    const { folders, closing } = this.#parts;
    const doing = this.#work.doing(volume.id);
    // Measuring would only slow the copying down.
    if (doing !== null) return { bytes: await folders.sizes.last(volume.id), doing };
    return { ...(await folders.sizes.soon(volume.id, volume.place.copy, closing)), doing };
  }

  hasFiles(ref: VolumeRef): boolean {
    const { id, place } = this.#work.must(ref).volume;
    return this.#parts.folders.held().some(({ volume, copy }) => volume === id && copy === place.copy);
  }

  /** Removes a temporary archive, unless a release or backup needs a blob with the same hash. */
  async drop(archive: BlobId): Promise<void> {
    const { localPeer, blobs } = this.#parts;
    if (!blobsInReach(localPeer.view()).has(archive)) await blobs.remove(archive);
  }

  async #backUp(ref: VolumeRef): Promise<VolumeBackup> {
    const { onlineBackup, closing } = this.#parts;
    const startedAt = performance.now();
    const tar = await onlineBackup(ref, AbortSignal.any([closing, AbortSignal.timeout(COPY_MS)]));
    if (tar === null) return this.#work.held(ref, 'backup', (volume) => this.#pack(volume));
    const stored = await this.#storeTar(ref.volume, tar, 'disk');
    return { ...stored, onlineMs: performance.now() - startedAt };
  }

  #pack({ id, place }: Volume): Promise<VolumeBackup> {
    return this.#storeTar(id, volumeTar(this.#parts.folders.path(id, place.copy)));
  }

  async #storeTar(volume: VolumeId, tar: AsyncIterable<Uint8Array>, pacing?: Pacing): Promise<VolumeBackup> {
    const { id: archive, bytes } = await storeTar(
      tar,
      this.#parts.blobs,
      (readBytes) => {
        // Throws to end a cancelled backup.
        this.#backups.get(volume)?.signal.throwIfAborted();
        this.#work.say(volume, `packing, ${formatSize(readBytes)}`);
      },
      pacing,
    );
    return { archive, bytes };
  }

  /**
   * Retries the request after a broken connection, so that the volume need not be packed again. The receiver keeps a
   * copy that has already arrived. Drops our own archive in the end.
   */
  async #send(to: PeerId, request: Delivery): Promise<void> {
    await using _ = { [Symbol.asyncDispose]: () => this.drop(request.archive) };
    this.#work.say(request.volume, 'sending');
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.#parts.send(to, request);
        return;
      } catch (error) {
        const isBroken = error instanceof PlatformError && error.code === 'unavailable';
        if (!isBroken || attempt === SEND_ATTEMPTS) throw error;
      }
      await sleep(SEND_AGAIN_MS, undefined, { signal: this.#parts.closing });
    }
  }
}

function newCopy(): string {
  return randomBytes(8).toString('hex');
}
