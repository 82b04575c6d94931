/** Uptime after which a dyno's earlier crashes no longer count. */
export const CRASHES_FORGIVEN_MS = 600_000;
