import type { GroupNetwork } from '../../interfaces/group-network.ts';
import { anyPortOf } from '../../ledger/groups/service-ports.ts';
import type { OpenClient, RouteTable } from '../../network/routing/table.ts';
import { namesFor, type LocalGroup } from './group-routes.ts';
import type { PeerState } from '../state.ts';

/** The part of the route table for open apps and shared networks. See src/network/routing/ports/open-services.ts. */
export function openRoutes(
  state: PeerState,
  groups: readonly LocalGroup[],
  network: Pick<GroupNetwork, 'lookups'> | undefined,
): Pick<RouteTable, 'open'> {
  const clients: Record<string, OpenClient> = {};
  for (const { id, apps, holders, dynos } of groups) {
    const neighbours = apps.filter(({ group }) => group?.id !== id).map((app) => app.id);
    if (neighbours.length === 0 && !apps.some(({ group }) => group?.isOpen === true)) continue;
    const routes = Object.fromEntries(
      [...holders].flatMap(([address, { app, type }]) =>
        anyPortOf(app, type).map(({ key }) => [address, key]),
      ),
    );
    for (const dyno of dynos.filter(({ isGuest }) => isGuest !== true)) {
      const names = namesFor(state, dyno, holders).map(({ name, address }) => [name.toLowerCase(), address]);
      clients[dyno.host] = { neighbours, routes, names: Object.fromEntries(names) };
    }
  }
  if (network === undefined || Object.keys(clients).length === 0) return {};
  return { open: { clients, ...network.lookups() } };
}
