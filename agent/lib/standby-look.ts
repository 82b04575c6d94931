/** How often a host that stands by for a dyno checks that it still has the dyno's files unpacked. */
export const STANDBY_LOOK_MS = 10 * 60_000;
