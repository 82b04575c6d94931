import type { Load } from '../../lib/reports/dyno-usage.ts';

const WINDOWS_MS = [60_000, 300_000, 900_000] as const;
const IDLE: Load = [0, 0, 0];

/** A dyno's total CPU time at `at`, which is in ms on this process's clock. */
export type CpuMark = { readonly cpuSeconds: number; readonly at: number };

/**
 * Updates load averages that decay like those of `uptime`. They are based on CPU time, because no runtime reports the
 * length of the run queue.
 * @param before the previous sample and its load; at launch, zero CPU time and no load
 */
export function nextLoad(before: CpuMark & { readonly load?: Load }, now: CpuMark): Load {
  const load = before.load ?? IDLE;
  const elapsedMs = now.at - before.at;
  if (elapsedMs <= 0) return load;
  const busy = Math.max(0, now.cpuSeconds - before.cpuSeconds) / (elapsedMs / 1_000);
  const fade = (at: 0 | 1 | 2): number => {
    const kept = Math.exp(-elapsedMs / WINDOWS_MS[at]);
    return load[at] * kept + busy * (1 - kept);
  };
  return [fade(0), fade(1), fade(2)];
}
