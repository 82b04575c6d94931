/** How long a dyno waits for its slug without a sign of progress. */
export const FETCH_TIMEOUT_MS = 120_000;
/** How long a client waits for a one-off dyno, whose slug may be large. The peer fails sooner if it makes no progress. */
export const ONE_OFF_START_MS = 3_600_000;
/** A data server recovers its data before it listens. Killing it too early would restart the recovery forever. */
export const RECOVERY_TIMEOUT_MS = 30 * 60_000;
/** How long others wait for the start of a dyno that `runsAsInDocker`. An install from the dashboard has four hours. */
export const LONG_START_MS = 3 * 3_600_000;
export const DRAIN_TIMEOUT_MS = 30_000;
// Even if the dyno looks idle here, other peers' routers may send it requests until they learn that it is draining.
export const DRAIN_MS_MIN = 1_000;
// R12: 30 s from SIGTERM to SIGKILL. https://devcenter.heroku.com/articles/error-codes#r12-exit-timeout
export const EXIT_TIMEOUT_MS = 30_000;
/** A second writer gets only the time to flush what it has acknowledged. */
export const OVERRULED_EXIT_MS = 2_000;
export const KILL_AGAIN_MS = 5_000;
// A restarted or upgraded Docker Engine returns within seconds, and its dynos may keep running, so moving them sooner
// would cost more than it saves. After this grace period they count as lost, like the dynos of a dead peer.
export const RUNTIME_GRACE_MS = 15_000;
