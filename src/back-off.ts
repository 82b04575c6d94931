/** How the waits between attempts grow. */
export type BackOff = {
  /** The wait after the first failure. Each further failure doubles it. */
  readonly firstMs: number;
  /** No wait is longer. */
  readonly maxMs: number;
};

/** Jitter changes a wait by up to this share, in either direction. */
const JITTER = 0.2;
/** As `random`, for a time limit that must be the same at every look. */
export const NO_JITTER = 0.5;

/**
 * The wait before the next attempt. Jitter keeps peers that failed together from retrying together.
 * @param failures consecutive failures, including this one
 * @param random in [0, 1): `Math.random()` in the shell, a number from `src/prng.ts` in the core
 */
export function backOffMs({ firstMs, maxMs }: BackOff, failures: number, random: number): number {
  const plainMs = Math.min(maxMs, firstMs * 2 ** Math.min(Math.max(0, failures - 1), 64));
  return Math.min(maxMs, Math.round(plainMs * (1 + JITTER * (2 * random - 1))));
}
