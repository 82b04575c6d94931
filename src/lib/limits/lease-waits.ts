/** How long a voter keeps its promise to a singleton. See `src/dynos/leases/lease.ts`. */
export const PROMISE_MS = 30_000;

/** Why a dyno has no lease yet. A normal wait ends without help. */
export type LeaseWait = { readonly text: string; readonly isNormal: boolean };

export const NORMAL_WAITS = {
  taken: `The singleton's previous lease has not ended yet, which takes up to ${PROMISE_MS / 1_000} s`,
  abstained: `A singleton waits ${PROMISE_MS / 1_000} s after agents start or hosts join or leave`,
  stopping: "The singleton's previous dyno has not stopped yet",
} as const;

/** The three waits can follow each other. */
export const NORMAL_WAIT_MS_MAX = 3 * PROMISE_MS;
