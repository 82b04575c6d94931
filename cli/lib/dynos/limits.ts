import { SETTING_NAMES } from '../../../src/api/dynos/container.ts';
import type { ContainerChange } from '../../../src/api/endpoints/containers.ts';
import { ownLimitsOf, type OwnLimits } from '../../../src/lib/limits/own-limits.ts';
import { DEFAULT_SIZE, sizeOf } from '../../../src/dyno-sizes.ts';

export const LIMIT_FIELDS = ['sized', 'memory_mib', 'reserved_mib', 'cpus', 'pids'] as const;

export type LimitFields = Pick<ContainerChange, (typeof LIMIT_FIELDS)[number]>;

/** `ownLimitsOf` for settings as the API names them. */
export function limitsIn(fields: LimitFields, size: string | null): OwnLimits | null {
  const pairs = LIMIT_FIELDS.map((name) => [SETTING_NAMES[name], fields[name] ?? undefined]);
  return ownLimitsOf(Object.fromEntries(pairs), size || DEFAULT_SIZE.name);
}

/** `512 MiB` for a size, otherwise such as `no memory limit, 256 MiB reserved`. */
export function describeMemory(fields: LimitFields, size: string | null): string {
  const limits = limitsIn(fields, size);
  if (limits === null) return `${sizeOf(size ?? DEFAULT_SIZE.name).memoryMiB} MiB`;
  const limit = limits.memoryMiB === null ? 'no memory limit' : `at most ${limits.memoryMiB} MiB`;
  return limits.reservedMiB === 0 ? limit : `${limit}, ${limits.reservedMiB} MiB reserved`;
}
