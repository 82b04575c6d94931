import type { ServerFault } from '../../lib/reports/replica.ts';

/** What the server of one copy must do. It starts idle, and keeps obeying its last order while the agent is away. */
export type Order =
  /**
   * Accept no writes. A server that leads closes its clients' connections without acknowledging their waiting writes,
   * and first sends all that it has to a follower that still listens.
   */
  | { readonly tag: 'idle' }
  /** Accept writes. A follower first stops confirming, then applies all that it has received. Never leads without data. */
  | {
      readonly tag: 'lead';
      /** The name under which the follower connects. It is new in each epoch. Null if there is no follower. */
      readonly follower: string | null;
      /** The name of the former follower, which may return and then needs the writes that it has missed. */
      readonly former?: string;
      /** Acknowledge only the writes that this follower has confirmed. */
      readonly waits: boolean;
      /** `idle` comes next, so do its slow part now. */
      readonly flushes: boolean;
      /** The previous primary may still be running. */
      readonly isTakeover: boolean;
    }
  /** Receive the primary's writes. A server that leads first stops, as for `idle`. */
  | {
      readonly tag: 'follow';
      readonly name: string;
      /** Allows rewinding or replacing data that cannot follow. */
      readonly mayRebuild: boolean;
      /** The primary has every write that this copy acknowledged, so a rewind need keep nothing. */
      readonly isLossless?: true;
      /** It may take its disk's reserve, for example because a requested switch waits for it. */
      readonly mayUseReserve?: true;
    };

/** The follower, as its primary sees it. */
export type FollowerLink = {
  readonly lagBytes: number;
  /** What it has received, but must still apply before it can lead. */
  readonly backlogBytes?: number;
  /** How long it has sent no sign of life, or has confirmed nothing while it was behind. Below 1,500 when healthy. */
  readonly silentMs: number;
  /** The server waits for this follower, which has confirmed a position taken after the waiting began. */
  readonly isCaughtUp: boolean;
  /** A position that both copies have on disk. While they are whole, neither reports a lower one, even after a power cut. */
  readonly confirmed?: number;
};

/**
 * What a server does now. `position` grows with the data, and is comparable between a primary and its follower in sync.
 * `problem` is a sentence for users.
 */
export type Observation = { readonly problem?: string; readonly fault?: ServerFault } &
  /** It is starting, stopping, recovering or not answering. */
  (
    | { readonly tag: 'unknown' }
    /** It has no complete data that it can open, or is rewinding or copying. */
    | { readonly tag: 'empty' }
    /** It has complete data and accepts no writes. */
    | { readonly tag: 'idle'; readonly position: number }
    | { readonly tag: 'following'; readonly position: number; readonly isStreaming: boolean }
    /** `link` is null unless the order's follower streams. */
    | {
        readonly tag: 'leading';
        readonly link: FollowerLink | null;
        readonly isFlushed: boolean;
        /** A new client could not write safely, for a reason that lies with this host or copy. A follower should lead instead. */
        readonly cannotWrite?: true;
      }
  );
