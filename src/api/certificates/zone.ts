import type { View } from '../../ledger/view.ts';
import { ReservedNames, type ZoneSource } from '../../ledger/zones/reserved-names.ts';
import type { Caller } from '../access.ts';
import { ZONE_FIELDS } from '../../previous-release.ts';

export type ZoneResource = {
  readonly name: string;
  readonly source: ZoneSource;
  /** The users that the zone is delegated to. Only admins see users other than themselves. */
  readonly users: readonly string[];
  /** Always true. */
  readonly enforced: boolean;
};

export function zoneResources(
  view: View,
  caller: Caller,
  hostDomain: string | null,
): readonly ZoneResource[] {
  const reserved = new ReservedNames(view, hostDomain);
  return reserved.zones().map((name) => ({
    name,
    source: reserved.sourceOf(name) ?? 'admin',
    users: (view.zones.get(name) ?? []).filter(
      (user) => caller.role === 'admin' || user === caller.user.toLowerCase(),
    ),
    ...ZONE_FIELDS,
  }));
}
