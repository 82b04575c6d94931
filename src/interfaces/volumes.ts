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
  /**
   * Creates a `.tar.zst` of the volume, which this peer keeps until `drop` is called.
   * @param isInUse only pauses its dynos for an instant. The files are then as after a crash. Needs format 24
   */
  backup(ref: VolumeRef, signal?: AbortSignal, isInUse?: boolean): Promise<VolumeBackup>;
  /** A consistent tar of a database server's volume. Null unless the server can write one while it runs. */
  onlineTar(ref: VolumeRef, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | null>;
  /** Stores a backup on `to`. Resolves once it is durable there and recorded in the ledger. */
  store(ref: VolumeRef, to: PeerId, isForPoint?: boolean): Promise<BackupId>;
  /** Replaces the volume's files with a stored backup. Rejects with `unavailable` if no live peer has it. */
  restoreBackup(ref: VolumeRef, archive: BlobId): Promise<void>;
  /** Rejects with `unavailable` if the volume's peer does not respond. */
  status(ref: VolumeRef): Promise<VolumeStatus>;
  /** Whether the volume's folder is on its peer. Rejects if that peer is silent. */
  hasFiles(ref: VolumeRef): Promise<boolean>;
  /** The restores on all peers that answer. */
  runningRestores(): Promise<readonly RunningRestore[]>;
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

/** Receives the total so far. `skippedBytes` of it are from an earlier attempt. */
export type OnFilled = (
  bytes: number,
  extent?: { readonly totalBytes: number; readonly skippedBytes: number },
) => void;

/**
 * Writes files into an empty folder and syncs them to disk.
 * @param work a folder for notes on the same disk. If given, both are as the last attempt has left them
 */
export type FillFolder<Result = void> = (dir: string, onBytes: OnFilled, work?: string) => Promise<Result>;

/** What a restore reads: a backup's short id, and its restic snapshot. A restore of the same snapshot continues an interrupted one. */
export type Origin = { readonly backup: string | null; readonly snapshot: string | null };

/** The new copy is named `copy`. Otherwise, repeats that read one snapshot and replace the same copy share a name. */
export type Staging = Partial<Origin> & { readonly copy?: string; readonly replaces?: string };

export type RunningRestore = {
  readonly volume: VolumeId;
  readonly backup: string | null;
  readonly doneBytes: number;
  readonly totalBytes: number | null;
  readonly secondsLeft: number | null;
};

/** Moves staged paths into a volume while its dynos run. False if they must stop for that. */
export type TryLive = (staged: string, paths: readonly string[]) => Promise<boolean>;

/** An empty folder on the disk of the volumes. It is deleted on disposal, or at the agent's next start. */
export type ScratchFolder = AsyncDisposable & { readonly path: string };

/** Restores on this peer. Replaced files go to the trash. Concurrent calls with the same `key` share one result. */
export interface VolumeRestores {
  replaceAll(ref: VolumeRef, key: string, fill: FillFolder, origin?: Origin): Promise<void>;
  /** Replaces the paths that `fill` returns, and removes those of them that it did not write. The first is the one asked for. */
  replacePaths(
    ref: VolumeRef,
    key: string,
    fill: FillFolder<readonly string[]>,
    tryLive?: TryLive,
  ): Promise<void>;
  /** The returned copy stays unused until the ledger moves the volume to it. A `copy` that exists is kept as it is. */
  stage(volume: VolumeId, fill: FillFolder, staging?: Staging): Promise<string>;
  /** Stages the copy that an awaited volume names. It goes live once its whole circle has arrived. */
  arrive(ref: VolumeRef, fill: FillFolder, origin: Origin): Promise<void>;
  /** Those on this peer. */
  running(): readonly RunningRestore[];
  unstage(volume: VolumeId, copy: string): Promise<void>;
  scratch(): Promise<ScratchFolder>;
}
