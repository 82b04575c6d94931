import type { PeerId } from '../../ids.ts';

/** The host to which a volume returns; see `src/data/volumes/plan-returns.ts`. */
export type Home = {
  readonly peer: PeerId;
  /**
   * Why this was recorded. A user has `chosen` the host, or the volume was `found` there without a home. The host has
   * `failed` the volume, or the volume has `returned` since then.
   */
  readonly cause: 'chosen' | 'found' | 'failed' | 'returned';
  readonly failures?: {
    readonly count: number;
    /** The time of the latest, in wall ms. */
    readonly at: number;
    /** Where the volume was then, so that one departure counts once. */
    readonly stay: string;
  };
};
