import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { UserEmail } from '../values.ts';
import type { ZoneBody, Zones } from './zone-types.ts';

/** One register per zone and user, so that concurrent delegations both count. */
export type ZonesState = ReadonlyMap<string, ReadonlyMap<UserEmail | null, Register<boolean>>>;

export function applyZone(state: ZonesState, op: FoldOp, { zone, user, isSet }: ZoneBody): ZonesState {
  const users = new Map(state.get(zone));
  return new Map(state).set(zone, users.set(user, writtenBy(op, users.get(user), isSet)));
}

export function toZones(state: ZonesState): Zones {
  const zones = new Map<string, readonly UserEmail[]>();
  for (const [zone, registers] of state) {
    const set = [...registers].filter(([, [latest]]) => latest?.value === true);
    if (set.length > 0) zones.set(zone, set.flatMap(([user]) => user ?? []).sort());
  }
  return zones;
}
