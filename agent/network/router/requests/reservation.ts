import type { AppId } from '../../../../src/ids.ts';

/**
 * Counts a request against a dyno from the moment it is chosen, so that the dyno cannot be reported as drained while we
 * connect.
 */
export interface Reservation {
  /** Set for a client's HTTP request. */
  readonly app?: AppId | null;
  /** Whether the route table still lists the dyno as up. */
  isCurrent(): boolean;
  leave(): void;
}
