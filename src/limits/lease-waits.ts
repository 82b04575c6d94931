/** How long a voter keeps its promise to a singleton. See `src/leases/lease.ts`. */
export const PROMISE_MS = 30_000;

/** Waits that end without help. Other peers recognize them by these texts. */
export const NORMAL_WAITS = {
  taken: `The singleton's previous lease has not ended yet, which takes up to ${PROMISE_MS / 1_000} s`,
  abstained: `A singleton waits ${PROMISE_MS / 1_000} s after agents start or hosts join or leave`,
  stopping: "The singleton's previous dyno has not stopped yet",
} as const;

/** The three waits can follow each other. */
const NORMAL_MS_MAX = 3 * PROMISE_MS;

export function isNormalWait(reason: string, waitedMs: number): boolean {
  return waitedMs < NORMAL_MS_MAX && Object.values<string>(NORMAL_WAITS).includes(reason);
}
