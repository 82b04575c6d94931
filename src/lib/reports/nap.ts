/*
 * Whether an app sleeps is not in the ledger, which would grow with each nap. Each peer publishes a counter per app in
 * its facts, the "turn", and saves it on its own disk. The highest turn wins, and odd turns are asleep.
 *
 * - Each peer times the requests at its own router on its monotonic clock. Once all are quiet, any of them takes the
 *   next turn. Peers that do so at once reach the same number.
 * - A request, deploy, restart or scaling takes the next turn again, and placement starts the dynos.
 * - A peer with a recent request answers a sleeping turn with the next one. So use wins after a race or a split.
 */

export type Nap = {
  readonly turn: number;
  /** The app's `revisionOf` when the turn began. A higher one ends the sleep. */
  readonly revision: number;
  /** Wall ms at which the turn began, for display. */
  readonly since: number;
};

/** `isUsed`: this peer's router had a request within the app's limit. `isQuiet`: this peer agrees to sleep. */
export type NapFact = Nap & { readonly isUsed: boolean; readonly isQuiet: boolean };

/** By app id. */
export type Naps = Readonly<Record<string, Nap>>;

export const NEVER_SLEPT: Nap = { turn: 0, revision: 0, since: 0 };

export function isAsleep(nap: Nap | undefined): boolean {
  return nap !== undefined && nap.turn % 2 === 1;
}

export function laterNap(a: Nap, b: Nap): Nap {
  const { turn, revision, since } = b;
  return (turn - a.turn || revision - a.revision) > 0 ? { turn, revision, since } : a;
}
