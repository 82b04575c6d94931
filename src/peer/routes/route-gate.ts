import { privateSuffixes } from '../../ledger/https/private-names.ts';
import { withInherited } from '../../ledger/pipelines/review-rules.ts';
import { isGuarded } from '../../ledger/traffic/routing-rules.ts';
import type { RouteTable } from '../../network/routing/table.ts';
import type { PeerState } from '../state.ts';

type GateFields = Pick<RouteTable, 'privateSuffixes' | 'dynoHosts' | 'guardedDynos' | 'allowedNetworks'>;

/** What the router needs to decide who may come in, besides each app's own rules. */
export function gateFields(state: PeerState, hostDomain: string | null): GateFields {
  const { view } = state.fold;
  const guardedDynos = [...state.dynos.values()]
    .filter(({ slot }) => {
      const app = view.apps.get(slot.app);
      return app !== undefined && isGuarded(withInherited(view, app).routing);
    })
    .map(({ dyno }) => dyno);
  return {
    ...(view.settings.has('private-names') ? { privateSuffixes: privateSuffixes(view, hostDomain) } : {}),
    ...(guardedDynos.length === 0 ? {} : { guardedDynos }),
    dynoHosts: dynoHostsOf(state),
    allowedNetworks: view.allowedNetworks,
  };
}

/** Peers may share an address, on one machine or behind one NAT. Dynos here never arrive from this host's own. */
function dynoHostsOf({ facts, own }: PeerState): readonly string[] {
  const hosts = [...facts.values()].flatMap((each) => (each.runtime === 'docker' ? each.hosts : []));
  return [...new Set(hosts)].filter((host) => !own.hosts.includes(host));
}
