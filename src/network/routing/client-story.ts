import { clientOf } from './client-of.ts';
import { HOST } from './http1/request-head.ts';
import { valueOf, type Header } from './http1/http-syntax.ts';

/** The other end of a connection, as this router sees it. */
export type Caller = {
  readonly address: string;
  /** See `clientOf`. */
  readonly client: string;
  readonly protocol: 'http' | 'https';
  /** The port that it connected to. */
  readonly port: number;
  /** It came through an entrance, so its address and port are only claims. */
  readonly isOutsider?: true;
};

/** The client details that an app receives in `X-Forwarded` headers. */
export type ClientStory = {
  /** See `clientOf`. */
  readonly client: string;
  /** The whole `X-Forwarded-For`; the last address is the client's. */
  readonly forwardedFor: string;
  readonly protocol: 'http' | 'https';
  readonly port: number;
  readonly host: string;
  readonly isOutsider?: true;
};

/** Which of a caller's `X-Forwarded` headers are trusted: none, only the scheme and port, or all. */
export type Trust = 'nothing' | 'scheme' | 'all';

/**
 * Determines the client details from the connection and any trusted headers.
 * @param proxies trusted proxies; the client is the last forwarded address that is not one of them
 * @param mayBeAskedAs whether a forwarded hostname is valid for the app
 */
export function tellOfClient(
  { headers, host }: { readonly headers: readonly Header[]; readonly host: string },
  caller: Caller,
  trust: Trust,
  proxies: { includes(address: string): boolean },
  mayBeAskedAs: (host: string) => boolean,
): ClientStory {
  const { address, client, protocol, port } = caller;
  const before = valueOf(headers, 'x-forwarded-for') ?? '';
  const forwardedFor = before === '' ? address : `${before}, ${address}`;
  if (caller.isOutsider) return { client, forwardedFor, protocol, port, host, isOutsider: true };
  if (trust === 'nothing' || !headers.some(isForwarded))
    return { client, forwardedFor, protocol, port, host };
  const scheme = SCHEMES.get(firstOf(valueOf(headers, 'x-forwarded-proto')).toLowerCase());
  const namedPort = portIn(firstOf(valueOf(headers, 'x-forwarded-port')));
  const named = trust === 'all' ? lastOf(valueOf(headers, 'x-forwarded-host')) : '';
  const outerHost = named !== host && HOST.test(named) && mayBeAskedAs(named) ? named : host;
  const clients = trust === 'all' ? withoutProxies(forwardedFor, proxies) : null;
  return {
    client: clients === null ? client : clientOf(clients.at(-1) ?? address),
    forwardedFor: clients?.join(', ') ?? forwardedFor,
    protocol: scheme ?? protocol,
    port: namedPort ?? (scheme === undefined ? port : portOf(outerHost, scheme)),
    host: outerHost,
  };
}

/** The value of `X-Real-IP`: the one address in `X-Forwarded-For` that the client cannot choose. */
export function realAddress(forwardedFor: string): string {
  const comma = forwardedFor.lastIndexOf(',');
  return comma === -1 ? forwardedFor : forwardedFor.slice(comma + 1).trim();
}

/** Traefik reports WebSockets as ws or wss, but apps expect http or https. */
const SCHEMES: ReadonlyMap<string, 'http' | 'https'> = new Map([
  ['http', 'http'],
  ['ws', 'http'],
  ['https', 'https'],
  ['wss', 'https'],
]);

function isForwarded({ key }: Header): boolean {
  return key[0] === 'x' && key.startsWith('x-forwarded-');
}

function firstOf(list: string | null): string {
  return list?.split(',', 1)[0]?.trim() ?? '';
}

/** Apache appends the requested hostname to the client's value, so only the last entry is reliable. */
function lastOf(list: string | null): string {
  return list?.split(',').at(-1)?.trim() ?? '';
}

/** The addresses of an `X-Forwarded-For`, up to the first that is not a trusted proxy, counted from the end. */
export function withoutProxies(
  list: string,
  proxies: { includes(address: string): boolean },
): readonly string[] {
  const addresses = list
    .split(',')
    // Azure's proxies add the client's port.
    .map((each) => each.trim().replace(/^(?:([\d.]+):\d+|\[([\dA-Fa-f:.]+)\](?::\d+)?)$/, '$1$2'))
    .filter((each) => each !== '');
  while (addresses.length > 1 && proxies.includes(addresses.at(-1) ?? '')) addresses.pop();
  return addresses;
}

function portIn(text: string): number | null {
  const port = /^[0-9]{1,5}$/.test(text) ? Number(text) : 0;
  return port > 0 && port <= 65_535 ? port : null;
}

function portOf(host: string, scheme: 'http' | 'https'): number {
  return portIn(/:([0-9]+)$/.exec(host)?.[1] ?? '') ?? (scheme === 'https' ? 443 : 80);
}
