import { chooseTarget, preferNear, type Draw } from '../choose.ts';
import type { InternalPortRoute, RouteTarget } from '../table.ts';

/** Retry state of one connection to an internal port. */
export type PortProgress = {
  /** Dynos tried so far. */
  readonly attempts: number;
  readonly attemptsMax: number;
  /** The hold timeout has expired. */
  readonly isOverdue: boolean;
};

/** Router state that is not in the route table. */
export type PortView = {
  readonly connections: (target: RouteTarget) => number;
  /** Whether the target recently refused a connection, timed out or disappeared. */
  readonly isEjected: (target: RouteTarget) => boolean;
};

export type InternalPortDecision =
  | { readonly tag: 'try'; readonly target: RouteTarget }
  /** Decide again when the table or an ejection changes. */
  | { readonly tag: 'hold' }
  | { readonly tag: 'fail'; readonly desc: string };

/**
 * Decides what to do next with a connection to an internal port.
 * @param port undefined if the port has since been closed
 */
export function decideInternalPort(
  port: InternalPortRoute | undefined,
  view: PortView,
  { attempts, attemptsMax, isOverdue }: PortProgress,
  draw: Draw,
): InternalPortDecision {
  if (port === undefined) return fail('Port closed');
  if (attempts >= attemptsMax) return fail('Connection refused by dynos');
  const sound = port.up.filter((target) => !view.isEjected(target));
  // Connections are often idle, so their number does not tell whether a dyno has room.
  const target = chooseTarget(preferNear(sound, view.connections, Infinity), view.connections, draw);
  if (target !== null) return { tag: 'try', target };
  if (port.up.length > 0) return isOverdue ? fail('Dynos not reached') : { tag: 'hold' };
  if (port.wanted === 0 && !port.starting) return fail('No dynos running');
  return isOverdue ? fail('No dyno up in time') : { tag: 'hold' };
}

function fail(desc: string): InternalPortDecision {
  return { tag: 'fail', desc };
}
