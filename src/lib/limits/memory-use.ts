/*
 * A sized dyno reserves its quota. An unsized one (`src/lib/limits/own-limits.ts`) reserves only what it asks for, and its
 * peer publishes what it uses. `src/dynos/placement/room.ts` explains what follows from each figure.
 */

import { sizeOf } from '../../dyno-sizes.ts';
import type { DynoFact } from '../../facts.ts';

/** Unreserved use must leave this much to the system, the Engine, the agent and the router. */
export const HOST_MIB = 448;
/** What an unsized dyno counts as until it is measured. */
export const FIRST_GUESS_MIB = 64;
/** A dyno's cost outside its container: two shims of the Engine and the network holder. See the benchmark `idle`. */
export const OVERHEAD_MIB = 16;
const STEP_MIB = 16;
const HEADROOM = 1.1;
const FALL = 0.75;

export function reservedBy({ size, reservedMiB }: Pick<DynoFact, 'size' | 'reservedMiB'>): number {
  return reservedMiB ?? sizeOf(size).memoryMiB;
}

/** What a dyno uses beyond its reservation. Zero for a sized dyno, and for one that has ended or is about to. */
export function unreservedBy({ phase, usedMiB = 0, reservedMiB = 0 }: DynoFact): number {
  const isLasting = phase === 'fetching' || phase === 'starting' || phase === 'up';
  return isLasting ? Math.max(0, usedMiB - reservedMiB) : 0;
}

export function unreservedIn(dynos: readonly DynoFact[]): number {
  return dynos.reduce((sum, fact) => sum + unreservedBy(fact), 0);
}

/** The figure to publish after a measurement. It rises at once and falls in steps. Small swings change nothing. */
export function nextUsedMiB(publishedMiB: number, measuredMiB: number): number {
  const wantedMiB = STEP_MIB * Math.ceil((measuredMiB * HEADROOM + OVERHEAD_MIB) / STEP_MIB);
  if (measuredMiB + OVERHEAD_MIB > publishedMiB) return wantedMiB;
  const lowerMiB = STEP_MIB * Math.floor((publishedMiB * FALL) / STEP_MIB);
  return wantedMiB <= lowerMiB ? lowerMiB : publishedMiB;
}
