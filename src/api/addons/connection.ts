/** An open connection to an add-on's database. */
export type ConnectionResource = {
  /** The id of its process on the server. */
  readonly pid: number;
  /** In PostgreSQL's words, such as `active`, `idle` or `idle in transaction`. */
  readonly state: string;
  /** How long it has been in this state. */
  readonly state_seconds: number;
  /** The client's `application_name`, which may be empty. */
  readonly application: string;
  /** The processes whose locks it waits for. */
  readonly blocked_by: readonly number[];
  /** The start of the running statement, or else of the last one. */
  readonly query: string;
};

export type ConnectionsResource = {
  /** The add-on's limit. Null if only the server has one. */
  readonly limit: number | null;
  readonly connections: readonly ConnectionResource[];
};

export type EndedConnectionsResource = {
  /** The processes that were told to stop. */
  readonly pids: readonly number[];
};
