import type { ReleaseId } from '../../ids.ts';

/** What a primary says about its WAL at one moment. Positions count bytes. */
export type WalHead = {
  /** PostgreSQL's system identifier, which an upgrade changes. */
  readonly system: string;
  readonly major: number;
  readonly timeline: number;
  /** The timeline's history file. Empty for the first timeline. */
  readonly lineage: string;
  readonly position: number;
  /** The server's clock, read before `position`. */
  readonly serverAt: number;
  /** The keeper's clock before and after the question. */
  readonly askedAt: number;
  readonly answeredAt: number;
};

/** A period in wall ms, with both ends. */
export type Period = { readonly from: number; readonly to: number };

/** A base backup and the unbroken WAL after it. It can restore any time of its period, and needs no other span. */
export type Span = Period &
  Pick<WalHead, 'system' | 'major' | 'timeline' | 'lineage'> & {
    readonly serial: number;
    /** A release of the server whose programs can open the data. */
    readonly release: ReleaseId | null;
    /** How far the server's clock is ahead of the keeper's, which the period uses. */
    readonly skewMs: number;
    /** The WAL's positions. `start` begins a segment. */
    readonly start: number;
    readonly end: number;
    /** A hash of WAL before `end`. It tells apart two pasts that have the same timeline. */
    readonly fingerprint: string;
    readonly walFiles: number;
    /** The size of the base backup before compression. */
    readonly baseBytes: number;
    readonly storedBaseBytes: number;
    readonly storedWalBytes: number;
    /** Why no WAL can follow, or null. */
    readonly ending: Ending | null;
  };

export type Ending = 'moved' | 'replaced' | 'diverged' | 'lost' | 'clock';

/** The contents of a store. */
export type Catalogue = {
  /** Oldest first. */
  readonly spans: readonly Span[];
  /** Spans whose files may still exist. */
  readonly trash: readonly Span[];
  readonly nextSerial: number;
  /** The end of the last span that was dropped for the budget. */
  readonly cutAt: number | null;
};
