import { backOffMs, type BackOff } from '../../back-off.ts';
import type { DynoId } from '../../ids.ts';
import { unitOf } from '../../prng.ts';

const RESTART: BackOff = { firstMs: 1_000, maxMs: 300_000 };

/**
 * The delay before a crashed dyno restarts: none after the first crash, then 1 s, doubling up to 5 min.
 * @param crashes consecutive crashes, including this one
 * @param dyno seeds a jitter of ±20%, so that dynos that crashed together do not restart together
 */
export function restartDelayMs(crashes: number, dyno: DynoId): number {
  return crashes <= 1 ? 0 : backOffMs(RESTART, crashes - 1, unitOf(dyno));
}
