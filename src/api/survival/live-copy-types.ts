import type { MirrorWish } from '../../ledger/volumes/mirror-types.ts';
import type { DamagedFile } from '../../lib/reports/mirror.ts';

export type LiveCopyResource = {
  /** Only a `current` or `stale` copy is complete. A `waiting` one has no host yet. */
  readonly state: 'waiting' | 'copying' | 'current' | 'stale' | 'unreachable';
  readonly peer: { readonly id: string; readonly name: string } | null;
  readonly failover: MirrorWish['failover'];
  /** How long the copy waits for a silent host. Absent with manual failover. */
  readonly failover_wait_seconds?: number;
  /** Present if the cluster's policy made the copy, and no user has changed it. */
  readonly inherited?: true;
  /** An upper bound. Null unless the copy is complete and its host is reachable. */
  readonly age_seconds: number | null;
  /** The progress of a long round. */
  readonly sent_bytes: number | null;
  /** The size of the files, during a large first copy. A copy that resumes sends less. */
  readonly total_bytes?: number;
  /** With `total_bytes`: how much of that has arrived, also in earlier attempts. */
  readonly copied_bytes?: number;
  /** With `copied_bytes`. Null until the pace is known. */
  readonly seconds_left?: number | null;
  /** Why no host takes the copy, or why the last round failed. */
  readonly problem: string | null;
  /** Whether the copy would take over by itself if the volume's host died now. */
  readonly fails_over: boolean;
  /** Why it would not, although `failover` is `auto`. */
  readonly why_no_failover: string | null;
  /** Present while only the other hosts' confirmation of the failover or of a new wait is missing, which normally takes seconds. */
  readonly prepares_failover?: true;
  /** Absent until the copying has begun. */
  readonly verification?: VerificationResource;
};

export type VerificationResource = {
  /** When the last complete comparison of the volume and its copy began. */
  readonly verified_at: string | null;
  readonly is_running: boolean;
  /** Present once a comparison has run for some seconds. `seconds_left` is null until its pace is known. */
  readonly progress?: {
    readonly done_bytes: number;
    readonly total_bytes: number;
    readonly seconds_left: number | null;
  };
  /** The latest few files, newest first. */
  readonly mended: readonly (DamagedFile & { readonly mended_at: string })[];
  /** The first few files that Kith could not mend. */
  readonly damaged: readonly DamagedFile[];
  /** Why the comparison was interrupted. */
  readonly problem: string | null;
};
