import type { RoutePolicy, RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Ticket } from '../../../../src/network/routing/backlog.ts';
import type { Queue } from '../requests/queues.ts';
import type { DynoLink } from '../dynos/dyno-pool.ts';
import type { Reservation } from '../requests/reservation.ts';

/** What a `Shortcut` has done when an `Exchange` takes over: it sent the request on a kept connection. */
export type HeadStart = {
  readonly target: RouteTarget;
  readonly queue: Queue;
  readonly ticket: Ticket;
  readonly link: DynoLink;
  readonly reservation: Reservation;
  /** The app's rules when the request arrived. */
  readonly policy: RoutePolicy | undefined;
  readonly requestId: string;
  /** When the request arrived and left, in wall-clock ms and in monotonic ms. */
  readonly startMs: number;
  readonly sentAt: number;
};
