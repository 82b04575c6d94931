import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import type { ContainerSettings } from '../../ledger/containers/container-types.ts';

/** The Engine rejects smaller limits and reservations. */
export const MEMORY_MIB_MIN = 6;
export const CPUS_MIN = 0.01;
export const CPUS_MAX = 4_096;
/** The kernel's PID_MAX_LIMIT. */
export const PIDS_MAX = 2 ** 22;
export const MEMORY_MIB_MAX = 2 ** 30;

export const LIMIT_SETTINGS = ['isSized', 'memoryMiB', 'reservedMiB', 'cpus', 'pids'] as const;

/** The limits of an unsized dyno. Null stands for no limit. */
export type OwnLimits = {
  readonly memoryMiB: number | null;
  readonly reservedMiB: number;
  readonly cpus: number | null;
  readonly pids: number | null;
};

/** Null if the dyno's size applies. A size other than the default always does, so `ps:type` works for every app. */
export function ownLimitsOf(settings: ContainerSettings | null | undefined, size: string): OwnLimits | null {
  if (settings == null || size !== DEFAULT_SIZE.name) return null;
  if (settings.isSized ?? !hasLimitSettings(settings)) return null;
  const { memoryMiB = null, reservedMiB = 0, cpus = null, pids = null } = settings;
  // The Engine rejects a reservation above the limit.
  return { memoryMiB, reservedMiB: Math.min(reservedMiB, memoryMiB ?? Infinity), cpus, pids };
}

export function hasLimitSettings(settings: Readonly<Record<string, unknown>>): boolean {
  return LIMIT_SETTINGS.some((name) => settings[name] != null);
}
