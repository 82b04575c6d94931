import type { Engine } from '../../ledger/volumes/roles-types.ts';

/** Data that a host has set aside, because it may exist nowhere else. */
export type KeptCopyResource = {
  readonly id: string;
  readonly peer: { readonly id: string; readonly name: string };
  readonly path: string;
  /** The app that had the volume. Null if the volume is gone. */
  readonly app: { readonly id: string; readonly name: string } | null;
  /** Null for files that are not a database. */
  readonly engine: Engine | null;
  /** Null if the volume is gone. Older agents leave out this and the next field. */
  readonly volume?: { readonly id: string; readonly name: string } | null;
  /** When the host set the data aside, if that is known. */
  readonly kept_at?: string | null;
  /** After a takeover, the span of the writes that only this copy has. */
  readonly lost_seconds?: number;
};

export type KeptDataResource = {
  readonly copies: readonly KeptCopyResource[];
  /** The names of hosts that did not answer. */
  readonly silent_peers: readonly string[];
};
