import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import type { View } from '../../view.ts';
import { zoneDraft } from '../../zones/decide-zone.ts';
import { type HeldName, ReservedNames } from '../../zones/reserved-names.ts';
import type { Zones } from '../../zones/zone-types.ts';

/** Lets each app's owner keep the reserved names that the app has, so that their certificates are still renewed. */
export function delegateHeldNames(fold: Fold, hostDomain: string | null): readonly OpDraft[] {
  let { view } = fold;
  // A new zone can reserve a name below it, which another user has.
  for (let before: View | null = null; before !== view;) {
    before = view;
    for (const held of new ReservedNames(view).held()) view = withDelegation(view, held, hostDomain) ?? view;
  }
  return [...view.zones].flatMap(([zone, users]) =>
    users === fold.view.zones.get(zone)
      ? []
      : [null, ...users].flatMap((user) => zoneDraft(fold, zone, user, true)),
  );
}

/** Delegates the name itself, and not the whole zone around it. Null if no delegation can free the name. */
function withDelegation(view: View, held: HeldName, hostDomain: string | null): View | null {
  const { app, hostname } = held;
  const owner = app.owner.toLowerCase();
  const names = new ReservedNames(view);
  const actor = { user: owner, role: null };
  const found = held.isAppName ? names.againstAppName(actor, app.name) : names.againstDomain(actor, hostname);
  if (found === null) return view;
  const name = hostname.replace(/^\*\./, '');
  // A wildcard also needs the zones below it.
  const zone = found.zone.endsWith(`.${name}`) ? found.zone : name;
  const withHost = new ReservedNames(view, hostDomain);
  const isClusters =
    [found.zone, zone].some((each) => withHost.sourceOf(each) === 'dashboard') ||
    withHost.sourceOf(zone) === 'domain';
  const isOtherApps = zone === found.zone && names.sourceOf(zone) === null;
  const users = view.zones.get(zone) ?? [];
  if (isClusters || isOtherApps || users.includes(owner)) return null;
  const zones: Zones = new Map(view.zones).set(zone, [...users, owner]);
  return withDelegation({ ...view, zones }, held, hostDomain);
}
