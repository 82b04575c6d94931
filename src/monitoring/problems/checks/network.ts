import { addressResource, type AddressResource } from '../../../api/addresses/address.ts';
import { liveApps } from '../../../api/app.ts';
import { obstacleHint } from '../../../network/floating/obstacles.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { portClaims } from '../../../ledger/published-ports/port-claims.ts';
import { rangeText } from '../../../ledger/published-ports/port-range.ts';
import { isRehearsal } from '../../../ledger/settings/standing.ts';
import { appOfRule } from '../../../ledger/traffic/routing-rules.ts';
import { STOPPED_REUSE } from '../../../ledger/traffic/stopped-reuse.ts';
import type { View } from '../../../ledger/view.ts';
import { parsePlace } from '../../../place.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { perNetwork } from '../../../api/addresses/per-network.ts';
import { peerRef } from '../../../api/peer-names.ts';

export function addressProblems(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  if (isRehearsal(view)) return [];
  const all = [...view.addresses.values()].map((floating) => addressResource(view, statuses, floating));
  const silent = statuses.flatMap(({ peer, verdict }) =>
    verdict === 'alive' ? [] : peerRef(view, peer).name,
  );
  return [
    ...all.flatMap(perNetwork).flatMap((one) => holderProblem(one, silent, statuses.length === 1) ?? []),
    ...unableHosts(all),
  ];
}

function holderProblem(
  { address, state, holder, standbys, unable }: AddressResource,
  silent: readonly string[],
  isAlone: boolean,
): Problem | null {
  if (state === 'vacant')
    return problem('address_not_held', { address, hosts: unable.map(({ peer }) => peer.name) });
  if (holder === null) return problem('address_taken', { address });
  if (state === 'answering') return problem('address_without_agent', { address, host: holder.name });
  return isAlone || standbys.length > 0
    ? null
    : problem('address_without_standby', { address, host: holder.name, hosts: silent });
}

/** One problem for each host and fault, however many addresses it affects. */
function unableHosts(all: readonly AddressResource[]): readonly Problem[] {
  const found = all.flatMap(({ address, unable }) => unable.map((one) => ({ ...one, address })));
  return [...Map.groupBy(found, ({ peer, obstacle }) => `${peer.id} ${obstacle}`).values()].flatMap(
    (same) => {
      const [first] = same;
      if (first === undefined) return [];
      const steps = obstacleHint(first.obstacle);
      if (steps === null) return [];
      const addresses = same.map(({ address }) => address).join(', ');
      return problem('address_host_unable', { host: first.peer.name, addresses, why: first.reason, steps });
    },
  );
}

/** If the cluster has ports of its own, each host reports those that are closed there instead. */
export function differingWebPorts(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  if (view.webPorts !== null) return [];
  const known = statuses.flatMap(({ facts }) => facts ?? []);
  const usual = known.find(({ addrs }) => parsePlace(addrs.http)?.port === 80);
  const odd = known.find(({ addrs }) => parsePlace(addrs.http)?.port !== 80);
  return usual && odd ? [problem('web_ports_differ', { host: odd.name, other: usual.name })] : [];
}

/** The problems of published ports that need no look at the hosts. */
export function publishedPortProblems(view: View): readonly Problem[] {
  return portClaims(view).flatMap(({ app, port, lostTo }): Problem[] =>
    lostTo === null
      ? []
      : [
          problem('port_published_twice', {
            app: app.name,
            ports: rangeText(port),
            other: lostTo.app.name,
            otherPorts: rangeText(lostTo.port),
            protocol: port.protocol,
            number: port.first,
          }),
        ],
  );
}

/** Rules that cannot work. */
export function* routingProblems(view: View): Generator<Problem> {
  for (const app of liveApps(view)) yield* brokenRules(view, app);
}

export function* brokenRules(view: View, app: App): Generator<Problem> {
  if (app.routing.get('keepalive') === STOPPED_REUSE) yield problem('stray_bytes', { app: app.name });
  for (const [key, value] of app.routing) {
    const id = appOfRule(key, value);
    if (id !== null && view.apps.get(id)?.destroyed !== false)
      yield problem('routing_app_gone', { app: app.name, key });
  }
}
