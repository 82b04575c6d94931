import { ENGINES, type DatabaseEngine } from '../../../lib/databases/engines.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import type { Addon } from '../../../ledger/addons/addon-types.ts';
import type { View } from '../../../ledger/view.ts';
import { isKithServer, isMarkedExtra } from '../../../lib/databases/servers.ts';
import { addonsOn } from './extra-servers.ts';

/** The add-ons that share this server and could be separated. The first is the oldest, which keeps it. */
export function sharingAddons(
  view: View,
  { engine, app }: { readonly engine: DatabaseEngine; readonly app: App },
): readonly Addon[] {
  if (engine !== 'redis' || isMarkedExtra(app) || !isKithServer(app)) return [];
  const addons = addonsOn(view, ENGINES.redis.provider, app.id)
    .filter(({ state }) => state === 'provisioned')
    .sort((a, b) => a.createdAt - b.createdAt);
  return addons.length > 1 ? addons : [];
}
