import type { DynoId } from '../../ids.ts';
import type { DynoStats } from '../../interfaces/runtime.ts';

/** A dyno's average CPU use over the last 1, 5 and 15 minutes. 1 means one fully busy core. */
export type Load = readonly [one: number, five: number, fifteen: number];

/** A dyno's resource usage and memory quota. */
export type DynoUsage = {
  readonly dyno: DynoId;
  readonly stats: DynoStats;
  readonly load: Load;
  readonly quotaMiB: number;
};

/** Memory that counts towards the quota. The page cache is excluded because the kernel reclaims it on demand. */
export function memoryOf({ rssMiB, swapMiB }: DynoStats): number {
  return rssMiB + swapMiB;
}
