import type { UserEmail } from '../values.ts';

/** A zone is a domain with all names below it. With a null user, the zone is only reserved. */
type Fields = { readonly zone: string; readonly user: UserEmail | null; readonly isSet: boolean };

export type ZoneBody = { readonly kind: 'zone.set' } & Fields;

/** Removing with a null user removes the zone and all its users. */
export type ZoneCommand = { readonly type: 'zone.set' } & Fields;

/** The zones that admins added, each with the users that it is delegated to, in lower case. */
export type Zones = ReadonlyMap<string, readonly UserEmail[]>;
