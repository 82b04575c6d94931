/** How the host resolves names, as far as its containers inherit it. */
export type Resolver = {
  /** In order. */
  readonly servers: readonly string[];
  /** The IPv4 servers outside loopback, followed by the upstream servers of systemd-resolved. */
  readonly reachable: readonly string[];
  readonly search: readonly string[];
  readonly options: readonly string[];
};

/**
 * - `plain`: on the dynos' bridge.
 * - `open`: the same, but the router answers first, with service names.
 * - `lender`: a VPN, whose queries must start inside its own network.
 * - `host`: in the host's network.
 */
export type NetworkKind = 'plain' | 'open' | 'lender' | 'host';

export type ResolverPlan = {
  /** The container's /etc/resolv.conf. */
  readonly text: string;
  /** Who must pass the container's queries on to the host's first name server. */
  readonly through: 'agent' | 'router' | null;
};

/** Docker's name server in each container. It keeps the upstream servers that the container started with. */
export const DOCKER_DNS = '127.0.0.11';
/** Within `SERVICE_NETWORK`. The firewall sends it to the agent. */
export const RELAY = '246.0.0.54';
/** Starts the line that lists the servers that Kith has written. If the file has others, its dyno has edited it. */
export const CHOSEN = '# Kith follows the host:';
/** The C libraries ignore further ones. */
const SERVERS_MAX = 3;

/** Reads a resolv.conf. Of several `search` and `domain` lines, the last counts. */
export function parseResolvConf(text: string): Omit<Resolver, 'reachable'> {
  const lines = text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
  const valuesOf = (...keys: readonly string[]): string[][] =>
    lines.filter(([key = '']) => keys.includes(key)).map((words) => words.slice(1));
  return {
    servers: valuesOf('nameserver').flatMap((words) => words.slice(0, 1)),
    search: valuesOf('search', 'domain').at(-1) ?? [],
    options: valuesOf('options').flat(),
  };
}

/**
 * What a running container needs to resolve names as the host does now. Null if it should keep what it has, because the
 * host has no server for it.
 * @param first what the container started with, or null if that is unknown
 */
export function planResolver(kind: NetworkKind, first: Resolver | null, now: Resolver): ResolverPlan | null {
  const { servers, through } = serversFor(kind, first, now);
  if (now.servers.length === 0 || servers.length === 0) return null;
  const listed = servers.slice(0, SERVERS_MAX);
  // Docker adds this option, so that a service name is tried before the search domains.
  const lacksDots = kind !== 'host' && !now.options.some((option) => option.startsWith('ndots:'));
  const options = [...now.options, ...(lacksDots ? ['ndots:0'] : [])];
  const lines = [
    `${CHOSEN} ${listed.join(' ')}`,
    ...listed.map((server) => `nameserver ${server}`),
    ...(now.search.length === 0 ? [] : [`search ${now.search.join(' ')}`]),
    ...(options.length === 0 ? [] : [`options ${options.join(' ')}`]),
  ];
  return { text: `${lines.join('\n')}\n`, through };
}

function serversFor(
  kind: NetworkKind,
  first: Resolver | null,
  now: Resolver,
): Pick<ResolverPlan, 'through'> & Pick<Resolver, 'servers'> {
  if (kind === 'host') return { servers: now.servers, through: null };
  const upstream = kind === 'lender' ? 'reachable' : 'servers';
  if (first?.[upstream].join() === now[upstream].join()) return { servers: [DOCKER_DNS], through: null };
  if (kind === 'lender') return { servers: now.reachable, through: null };
  // musl asks all servers at once, so one that the host does not ask could deny a name that the host finds.
  const direct = now.reachable.filter((server) => now.servers.includes(server));
  if (kind === 'open') return { servers: [DOCKER_DNS, ...direct], through: 'router' };
  // A server may refuse the bridge's addresses. Since version 28, Docker asks it from the host, and so does the relay.
  if (direct[0] === now.servers[0])
    return { servers: [...direct.slice(0, SERVERS_MAX - 1), RELAY], through: 'agent' };
  // The others answer while the agent restarts.
  return { servers: [RELAY, ...now.reachable], through: 'agent' };
}
