import type { AppId, DynoId, PeerId } from '../../ids.ts';
import type { AcmeChallenge } from '../../ledger/domains/acm-types.ts';
import type { PortAccess } from '../../ledger/published-ports/port-access.ts';
import type { PortRange } from '../../ledger/published-ports/published-types.ts';
import type { Place } from '../../place.ts';
import type { Hosts } from './hosts.ts';
import type { DynoPorts, RoutingRules } from '../../ledger/traffic/rule-types.ts';
import type { TimeSpan } from '../../ledger/releases/file-times.ts';
import type { Resident, Rivals } from './stop-request.ts';
import type { Fence } from './ports/fences.ts';

/**
 * Where to reach a dyno. `host` and `port` point to the dyno if it is local, and otherwise to its peer's proxy
 * listener.
 */
export type RouteTarget = {
  readonly dyno: DynoId;
  readonly name: string;
  readonly peer: PeerId;
  readonly local: boolean;
  readonly host: string;
  readonly port: number;
  /** Other addresses of the peer's proxy listener, most likely first. A forwarded port can differ from `port`. */
  readonly alsoAt?: readonly Place[];
  readonly canary?: true;
  /** The dyno is in another place, across an uplink. */
  readonly isFar?: true;
};

export type RedirectPorts = {
  /** The port that the user chose for the app. */
  readonly chosen: number | null;
  /** This router's second port. */
  readonly https: number | null;
};

/** An app's optional routing rules. */
export type RoutePolicy = RoutingRules & {
  readonly canaryPercent: number;
  readonly hasAffinity: boolean;
  readonly redirect: RedirectPorts | null;
  /** The value of `Strict-Transport-Security`. */
  readonly hsts: string | null;
};

export type RouteApp = {
  readonly app: AppId;
  readonly name: string;
  readonly maintenance: boolean;
  /** Absent unless the app has a rule, so that other apps pay nothing. */
  readonly policy?: RoutePolicy;
  /** The rule `compression`. Most apps have it and no other, so it needs no `policy`. */
  readonly compresses?: true;
  /** No slug was ever released: H81. */
  readonly blank: boolean;
  /** Desired number of web dynos. 0 results in H14. */
  readonly webQuantity: number;
  /** A web dyno is starting on some peer, so requests are held for up to 75 s (H20). */
  readonly starting: boolean;
  /** Some web dyno crashed and none is up or starting: H10. */
  readonly crashed: boolean;
  readonly up: readonly RouteTarget[];
  /** A web dyno that is starting on another peer. Absent if any web dyno is up. */
  readonly coming?: RouteTarget;
};

/** An internal port. Connections to it on `RouteTable.internalHost` are forwarded to a dyno in `up`. */
export type InternalPortRoute = {
  readonly app: AppId;
  readonly type: string;
  /** The port may belong to a Redis server that Kith runs: `src/lib/databases/redis/login.ts` and `tls.ts`. */
  readonly completesLogins?: true;
  /** Desired number of dynos of this type. With 0, connections fail without waiting. */
  readonly wanted: number;
  /** A dyno of this type is starting on some peer, so connections are held. */
  readonly starting: boolean;
  /** The peer of a replicated server's primary. Connections to any other are cut. */
  readonly writer?: PeerId;
  readonly up: readonly RouteTarget[];
};

/** One port of a named service. Only dynos of `group`, and the app's neighbours, may connect. */
export type ServiceRoute = InternalPortRoute & { readonly group: string; readonly port: number };

/** What a local dyno can reach besides the listed ports of its group. */
export type OpenClient = {
  /** The apps of other groups that share a network with it. */
  readonly neighbours: readonly AppId[];
  /** Addresses by lower-case service name. */
  readonly names: Readonly<Record<string, string>>;
  /** The key of the route for any port, by the service's address. */
  readonly routes: Readonly<Record<string, string>>;
};

export type OpenLookups = {
  /** The Unix socket that tells where a UDP flow was going. */
  readonly flowLookups: string;
  /** The host's name server, if dynos cannot reach it themselves. */
  readonly nameServer: Place | null;
};

/** A range of published ports. The `port` of a local target belongs to `first`. */
export type PublishedRoute = InternalPortRoute &
  PortRange & {
    readonly hasProxyProtocol: boolean;
    /** Absent if the port admits everyone. */
    readonly access?: PortAccess;
    /** The app's own floating addresses. */
    readonly addresses: readonly string[];
  };

/** Lets the agent bring in visitors from an entrance. */
export type Outsiders = {
  /** Proves that a connection comes from the agent. */
  readonly token: string;
  readonly publicDomain: string | null;
  /** These apply even while the setting `private-names` is off. */
  readonly privateSuffixes: readonly string[];
};

/** The fields of a route table that only clusters with sites have. */
export type SiteRoutes = Pick<RouteTable, 'passedNames' | 'outsiders'>;

/** Everything a router needs to serve any app. Each table replaces the previous one. */
export type RouteTable = {
  readonly version: number;
  readonly self: PeerId;
  /** Apps by lower-case custom domain. */
  readonly hosts: Hosts<AppId>;
  /** `APP.<suffix>` serves the app named APP: `localhost`, `local` and the cluster's own domain. */
  readonly suffixes: readonly string[];
  /** The suffixes whose names answer only to the home network. Absent while the setting `private-names` is off. */
  readonly privateSuffixes?: readonly string[];
  readonly names: Readonly<Record<string, AppId>>;
  /** Names and wildcards whose connections go to the agent unopened, unless an app here has the name. */
  readonly passedNames?: Readonly<Record<string, true>>;
  readonly outsiders?: Outsiders;
  /** The API's port, to which `kith.local` leads. Absent without local names. */
  readonly dashboardPort?: number;
  /** Ports for apps besides the router's own. */
  readonly webPorts?: readonly number[];
  /** This host is no longer a member. A refused connection lets clients try another host, which a 503 does not. */
  readonly isClosed?: boolean;
  readonly apps: Readonly<Record<string, RouteApp>>;
  /** The apps that may sleep. The router reports their use, which keeps them awake or wakes them. */
  readonly sleepers?: readonly AppId[];
  /** Pending ACME challenges by hostname, if any. */
  readonly challenges?: Readonly<Record<string, readonly AcmeChallenge[]>>;
  /** The address at which local dynos reach internal ports, or null if there is none. */
  readonly internalHost: string | null;
  /** Internal ports by number. */
  readonly ports: Readonly<Record<string, InternalPortRoute>>;
  /** The services of the groups that have a dyno here. The router chooses a port for each. */
  readonly services?: Readonly<Record<string, ServiceRoute>>;
  /** Published ports by `rangeKey`. */
  readonly published?: Readonly<Record<string, PublishedRoute>>;
  /** The cluster's floating addresses, which this host can gain at any moment. Present only with `published`. */
  readonly floating?: readonly string[];
  /** The group of each local dyno that has one, by the dyno's address. */
  readonly groupAt?: Readonly<Record<string, string>>;
  /** What the local dynos of isolated copies may reach, by the dyno's address. Absent if there are none. */
  readonly fences?: Readonly<Record<string, Fence>>;
  /** `clients` is by the dyno's address. Absent if there are none. See open-services.ts. */
  readonly open?: OpenLookups & { readonly clients: Readonly<Record<string, OpenClient>> };
  /** Addresses of the local dynos that other routers may request, by dyno id. Includes draining dynos. */
  readonly localDynos: Readonly<Record<string, { readonly port: number; readonly host: string }>>;
  /** The local dynos that an order of another peer can stop, by id. */
  readonly residents?: Readonly<Record<string, Resident>>;
  readonly rivals?: Rivals;
  readonly runtime?: string;
  /** The local dynos whose app has allowed networks or a login. */
  readonly guardedDynos?: readonly DynoId[];
  /** The networks of this host's containers. */
  readonly dynoNetworks?: readonly string[];
  /** The host's setting `--home`. Absent if all private networks count as at home. */
  readonly home?: readonly string[];
  /** The host has no such setting. If it is a rented server, its provider's network does not count as home. */
  readonly guessesHome?: boolean;
  /** The addresses of other hosts that run containers. Those containers' requests come from there. */
  readonly dynoHosts?: readonly string[];
  /** The private networks in which an auth server may be. */
  readonly allowedNetworks?: readonly string[];
  /** The local dynos that have TLS or several web ports. */
  readonly dynoPorts?: Readonly<Record<string, DynoPorts & { readonly app: AppId }>>;
  /** The local dynos that get each request body with a length. */
  readonly bufferedDynos?: readonly DynoId[];
  /** For local dynos that run older files than visitors may have, the dates of the newer ones. See file-times.ts. */
  readonly misleadingDates?: Readonly<Record<string, readonly TimeSpan[]>>;
  /** The local dynos that expect cleartext HTTP/2. */
  readonly http2Dynos?: readonly DynoId[];
  /** The only peers that this router serves or connects to. */
  readonly members: readonly PeerId[];
  /**
   * Members not heard from since this agent started. They may be alive, but their dynos are missing from this table.
   */
  readonly unheard?: readonly PeerId[];
  /** The addresses of routers whose agent has stopped answering, by peer. Absent if there are none. */
  readonly lost?: Readonly<Record<string, readonly Place[]>>;
  /** The round trips to distant peers, which lengthen the timeouts of their links. */
  readonly distancesMs?: Readonly<Record<string, number>>;
};
