import { isScaledToZero } from '../../api/servers/server-status.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';

/** A server that is broken for another reason must not stop the upgrade, which may be its cure. */
const HOLD_MS_MAX = 3 * 60_000;

/**
 * Whether a host that has just upgraded makes the next one wait. A slow restart can start a database's failover, and that
 * needs the other agents.
 */
export function holdsNextTurn(servers: readonly WatchedServer[], sinceStartMs: number): boolean {
  return (
    sinceStartMs < HOLD_MS_MAX &&
    servers.some((server) => !server.status.accepts_writes && !isScaledToZero(server))
  );
}
