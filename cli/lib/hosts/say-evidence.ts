import { mustBeOff } from '../../../src/lib/text/silent-host.ts';
import type { EvidencePath } from '../../../src/api/hosts/evidence.ts';
import { orAbsent } from '../api/or-absent.ts';
import type { Context } from '../line/context.ts';

export const FORCE_FLAG = { kind: 'boolean', summary: 'go on even if this host sees no majority' } as const;

/**
 * The step before every takeover and removal. `--confirm` and `--force` do not skip it.
 * It comes before other warnings, because it may name a way that loses nothing.
 * @param silent the name of a host that may have been removed. Nobody gathers evidence on it then, so it gets a general warning
 */
export async function sayEvidence(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  path: EvidencePath,
  silent: string | null = null,
): Promise<void> {
  const evidence = await orAbsent(api.get(path));
  for (const warning of evidence?.warnings ?? (silent === null ? [] : [mustBeOff(silent)]))
    screen.warn(warning);
}
