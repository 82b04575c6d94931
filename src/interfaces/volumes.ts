import type { AppId, BackupId, BlobId, PeerId, VolumeId } from '../ids.ts';

export type VolumeRef = { readonly app: AppId; readonly volume: VolumeId };

export type VolumeSize = {
  /** The last known disk usage, or null if there is none. */
  readonly bytes: number | null;
  /** Its host is measuring it, so `bytes` may be far off. */
  readonly isMeasuring?: boolean | undefined;
};

/** A volume's status as reported by its peer. */
export type VolumeStatus = VolumeSize & {
  /** The operation in progress, such as `copying, 12 MB`, or null if there is none. */
  readonly doing: string | null;
};

/** Moves, backs up and restores volumes on any peer. A volume's dynos are stopped only as long as necessary. */
export interface Volumes {
  /** Resolves once `to` has the volume and has confirmed that in the ledger. `to` becomes its home. */
  move(ref: VolumeRef, to: PeerId): Promise<void>;
  /** Creates a `.tar.zst` of the volume, which this peer keeps until `drop` is called. */
  backup(ref: VolumeRef, signal?: AbortSignal): Promise<VolumeBackup>;
  /** A consistent tar of a database server's volume. Null unless the server can write one while it runs. */
  onlineTar(ref: VolumeRef, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | null>;
  /** Stores a backup on `to`. Resolves once it is durable there and recorded in the ledger. */
  store(ref: VolumeRef, to: PeerId): Promise<BackupId>;
  /** Replaces the volume's files with an archive from this peer's blob store. */
  restore(ref: VolumeRef, archive: BlobId): Promise<void>;
  /**
   * Like `restore`, but the volume's peer fetches a stored backup. Rejects with `unavailable` if no live peer has it.
   */
  restoreBackup(ref: VolumeRef, archive: BlobId): Promise<void>;
  /** Rejects with `unavailable` if the volume's peer does not respond. */
  status(ref: VolumeRef): Promise<VolumeStatus>;
  /** Whether the volume's folder is on its peer. Rejects if that peer is silent or older than format 20. */
  hasFiles(ref: VolumeRef): Promise<boolean>;
  /** Removes an archive of a volume from this peer's blobs, unless something else needs it. */
  drop(archive: BlobId): Promise<void>;
  /** The same on all live peers, after a deletion. Garbage collection serves those that do not answer. */
  dropEverywhere(archive: BlobId): Promise<void>;
}

export type VolumeBackup = {
  readonly archive: BlobId;
  readonly bytes: number;
  /** How long a running server took. Its archive has the state at the end of that time. */
  readonly onlineMs?: number | undefined;
};

/** Writes files into an empty folder and syncs them to disk. `onBytes` receives the total so far. */
export type FillFolder<Result = void> = (dir: string, onBytes: (bytes: number) => void) => Promise<Result>;

/** Moves staged paths into a volume while its dynos run. False if they must stop for that. */
export type TryLive = (staged: string, paths: readonly string[]) => Promise<boolean>;

/** An empty folder on the disk of the volumes. It is deleted on disposal, or at the agent's next start. */
export type ScratchFolder = AsyncDisposable & { readonly path: string };

/** Restores on this peer. Replaced files go to the trash. Concurrent calls with the same `key` share one result. */
export interface VolumeRestores {
  replaceAll(ref: VolumeRef, key: string, fill: FillFolder): Promise<void>;
  /** Replaces the paths that `fill` returns, and removes those of them that it did not write. */
  replacePaths(
    ref: VolumeRef,
    key: string,
    fill: FillFolder<readonly string[]>,
    tryLive?: TryLive,
  ): Promise<void>;
  /** The returned copy stays unused until the ledger moves the volume to it. A `copy` that exists is kept as it is. */
  stage(volume: VolumeId, fill: FillFolder, copy?: string): Promise<string>;
  unstage(volume: VolumeId, copy: string): Promise<void>;
  scratch(): Promise<ScratchFolder>;
}
