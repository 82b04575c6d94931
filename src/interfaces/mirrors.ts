import type { OpId, PeerId, VolumeId } from '../ids.ts';
import type { VolumeRef } from './volumes.ts';
import type { HandoverCheck } from '../data/live-copies/plan-verification.ts';
import type { JobProgress, VerificationFact } from '../lib/reports/mirror.ts';
import type { CommandOf } from '../ledger/command.ts';

/** `source` names the writer's copy, and `copy` the mirror. */
export type MirrorPart = { readonly volume: VolumeId; readonly source: string; readonly copy: string };

export type RoundResult = {
  readonly sentBytes: number;
  /** The longest freeze. 0 if nothing had changed. */
  readonly pauseMs: number;
  /** How long to wait before the next round. It grows with the round's cost. */
  readonly restMs: number;
};

/** Sends some volumes of this peer to their mirrors on one other peer. */
export interface MirrorFeed extends AsyncDisposable {
  /**
   * Resolves once the holder has durably stored one instant of all the volumes, taken after this call. A call after a
   * failure connects again, and keeps what has arrived. Never called concurrently.
   * @throws an error whose message suits users. A silent holder is noticed within 15 s
   */
  round(options: {
    /** No dyno runs, so the round needs no freeze and must hurry. */
    readonly isStopped?: boolean;
    /** See `mayCopyUseReserve`. Any move may too, because Kith checks the room before its own. */
    readonly mayUseReserve?: boolean;
    readonly signal: AbortSignal;
    /** `heldBytes` is what the holder had before this round. It is known only until a round has succeeded. */
    readonly onProgress?: (sentBytes: number, heldBytes?: number) => void;
    /**
     * Lets a round without changes share a heartbeat with others that begin now. Any other round calls this before it
     * connects or sends files, and fails with it.
     */
    readonly unlessIdle?: () => Promise<void>;
  }): Promise<RoundResult>;
}

/** Compares a volume and its mirror with their recorded sums, and mends each from the other. Its feed must keep sending rounds. */
export interface MirrorVerifier {
  readonly fact: VerificationFact;
  readonly hasWork: boolean;
  /** Does one second's share of the background work, or all of an urgent walk. Never rejects. */
  step(): Promise<void>;
  /** Begins the next walk now if it is nearly due, because the disks are awake anyway. */
  joinIn(): void;
  /** Begins an urgent walk over both sides. Returns the `verifiedAt` with which it will end. */
  start(): Promise<number>;
  /** Mends the damage that the holder has found so far. */
  mendCopy(): Promise<void>;
  /** Walks over the mirror at full speed, and mends it. Rejects if it remains worse than the volume. */
  verifyCopy(check: HandoverCheck, onProgress?: (progress: JobProgress) => void): Promise<void>;
}

/** The times of a backup and of its parent, whose unchanged files it does not read. */
export type BackupScope = { readonly since: number | null; readonly at: number };

/** A peer holds at most one mirror per volume. A feed under another name continues from its files. */
export type HeldMirror = {
  readonly volume: VolumeId;
  readonly copy: string;
  /** Whether a feed is connected. */
  readonly isFed: boolean;
  /** Some files are known to be damaged. */
  readonly isDamaged?: boolean;
  /** The last round did not fit. */
  readonly lacksRoom?: boolean;
  /** Null until the mirror has a complete instant. */
  readonly instant: null | {
    /** The writer's copy from which it was taken. */
    readonly source: string;
    /** At most this long ago, the writer had the same files. */
    readonly ageMs: number;
    /** False until a round has arrived since this agent started. The age then rests on the wall clock. */
    readonly isMeasured: boolean;
  };
};

/** Copies files between a volume and its mirror. It decides nothing about hosts or writers. */
export interface MirrorEngine extends AsyncDisposable {
  /** A volume can have feeds to two peers at once, as during a move to a third host. */
  feed(to: PeerId, parts: readonly (MirrorPart & { readonly folder: string })[]): MirrorFeed;
  /** By the mirror's name. Undefined until its feed has connected. */
  verifierOf(copy: string): MirrorVerifier | undefined;
  held(): readonly HeldMirror[];
  /** Ends any feed, finishes applying the last complete round, and durably renames the files to `folder`. */
  take(volume: VolumeId, folder: string): Promise<void>;
  /** Like `take`, for files that no dyno will use. They may be incomplete. */
  setAside(volume: VolumeId, folder: string): Promise<void>;
  /** Makes a former writer's folder this peer's mirror, so that the first round sends little. It has the instant of `source`, at `writtenAt` (wall ms) or now. */
  adopt(part: MirrorPart, folder: string, writtenAt?: number): Promise<void>;
  drop(volume: VolumeId): Promise<void>;
  /** Deletes what the engine stored about all sources except these copies. A volume's id keeps the index of its taken mirror. */
  collect(sources: ReadonlySet<string>): Promise<void>;
  /**
   * Keeps the mirror's folder at one instant while `work` reads it. Later rounds are stored, and applied afterwards.
   * `take` and `drop` abort the signal, and the call then rejects.
   * @param backup first verifies what this backup will read, and rejects if the mirror is damaged
   */
  holdStill<T>(
    volume: VolumeId,
    work: (folder: string, signal: AbortSignal) => Promise<T>,
    backup?: BackupScope & { readonly signal: AbortSignal },
  ): Promise<T>;
}

/** Works on any peer. */
export interface Mirrors {
  /** Resolves once the mirror has an instant from after this call. */
  refresh(ref: VolumeRef, signal: AbortSignal): Promise<void>;
  /** Lets the writer mend the damage that the holder has found. */
  mend(ref: VolumeRef, signal: AbortSignal): Promise<void>;
  /** Lets that peer write a wish of the cluster's policy. See `authorOf` in `src/data/protection/failover-rules.ts`. */
  wishAt(peer: PeerId, command: CommandOf<'volume.mirror'>): Promise<void>;
  /** See `MirrorVerifier.start`. */
  verify(ref: VolumeRef): Promise<number>;
  /**
   * Moves the volume to its mirror without the writer, which loses later writes. Tied volumes with a mirror on the same
   * host go with it. Resolves once they are ready.
   */
  promote(ref: VolumeRef): Promise<void>;
  /**
   * Stops the old host's dynos, before every recovery by command. Rejects if that host is on, and may go on writing.
   * Dispose the result once the ledger has the recovery.
   */
  untilWriterStopped(ref: VolumeRef): Promise<Disposable>;
}

/** Keeps sending rounds until it is disposed of. */
export interface MoveFeed extends AsyncDisposable {
  /** Settles with a round that begins after this call. */
  round(isStopped: boolean): Promise<void>;
  /** In the current or last round. */
  sentBytes(): number;
  /** Of a large first round. */
  progress(): JobProgress | null;
}

/** What a volume's writer needs for a move. */
export interface MirrorMoves {
  /** @param parts sorted by volume */
  feed(to: PeerId, parts: readonly MirrorPart[]): MoveFeed;
  /** Waits until `to` has the slugs of the volume's dynos and can get a lease. Rejects if the move must not stop them. */
  prepare(ref: VolumeRef, to: PeerId): Promise<void>;
  verifierOf(copy: string): MirrorVerifier | undefined;
  /** Waits until no mirror can take over while this hold lasts. False if too few voters answer. */
  barFailover(volume: VolumeId, hold: OpId): Promise<boolean>;
}
