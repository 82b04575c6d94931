/** One attempt at a heartbeat. `at` is in wall ms, for display. */
export type Beat = { readonly at: number; readonly error: string | null };

export interface Heartbeats {
  /** By channel. Only the sender knows them, so this is empty if it does not answer. */
  latest(): Promise<Readonly<Record<string, Beat>>>;
}

export interface Notifications {
  /** Sends a test message to a channel, through other peers if this one fails. Resolves with the failure, or null. */
  test(channel: string): Promise<string | null>;
  /** Like `test`, from this host, for a URL that is not saved yet and as if `network` were allowed. */
  testUrl(url: string, network: string): Promise<string | null>;
}
