/**
 * Counts a request against a dyno from the moment it is chosen, so that the dyno cannot be reported as drained while we
 * connect.
 */
export interface Reservation {
  /** Whether the route table still lists the dyno as up. */
  isCurrent(): boolean;
  leave(): void;
}
