import type { NetworkedDyno } from '../../interfaces/group-network.ts';
import { insideOf } from '../../ledger/published-ports/inside-port.ts';
import { portAccessAt } from '../../ledger/published-ports/port-access.ts';
import { servedClaims, type PortClaim } from '../../ledger/published-ports/port-claims.ts';
import { overlaps, rangeKey } from '../../ledger/published-ports/port-range.ts';
import type { PortRange } from '../../ledger/published-ports/published-types.ts';
import { isOut } from '../membership-part.ts';
import { candidatesOf, type RouteIndex } from './route-index.ts';
import { routePort } from './route-table.ts';
import type { RouteCandidate } from './route-targets.ts';
import type { PeerState } from '../state.ts';
import type { PublishedRoute, RouteTable } from '../../network/routing/table.ts';
import { agentPorts } from '../../network/local-names/agent-ports.ts';

/**
 * The routes of published ports. A removed host has none.
 * @param networked the local dynos' addresses, or null if dynos share the host's network
 */
export function publishedRoutes(
  state: PeerState,
  index: RouteIndex,
  networked: readonly NetworkedDyno[] | null,
): Pick<RouteTable, 'published' | 'floating'> {
  const { view } = state.fold;
  const claims = isOut(state) ? [] : servedClaims(view);
  if (claims.length === 0) return {};
  const candidates = candidatesOf(index, state.self, new Set(claims.map(({ app }) => app.id)));
  const floating = [...view.addresses.values()];
  const self = { peer: state.self, hasStrangers: state.identity.hasStrangers === true };
  const published: Record<string, PublishedRoute> = {};
  for (const claim of claims) {
    const { app, port } = claim;
    if (agentPortIn(state, port) !== undefined) continue;
    const { type, protocol, first, count, hasProxyProtocol } = port;
    const sharedHost = isLoop(claim, claims) ? undefined : '127.0.0.1';
    const atPort = (candidates.get(app.id) ?? []).map((each) => {
      const host =
        networked === null ? sharedHost : networked.find(({ dyno }) => dyno === each.target.dyno)?.host;
      return candidateAt(each, host, insideOf(app, port));
    });
    const addresses = floating.filter((each) => each.app === app.id).map(({ address }) => address);
    const access = portAccessAt(view, app, port, self);
    const range = { protocol, first, count, hasProxyProtocol, addresses, ...(access !== null && { access }) };
    published[rangeKey(port)] = { ...routePort(state, app, type, atPort), ...range };
  }
  return { published, floating: floating.map(({ address }) => address) };
}

/** A router that took one of the agent's ports during a restart would keep the agent from starting. */
export function agentPortIn({ identity }: Pick<PeerState, 'identity'>, range: PortRange): number | undefined {
  return agentPorts(identity).find((first) => overlaps(range, { protocol: 'tcp', first, count: 1 }));
}

/** Whether the inside port is also an outside port. On the host's network, the router would then connect to itself. */
export function isLoop({ app, port }: PortClaim, claims: readonly PortClaim[]): boolean {
  const first = insideOf(app, port);
  return first !== null && claims.some((other) => overlaps(other.port, { ...port, first }));
}

function candidateAt(
  candidate: RouteCandidate,
  host: string | undefined,
  port: number | null,
): RouteCandidate {
  const { target } = candidate;
  if (port === null) return candidate;
  if (!target.local) return { ...candidate, listens: true };
  if (host === undefined) return { ...candidate, listens: false };
  return { ...candidate, listens: true, target: { ...target, host, port } };
}
