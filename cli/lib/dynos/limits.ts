import { SETTING_NAMES } from '../../../src/api/dynos/container.ts';
import type { ContainerChange } from '../../../src/api/endpoints/containers.ts';
import { ownLimitsOf, type OwnLimits } from '../../../src/lib/limits/own-limits.ts';
import { DEFAULT_SIZE, sizeOf } from '../../../src/dyno-sizes.ts';
import type { Context } from '../line/context.ts';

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

/** Warns if limits that the user has just set do not apply. */
export async function warnOfUnusedLimits(context: Context, type: string, change: LimitFields): Promise<void> {
  const { api, screen } = context;
  if (limitsIn(change, null) === null) return;
  const formation = await api.get(await context.appPath('/formation'));
  const size = formation.find((entry) => entry.type === type)?.size ?? DEFAULT_SIZE.name;
  const { sized } = await api.get(`/kith${await context.appPath(`/containers/${type}`)}`);
  if (sized === undefined) screen.warn('This peer runs an older version of Kith, which ignores these limits');
  else if (sized === true) screen.warn('These limits have no effect until you set sized=false');
  else if (size !== DEFAULT_SIZE.name)
    screen.warn(
      `The size ${size} overrides these limits. To apply them: kith ps:type ${type}=basic -a ${await context.app()}`,
    );
}
