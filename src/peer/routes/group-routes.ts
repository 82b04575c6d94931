/*
 * Service names let the dynos of a group reach each other as in a Compose project. The path of a connection to `db:5432`:
 *
 * 1. The dyno's /etc/hosts gives `db` a fixed address (agent/dynos/runtimes/docker/networks/hosts-files.ts).
 * 2. The host's firewall sends that address and port, from this dyno only, to a port of the router
 *    (agent/dynos/runtimes/docker/networks/group-rules.ts).
 * 3. The router checks that the client is a dyno of the group. It then treats the connection like one to an internal
 *    port (agent/network/router/ports/port-listeners.ts).
 *
 * This file derives all three, and agent/peer/group-keeper.ts applies them. None needs a running agent, and a service
 * that moves changes only the router's table. src/network/routing/ports/open-services.ts adds unlisted ports, UDP and DNS.
 */
import { anyPortOf, servicePorts, type ServicePort } from '../../ledger/groups/service-ports.ts';
import type { GroupLinks, NetworkedDyno } from '../../interfaces/group-network.ts';
import { groupsOf, holdersAmong, type Group } from '../../ledger/groups/groups-of.ts';
import type { RouteTable, ServiceRoute } from '../../network/routing/table.ts';
import { candidatesOf, type RouteIndex } from './route-index.ts';
import { routePort } from './route-table.ts';
import type { RouteCandidate } from './route-targets.ts';
import type { PeerState } from '../state.ts';
import { neighboursOf } from '../../ledger/groups/networks-of.ts';
import { NAME_SERVER, OPEN_SOCKETS } from '../../network/routing/ports/open-services.ts';

const DNS_PORT = 53;

/** The dynos of a group on this peer that have the same neighbours. `apps` and `holders` include those neighbours. */
export type LocalGroup = Group & { readonly dynos: readonly NetworkedDyno[] };

export function localGroups(
  { fold: { view } }: PeerState,
  all: readonly NetworkedDyno[],
): readonly LocalGroup[] {
  const found = new Map<string, Group & { readonly dynos: NetworkedDyno[] }>();
  for (const dyno of all) {
    const app = view.apps.get(dyno.app);
    const group = app?.group == null || app.destroyed ? undefined : groupsOf(view).get(app.group.id);
    if (app === undefined || group === undefined) continue;
    const neighbours = neighboursOf(view, app);
    const key = [group, ...neighbours].map(({ id }) => id).join();
    if (!found.has(key)) {
      const apps = [...group.apps, ...neighbours];
      const holders = neighbours.length === 0 ? group.holders : holdersAmong(apps);
      found.set(key, { ...group, apps, holders, dynos: [] });
    }
    found.get(key)?.dynos.push(dyno);
  }
  return [...found.values()];
}

export function groupRoutes(
  state: PeerState,
  index: RouteIndex,
  groups: readonly LocalGroup[],
): Required<Pick<RouteTable, 'services' | 'groupAt'>> {
  const services: Record<string, ServiceRoute> = {};
  const groupAt: Record<string, string> = {};
  const local = groups.flatMap(({ dynos }) => dynos);
  for (const { id, apps, holders, dynos } of groups) {
    for (const { host, isGuest } of dynos) if (isGuest !== true) groupAt[host] = id;
    const candidates = candidatesOf(index, state.self, new Set(apps.map((app) => app.id)));
    for (const { app, type } of holders.values()) {
      for (const port of [...servicePorts(app, type), ...anyPortOf(app, type)]) {
        if (port.key in services) continue;
        const atPort = (candidates.get(app.id) ?? []).map((each) => candidateAt(port, each, local));
        services[port.key] = {
          ...routePort(state, app, type, atPort),
          group: app.group?.id ?? id,
          port: port.port,
        };
      }
    }
  }
  return { services, groupAt };
}

function candidateAt(
  { port, isAlias }: ServicePort,
  candidate: RouteCandidate,
  dynos: readonly NetworkedDyno[],
): RouteCandidate {
  const { target } = candidate;
  if (!target.local) return isAlias ? candidate : { ...candidate, listens: true };
  const host = dynos.find(({ dyno }) => dyno === target.dyno)?.host;
  if (host === undefined) return { ...candidate, listens: false };
  // The dyno may serve its $PORT only over IPv6.
  if (isAlias || (candidate.listens && port === target.port)) return candidate;
  return { ...candidate, listens: true, target: { ...target, host, port } };
}

/** @param listeners the router's port for each key of `RouteTable.services`. Keys without one get no forward. */
export function groupLinks(
  state: PeerState,
  { apps, holders, dynos }: LocalGroup,
  listeners: Readonly<Record<string, number>>,
): GroupLinks {
  const toNameServer = [
    { address: NAME_SERVER, port: DNS_PORT, key: OPEN_SOCKETS.dnsOverTcp },
    { address: NAME_SERVER, port: DNS_PORT, key: OPEN_SOCKETS.dnsOverUdp, isUdp: true },
  ];
  const toServices = [...holders].flatMap(([address, { app, type }]) => [
    ...[...servicePorts(app, type), ...anyPortOf(app, type)].map(({ key, port }) => ({ address, port, key })),
    ...anyPortOf(app, type).map(({ port }) => ({ address, port, key: OPEN_SOCKETS.datagrams, isUdp: true })),
  ]);
  const hasDns = apps.some(({ group }) => group?.isOpen === true);
  return {
    dynos: dynos
      .filter(({ isGuest }) => isGuest !== true)
      .map((dyno) => ({ ...dyno, names: namesFor(state, dyno, holders) })),
    forwards: [...(hasDns ? toNameServer : []), ...toServices].flatMap(({ key, ...forward }) => {
      const listener = listeners[key];
      return listener === undefined ? [] : [{ ...forward, listener }];
    }),
  };
}

/** A service's own names mean the dyno itself, so that it can listen on them and check them before it is up. */
export function namesFor(
  state: PeerState,
  { dyno, host }: NetworkedDyno,
  holders: Group['holders'],
): GroupLinks['dynos'][number]['names'] {
  const slot = state.dynos.get(dyno)?.slot;
  return [...holders].map(([address, { name, app, type }]) => ({
    name,
    address: slot?.app === app.id && slot.type === type ? host : address,
  }));
}
