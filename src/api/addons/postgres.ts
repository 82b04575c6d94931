/** A process that holds a lock for which others wait. Statements have `?` in place of values. */
export type BlockerResource = {
  readonly pid: number;
  /** Null if it is not one of the add-on's connections. */
  readonly session: { readonly state: string; readonly state_seconds: number; readonly query: string } | null;
  /** The processes that wait for it. */
  readonly blocks: readonly number[];
  /** The statement of the first of them. */
  readonly blocked_query: string;
};

export type PostgresResource = {
  /** Such as `15.8`. */
  readonly version: string;
  /** Null if the server could not measure it in time. */
  readonly bytes: number | null;
  readonly connections: number;
  /** Null if only the server has a limit. */
  readonly connection_limit: number | null;
  /** At most five, with the cause of a queue first. */
  readonly blockers: readonly BlockerResource[];
  /** Whether the server reports lock waits and slow statements to the app's log. */
  readonly logs_to_app: boolean;
};

export type OutlierResource = {
  /** Without values. */
  readonly query: string;
  readonly calls: number;
  readonly total_ms: number;
  /** Its part of the time of all the add-on's statements, from 0 to 1. */
  readonly share: number;
  /** The time spent on the disk. It is 0 unless the server has `track_io_timing` on. */
  readonly io_ms: number;
};

export type OutliersResource = {
  /** The 100 statements with the most time in total, costliest first. */
  readonly statements: readonly OutlierResource[];
  /** Why the server has no statistics, and what to do about it. */
  readonly why_unavailable: string | null;
};
