/** What a peer reports about a mirror that it holds or feeds. The holder's report outlives the writer. */
export type MirrorFact = {
  /** The mirror's name in the roles. */
  readonly copy: string;
  /** From the holder, once the mirror is complete. Rounded up, so that a healthy mirror causes little news. */
  readonly ageSeconds?: number;
  /** From the writer, during a long round. */
  readonly sentBytes?: number;
  /** From the writer, during a large first round: the size of the volumes that it covers. */
  readonly totalBytes?: number;
  /** With `totalBytes`. `copiedBytes` includes what earlier attempts have sent. */
  readonly copiedBytes?: number;
  readonly secondsLeft?: number;
  /** From the writer: why the last round failed. */
  readonly problem?: string;
  /** The problem is that the mirror has newer files than the volume. */
  readonly isAhead?: boolean;
  /** From the holder: the last round did not fit. */
  readonly lacksRoom?: boolean;
  /** From the writer, while a host lacks room or the volume is away from home: the size of all volumes in the feed. */
  readonly neededBytes?: number;
  /** From the writer. */
  readonly verification?: VerificationFact;
  /** From the holder: some files are known to be damaged. */
  readonly isDamaged?: boolean;
  /** From the holder: its disk went back below the confirmed position. */
  readonly hasLostRounds?: boolean;
  /** From the holder, while it waits for a silent writer. Rounded up. */
  readonly takesOverInSeconds?: number;
  /** From the holder: the writer's router answers, so the mirror waits for that host's agent without a limit. */
  readonly awaitsAgent?: true;
};

export const FILES_LISTED_MAX = 5;
export const PATH_LENGTH_MAX = 120;

/** `host` names the host whose disk had the damage. */
export type DamagedFile = { readonly host: string; readonly path: string };

export type JobProgress = {
  readonly doneBytes: number;
  readonly totalBytes: number;
  readonly secondsLeft: number | null;
};

/** Times are by the writer's wall clock. */
export type VerificationFact = {
  /** When the last complete walk over both copies began. */
  readonly verifiedAt: number | null;
  readonly isRunning: boolean;
  /** Of a long walk. */
  readonly progress?: JobProgress;
  /** The volume and the mirror have changed places since the last complete walk. */
  readonly hasMoved?: boolean;
  /** The latest few, newest first. */
  readonly mended: readonly (DamagedFile & { readonly at: number })[];
  /** The first few of each side. */
  readonly damaged: readonly DamagedFile[];
  /** Why the last step failed. */
  readonly problem: string | null;
};

export const NOT_VERIFIED: VerificationFact = {
  verifiedAt: null,
  isRunning: false,
  mended: [],
  damaged: [],
  problem: null,
};
