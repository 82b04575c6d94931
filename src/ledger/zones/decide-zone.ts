import { notFound, PlatformError } from '../../errors.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { UserEmail } from '../values.ts';
import type { ZoneCommand } from './zone-types.ts';

const ZONES_MAX = 10_000;

export function setZone(fold: Fold, { zone, user: named, isSet }: ZoneCommand): readonly OpDraft[] {
  const { view, state } = fold;
  const user = named?.toLowerCase() ?? null;
  if (!isSet) {
    const drafts = [...(user === null ? (state.zones.get(zone)?.keys() ?? []) : [user])].flatMap((each) =>
      zoneDraft(fold, zone, each, false),
    );
    if (drafts.length > 0) return drafts;
    const found =
      user === null ? 'was not added with `kith zones:add ZONE`' : `is not delegated to "${user}"`;
    throw notFound('zone', `The zone "${zone}" ${found}.`, 'See `kith zones`');
  }
  if (user !== null && !view.users.has(user)) {
    throw new PlatformError('invalid_params', `Cannot delegate "${zone}" to "${user}": no such user`, {
      hint: 'List users with `kith members`',
    });
  }
  if (!view.zones.has(zone) && view.zones.size >= ZONES_MAX) {
    throw new PlatformError('conflict', `The cluster has reached the limit of ${ZONES_MAX} zones`, {
      hint: 'Remove one with `kith zones:remove ZONE`',
    });
  }
  // The zone stays reserved when its last user is removed.
  return [...new Set([null, user])].flatMap((each) => zoneDraft(fold, zone, each, true));
}

/** Ends all delegations to a user. */
export function undelegateDrafts(fold: Fold, user: UserEmail): readonly OpDraft[] {
  return [...fold.view.zones.keys()].flatMap((zone) => zoneDraft(fold, zone, user.toLowerCase(), false));
}

export function zoneDraft(
  { state }: Fold,
  zone: string,
  user: UserEmail | null,
  isSet: boolean,
): readonly OpDraft[] {
  const register = state.zones.get(zone)?.get(user);
  if ((register?.[0]?.value ?? false) === isSet) return [];
  return [{ parents: headsOf(register), body: { kind: 'zone.set', zone, user, isSet } }];
}
