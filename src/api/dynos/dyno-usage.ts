import { memoryOf, type DynoUsage } from '../../lib/reports/dyno-usage.ts';

/** Kith extension: a dyno's current resource usage. */
export type DynoUsageResource = {
  /** The dyno's id. */
  readonly dyno: string;
  /** Memory that counts towards the quota. */
  readonly memory_mib: number;
  readonly memory_quota_mib: number;
  /** In cores: 1 means one fully used core. */
  readonly load_avg_1m: number;
  readonly load_avg_5m: number;
  readonly load_avg_15m: number;
  readonly processes: number;
};

export function usageResource({ dyno, stats, load, quotaMiB }: DynoUsage): DynoUsageResource {
  return {
    dyno,
    memory_mib: toHundredths(memoryOf(stats)),
    memory_quota_mib: quotaMiB,
    load_avg_1m: toHundredths(load[0]),
    load_avg_5m: toHundredths(load[1]),
    load_avg_15m: toHundredths(load[2]),
    processes: stats.processes,
  };
}

function toHundredths(value: number): number {
  return Math.round(value * 100) / 100;
}
