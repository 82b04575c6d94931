import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { formatPlace, isLoopback, type Place } from '../../../src/place.ts';
import { UsageError } from '../line/cli-error.ts';
import { readLogins, type Login, type Logins, type KnownCluster, hasPeerAt } from './logins.ts';
import type { World } from '../line/world.ts';

/** How to reach a peer's API: over HTTP with a token, or through the local agent's Unix socket without one. */
export type Endpoint =
  | {
      readonly kind: 'http';
      readonly base: string;
      readonly token: string | null;
      /** If set, connections use TLS and trust only this CA, also if `base` begins with `http:`. */
      readonly ca?: string;
      /** The cluster of the saved login. Its other peers are tried if this one does not respond. */
      readonly cluster?: KnownCluster;
    }
  | {
      readonly kind: 'unix';
      readonly path: string;
      /** Null if the socket is not in a data directory. */ readonly dataDir: string | null;
    };

export const API_PORT = 5001;
const SOCKET_NAME = 'kith.sock';

/**
 * Order of precedence: `--host`, `--data`, KITH_HOST, KITH_DATA, the local agent's socket if it exists, the last saved
 * login. Falls back to the default socket path. A git remote comes before the last two: see ../line/choose-cluster.ts.
 */
export function resolveEndpoint(
  flags: { readonly host: string | undefined; readonly data: string | undefined },
  env: World['env'],
): Endpoint {
  // An explicit --host means exactly that peer, so disable failover.
  if (flags.host !== undefined) return withoutOthers(parseHost(flags.host, env));
  const host = flags.data === undefined ? nonEmpty(env['KITH_HOST']) : undefined;
  if (host !== undefined) return parseHost(host, env);
  const data = flags.data ?? nonEmpty(env['KITH_DATA']);
  if (data !== undefined) return socketOf(resolve(data));
  const local = socketOf(defaultDataDir(env));
  if (existsSync(local.path)) return local;
  const saved = readLogins(env).default;
  return saved === null ? local : parseHost(saved, env);
}

/** `10.0.0.2:5001`, `http://…`, `https://…` or `unix:/path`. A bare address means TLS, except on loopback. */
export function parseHost(host: string, env: World['env']): Endpoint {
  if (host.startsWith('unix:')) {
    const path = host.slice('unix:'.length);
    return { kind: 'unix', path, dataDir: basename(path) === SOCKET_NAME ? dirname(resolve(path)) : null };
  }
  const base = parseBase(host);
  const saved = readLogins(env);
  const own = saved.hosts[base];
  const given = nonEmpty(env['KITH_TOKEN']);
  if (!hasProtocol(host) && !isOnLoopback(base)) return tlsEndpoint(base, saved, given);
  if (own !== undefined) return loginEndpoint(base, own, given);
  return learnedEndpoint(base, saved, given) ?? { kind: 'http', base, token: given ?? null };
}

/** Trusts the CA that a saved login knows for this address, or else the authorities that Node trusts. */
function tlsEndpoint(plain: string, { hosts }: Logins, given: string | undefined): Endpoint {
  const base = tlsBase(plain);
  const [own, secure] = [hosts[plain], hosts[base]];
  if (own?.pin !== undefined) return loginEndpoint(plain, own, given);
  if (secure !== undefined) return loginEndpoint(base, secure, given);
  if (own?.cluster !== undefined) return loginEndpoint(plain, { ...own, pin: own.cluster.ca }, given);
  const login = own ?? Object.values(hosts).find(({ cluster }) => hasPeerAt(cluster, new URL(plain).host));
  const ca = login?.cluster?.ca;
  return { kind: 'http', base, token: given ?? login?.token ?? null, ...(ca === undefined ? {} : { ca }) };
}

function loginEndpoint(base: string, { token, pin, cluster }: Login, given: string | undefined): Endpoint {
  return {
    kind: 'http',
    base,
    token: given ?? token,
    ...(pin === undefined ? {} : { ca: pin }),
    ...(cluster === undefined ? {} : { cluster }),
  };
}

/**
 * Finds a saved login for another peer in the same cluster. Its token works here too, but is sent only after this peer
 * presents a certificate from the cluster's CA.
 * @param given KITH_TOKEN. It counts only if it is the token of a pinned login, which must never use plain HTTP
 */
function learnedEndpoint(base: string, { hosts }: Logins, given: string | undefined): Endpoint | null {
  const api = new URL(base).host;
  for (const { token, pin, cluster } of Object.values(hosts)) {
    if (cluster === undefined || !hasPeerAt(cluster, api)) continue;
    if (given === undefined) return { kind: 'http', base: `https://${api}`, token, ca: cluster.ca };
    if (given === token && pin !== undefined) return { kind: 'http', base, token, ca: pin };
  }
  return null;
}

export function withoutOthers(endpoint: Endpoint): Endpoint {
  if (endpoint.kind === 'unix') return endpoint;
  const { cluster: _, ...alone } = endpoint;
  return alone;
}

export function hasProtocol(host: string): boolean {
  return /^https?:\/\//.test(host);
}

export function isOnLoopback(base: string): boolean {
  return isLoopback(placeOf(base).host);
}

/** The `https:` URL of the same host and port. */
export function tlsBase(base: string): string {
  return new URL(`https://${formatPlace(placeOf(base))}`).origin;
}

/** The base URL that names an API address and its login. It does not say whether to use TLS: `parseHost` does. */
export function parseBase(host: string): string {
  const text = hasProtocol(host) ? host : `http://${host}`;
  const hint = 'Examples: 10.0.0.2:5001, https://kith.example.com or unix:/path/kith.sock';
  if (!URL.canParse(text)) throw new UsageError(`Invalid peer address "${host}"`, hint);
  const url = new URL(text);
  if (url.pathname !== '/' || url.search !== '') throw new UsageError(`Invalid peer address "${host}"`, hint);
  // A bare hostname defaults to the API port. A full URL is used as given.
  const port = url.port === '' && text !== host && !host.endsWith(':80') ? `:${API_PORT}` : '';
  return `${url.protocol}//${url.host}${port}`;
}

/** The host, without brackets, and the port of a base URL. */
export function placeOf(base: string): Place {
  const { protocol, hostname, port } = new URL(base);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || (protocol === 'https:' ? 443 : 80) };
}

export function endpointLabel(endpoint: Endpoint): string {
  return endpoint.kind === 'http' ? endpoint.base.replace(/^http:\/\//, '') : endpoint.path;
}

export function defaultDataDir(env: World['env']): string {
  if (process.getuid?.() === 0) return '/var/lib/kith';
  return join(nonEmpty(env['HOME']) ?? homedir(), '.local/share/kith');
}

export function socketOf(dataDir: string): Extract<Endpoint, { kind: 'unix' }> {
  return { kind: 'unix', path: join(dataDir, SOCKET_NAME), dataDir };
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
