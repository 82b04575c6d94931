import type { PeerFacts } from '../facts.ts';
import { holderOf } from '../network/floating/holders.ts';
import type { AppId, PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import type { View } from '../ledger/view.ts';
import { isInNetwork } from '../lib/outside/ip-address.ts';
import { DASHBOARD_NAME, localNameOf } from '../lib/names/local-name.ts';
import { typeOf } from '../network/local-names/messages.ts';
import { NO_WISH, type Wish } from '../network/local-names/responder-state.ts';
import { portNames } from '../ledger/traffic/web-ports-of.ts';
import { fromValues } from '../lib/collections/from-values.ts';
import type { App } from '../ledger/apps/app-types.ts';

/** A network interface. */
export type Link = {
  readonly name: string;
  /** This host's lasting addresses on it, each with the prefix length of its network: `192.168.1.7/24`. */
  readonly networks: readonly string[];
};

export type World = {
  readonly view: Pick<View, 'names' | 'addresses'>;
  /** See `portNamesOfApps`. */
  readonly portNames?: readonly (readonly [string, AppId])[];
  readonly self: PeerId;
  readonly peers: readonly PeerStatus[];
  /** This host's name in its operating system. */
  readonly hostname: string;
};

/** The names `PORT-APP` of further web ports, each with its app. */
export const portNamesOfApps = fromValues((app: App) =>
  app.destroyed ? [] : portNames(app).map((name) => [name, app.id] as const),
);

type Host = { readonly facts: PeerFacts; readonly addresses: readonly string[] };

/**
 * What the cluster's names stand for on one network: the app's own floating address, or else the cluster's, or else a
 * live host's. Peers that know the same facts give the same answers.
 */
export function wishOn(link: Link, world: World): Wish {
  const hosts = hostsOn(link, world);
  const [best] = hosts;
  if (best === undefined) return NO_WISH;
  const floating = heldOn(link, world);
  const shared = preferring(floating.get(null), best.addresses);
  const names = new Map([[DASHBOARD_NAME, shared]]);
  for (const [app, id] of [...world.view.names, ...(world.portNames ?? [])]) {
    const name = localNameOf(app);
    if (name !== null) names.set(name, preferring(floating.get(id), shared));
  }
  const hostnames = [world.hostname, ...world.peers.flatMap(({ facts }) => facts?.name ?? [])];
  const turn = hosts.findIndex(({ facts }) => facts.peer === world.self);
  return {
    names,
    hostnames: new Set(hostnames.map((name) => `${name.split('.')[0]?.toLowerCase()}.local`)),
    turn: turn === -1 ? hosts.length : turn,
    peers: hosts.map(({ facts }) => facts.peer).join(),
  };
}

/** The hosts that serve apps on the network, the best first. An agent that restarts leaves its router running. */
function hostsOn(link: Link, { peers, self }: World): readonly Host[] {
  const own = link.networks.map((network) => network.replace(/\/.*/, ''));
  const hosts = peers.flatMap(({ verdict, facts }): Host[] => {
    if (facts === null || (verdict !== 'alive' && verdict !== 'restarting')) return [];
    const told = facts.hosts.filter((address) => isOn(link, address));
    // With `--advertise`, a host may tell no address of this network.
    const addresses = onePerFamily(told.length === 0 && facts.peer === self ? own : told);
    return addresses.length === 0 ? [] : [{ facts, addresses }];
  });
  return hosts.sort(
    ({ facts: a }, { facts: b }) =>
      // On a host without the cluster's ports, another program may answer there.
      b.webPorts.length - a.webPorts.length ||
      Number(a.draining) - Number(b.draining) ||
      (a.peer < b.peer ? -1 : 1),
  );
}

/** Floating addresses by app. A holder counts until it is down, so that names stay as they are during a takeover. */
function heldOn(link: Link, { view, peers }: World): ReadonlyMap<AppId | null, readonly string[]> {
  const running = peers.flatMap(({ verdict, facts }) =>
    verdict === 'down' || verdict === 'gone' ? [] : (facts ?? []),
  );
  const held = view.addresses
    .values()
    .filter(({ address }) => isOn(link, address) && holderOf(running, address) !== null);
  const byApp = Map.groupBy(held, ({ app }) => app);
  return new Map([...byApp].map(([app, all]) => [app, onePerFamily(all.map(({ address }) => address))]));
}

/** Clients prefer IPv6, so a lesser address of that family never joins better ones. Many have only IPv4, so one of that does. */
function preferring(better: readonly string[] | undefined, lesser: readonly string[]): readonly string[] {
  if (better === undefined) return lesser;
  return onePerFamily([...better, ...lesser.filter((address) => typeOf(address) === 'A')]);
}

function onePerFamily(addresses: readonly string[]): readonly string[] {
  return ['A', 'AAAA'].flatMap((type) => addresses.find((address) => typeOf(address) === type) ?? []);
}

export function isOn({ networks }: Link, address: string): boolean {
  return networks.some((network) => isInNetwork(address, network));
}
