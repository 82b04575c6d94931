import type { OrderedCommand } from '../../ledger/ordered-apps/ordered-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AppOrder } from './apps-part.ts';
import { advanced, wantedSettings, type OrderedApp, type Sealer } from './attempts.ts';
import { deployedOf, isStuck } from './deployed.ts';
import { markOf } from './local-order.ts';
import { changedVars, keepsOwnCode, orderedVars, ownCodeOf, runsAlready } from './own-code.ts';
import { hasSettings, volumeNamed } from './write-settings.ts';

/** As many as the approvals that an office remembers. */
const ALIASES_MAX = 50;

/**
 * Takes a staged order without a release if it changes nothing, as when the office rolls back a release that this site
 * never had. Null if the order needs an attempt.
 */
export function spareRestart(
  view: View,
  app: OrderedApp,
  order: AppOrder,
  sealer: Sealer,
): OrderedCommand | null {
  const { attempt, staged, owned, aliases = [] } = app.ordered;
  if (staged?.slug == null || attempt === null || !['trial', 'live', 'failed'].includes(attempt.stage))
    return null;
  if (app.heldBack !== undefined || isStuck(app) || !hasAllButRelease(view, app, order, sealer)) return null;
  const { request, label } = deployedOf(app);
  const taken = {
    mark: markOf(order),
    stage: attempt.stage === 'trial' ? 'trial' : 'live',
    request: request ?? '',
    reason: null,
    ...(order.retries !== undefined && { retries: order.retries }),
  } as const;
  const own = ownCodeOf(app);
  if (own !== null && keepsOwnCode(app, order, sealer.open)) {
    const news = changedVars(app, own, order, owned.vars, sealer.open);
    return Object.keys(news).length === 0 ? advanced(app, taken, { staged: null }) : null;
  }
  // An order with the same label is a retry, which asks for a new start.
  if (request === null || label === null || label === order.release) return null;
  if (!runsAlready(app, staged.slug, orderedVars(order, owned.vars), sealer.open)) return null;
  const others = aliases.filter((each) => each.label !== order.release);
  return advanced(app, taken, {
    staged: null,
    aliases: [{ label: order.release, request }, ...others].slice(0, ALIASES_MAX),
  });
}

/** An attempt must also take over what only a local admin has set so far, so that a later order can remove it. */
function hasAllButRelease(view: View, app: OrderedApp, order: AppOrder, { seal }: Sealer): boolean {
  const { owned } = app.ordered;
  const wanted = wantedSettings(view, app, order, seal);
  return (
    wanted.length === owned.settings.length &&
    Object.keys(order.config).every((key) => owned.vars.includes(key)) &&
    hasSettings(view, app, wanted) &&
    order.volumes.every((name) => volumeNamed(view, app.id, name) !== undefined) &&
    order.addons.every(({ as }) => app.attachments.values().some(({ name }) => name === as))
  );
}
