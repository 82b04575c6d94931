import type { ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { lenderOf, networkModeOf, sidecarTypes, type Lender } from '../../ledger/containers/network-mode.ts';
import { insideOf } from '../../ledger/published-ports/inside-port.ts';
import { portAccess } from '../../ledger/published-ports/port-access.ts';
import { servedClaims } from '../../ledger/published-ports/port-claims.ts';
import type { PublishedPort } from '../../ledger/published-ports/published-types.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { hasLogin } from '../../ledger/traffic/openings.ts';
import { otherPorts } from '../../ledger/traffic/web-ports-of.ts';
import type { View } from '../../ledger/view.ts';
import { withInherited } from '../../ledger/pipelines/review-rules.ts';

export type Guard = 'login' | 'allow';

/** A way for clients to reach an app. `skips` is the strongest of the app's rules that does not apply there. */
export type NetworkWay = { readonly skips: Guard | null } & (
  | PublishedWay
  | { readonly tag: 'internal_port' | 'host_network'; readonly type: string }
  | { readonly tag: 'process_dynos'; readonly hosts: readonly string[] }
  | { readonly tag: 'shared_network'; readonly other: App }
  | { readonly tag: 'service_names'; readonly group: string }
  | { readonly tag: 'exempt'; readonly paths: string }
);

type PublishedWay = {
  readonly tag: 'published_port';
  readonly port: PublishedPort;
  /** The app itself, or one that shares the network of its web dynos. */
  readonly publisher: App;
  /** Whether it may lead to a port to which the router sends requests. */
  readonly isWebPort: boolean;
  /** It counts as a web port only because the image's main port is unknown. */
  readonly isGuessed: boolean;
  /** It admits only certain networks. */
  readonly isLimited: boolean;
};

const WEB = 'web' as ProcessType;
/** Lower ports belong to SSH, mail and DNS. */
const WEB_PORT_MIN = 80;

export function networkWays(view: View, stored: App, peers: readonly PeerStatus[]): readonly NetworkWay[] {
  const app = withInherited(view, stored);
  const { routing, group } = app;
  const skips = guardOf(app, otherPorts(routing));
  const neighbours = neighboursOf(view, app);
  const ways = [...publishedWays(view, app, neighbours)];
  for (const type of app.ports.keys())
    ways.push({ tag: 'internal_port', type, skips: type === WEB ? skips : null });
  for (const [type, container] of app.containers) {
    // An app without web dynos, such as Home Assistant, serves its pages from another type.
    const hasPages = type === WEB || (app.formation.get(WEB)?.quantity ?? 0) === 0;
    if (networkModeOf({ ...container, ...container.settings }).tag === 'host')
      ways.push({ tag: 'host_network', type, skips: hasPages ? skips : null });
  }
  const hosts = processHosts(app, peers);
  if (hosts.length > 0) ways.push({ tag: 'process_dynos', hosts, skips });
  for (const id of new Set(neighbours.map((each) => each.app))) {
    const other = view.apps.get(id as App['id']);
    if (other?.destroyed === false && id !== app.id) ways.push({ tag: 'shared_network', other, skips });
  }
  if (group !== null && group.services.length > 0)
    ways.push({ tag: 'service_names', group: group.name, skips });
  const paths = routing.get('exempt');
  if (paths !== undefined && hasLogin(routing)) ways.push({ tag: 'exempt', paths, skips: 'login' });
  return ways;
}

/** Whether the way skips a rule that its owner may rely on. An app's DNS or SSH port hardly belongs behind `allow`. */
export function isSurprising(way: NetworkWay): boolean {
  if (way.skips === null || way.tag === 'exempt') return false;
  return way.tag !== 'published_port' || way.isWebPort || way.skips === 'login';
}

/** @param ports those of the app's other web ports that a way leads to */
function guardOf({ routing }: App, ports: readonly number[]): Guard | null {
  if (hasLogin(routing)) return 'login';
  return routing.has('allow') || ports.some((port) => routing.has(`allow:${port}`)) ? 'allow' : null;
}

/** The process types whose dynos are in one network with the app's web dynos, including those. */
function neighboursOf(view: View, app: App): readonly Lender[] {
  const head = lenderOf(app.containers.get(WEB)) ?? { app: app.id, type: WEB };
  return [
    head,
    ...sidecarTypes(view.apps).filter(({ lender }) => lender.app === head.app && lender.type === head.type),
  ];
}

function publishedWays(view: View, app: App, neighbours: readonly Lender[]): readonly NetworkWay[] {
  return servedClaims(view).flatMap(({ app: publisher, port }): NetworkWay[] => {
    const isAtWeb =
      port.protocol === 'tcp' &&
      neighbours.some((each) => each.app === publisher.id && each.type === port.type);
    if (!isAtWeb && publisher.id !== app.id) return [];
    const first = insideOf(publisher, port);
    const covers = (number: number): boolean =>
      isAtWeb && first !== null && number >= first && number < first + port.count;
    const others = otherPorts(app.routing).filter(covers);
    const isMain = isAtWeb && (first === null || mayCoverMainPort(app, first, first + port.count - 1));
    const isInRules = others.length > 0 || covers(Number(app.routing.get('https-port')));
    const isWebPort = isMain || isInRules;
    const isGuessed =
      isMain && !isInRules && first !== null && app.containers.get(WEB)?.settings.port === undefined;
    if (!isWebPort && publisher.id !== app.id) return [];
    const isLimited = portAccess(withInherited(view, publisher), port).allow.length > 0;
    const guard = guardOf(app, others);
    // A port's own networks are an admin's choice for it. Another app's `allow` says nothing about this one.
    const skips = guard === 'allow' && isLimited && publisher.id === app.id ? null : guard;
    return [{ tag: 'published_port', port, publisher, isWebPort, isGuessed, isLimited, skips }];
  });
}

/** Without the setting, only a dyno's host knows which port an image uses. */
function mayCoverMainPort(app: App, first: number, last: number): boolean {
  const main = app.containers.get(WEB)?.settings.port;
  if (main !== undefined) return main >= first && main <= last;
  return currentSlug(app)?.format === 'image' && last >= WEB_PORT_MIN;
}

function processHosts({ id }: App, peers: readonly PeerStatus[]): readonly string[] {
  return peers
    .flatMap(({ verdict, facts }) => (verdict === 'alive' && facts?.runtime === 'process' ? facts : []))
    .filter(({ closesPorts }) => closesPorts !== true)
    .filter(({ dynos }) => dynos.some(({ app, type }) => app === id && type === WEB))
    .map(({ name }) => name)
    .sort();
}
