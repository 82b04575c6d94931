/*
 * A relay costs more than a simple query. So where a database server runs on its client's host, the kernel takes the
 * connection straight to it (agent/network/network-helper/forwards/shortcuts.ts). The router keeps listening, and gets every
 * connection that has no open shortcut.
 *
 * Only Kith's own servers get one, because they do not judge a client by its address.
 */
import { isKithServer, SERVER_TYPE } from '../../../lib/databases/servers.ts';
import type { DynoLife } from '../../../dynos/life/types.ts';
import type { View } from '../../../ledger/view.ts';
import type { RouteTable } from '../table.ts';

/** Connections to `port` of `address` may lead to `toPort` of `to`. They are cut once no shortcut says so. */
export type Shortcut = {
  readonly address: string;
  readonly port: number;
  readonly to: string;
  readonly toPort: number;
  /** Whether new connections take it. A server that is about to stop keeps only those that it has. */
  readonly isOpen: boolean;
  /** Clients that the router must judge: see fences.ts. */
  readonly except?: readonly string[] | undefined;
};

/** Beyond this, the router relays. */
export const SHORTCUTS_MAX = 100;

type Routes = Pick<RouteTable, 'self' | 'internalHost' | 'ports' | 'sleepers' | 'fences'>;

/** Opens and cuts by the same rules as agent/network/router/ports/port-connection.ts. */
export function planShortcuts(
  { self, internalHost: address, ports, sleepers = [], fences }: Routes,
  { apps }: Pick<View, 'apps'>,
  dynos: ReadonlyMap<unknown, Pick<DynoLife, 'dyno' | 'slot' | 'address' | 'state'>>,
): readonly Shortcut[] {
  if (address === null) return [];
  const except = fences && { except: Object.keys(fences) };
  const shortcuts = Object.entries(ports).flatMap(([number, route]) => {
    const app = apps.get(route.app);
    if (route.type !== SERVER_TYPE || app === undefined || !isKithServer(app)) return [];
    // Only the router can complete a Redis login, and tell the agent that an app must stay awake.
    if (route.completesLogins === true || sleepers.includes(route.app)) return [];
    if ((route.writer ?? self) !== self) return [];
    return [...dynos.values()].flatMap(({ dyno, slot, address: place, state }): Shortcut[] => {
      if (slot.app !== route.app || slot.type !== route.type || place === null || state.tag === 'crashed')
        return [];
      const isOpen = route.up.length === 1 && route.up[0]?.dyno === dyno;
      return [{ address, port: Number(number), to: place.host, toPort: place.port, isOpen, ...except }];
    });
  });
  return shortcuts.slice(0, SHORTCUTS_MAX);
}
