/**
 * `hop`: never forwarded.
 * `ours`: replaced in a client's request, and otherwise ordinary.
 * `essential`: forwarded even if `Connection` lists it.
 */
export type HeaderRole = 'hop' | 'ours' | 'essential' | 'ordinary';

/** From RFC 9110 7.6.1, plus headers that older software treats as hop-by-hop. */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
]);

/** Routers use these names among themselves. */
export const ROUTER_PREFIX = 'kith-';

/** Headers that the near router controls. The client's versions are not copied. */
export const OURS: ReadonlySet<string> = new Set([
  // Rack, Spring and others prefer this header (RFC 7239) to the `X-Forwarded` headers.
  'forwarded',
  'x-forwarded-for',
  'x-forwarded-proto',
  'x-forwarded-port',
  'x-forwarded-host',
  'x-real-ip',
  'x-request-id',
  'x-request-start',
  'via',
  'connect-time',
  'total-route-time',
  'expect',
]);

/**
 * Headers that cannot be removed by listing them in `Connection`, because they affect how a message is routed or read.
 */
const NEVER_STRIPPED = new Set(['host', 'content-length', 'transfer-encoding', 'content-type']);

/** CGI-like servers turn any punctuation in a name into `_`, so that `x.real_ip` passes for `x-real-ip`. */
export function foldedName(key: string): string {
  return /[^a-z\d-]/.test(key) ? key.replaceAll(/[^a-z\d]/g, '-') : key;
}

/** @param key a header's name in lower case */
export function roleOf(key: string): HeaderRole {
  // CGI-like servers read `content_length` as `content-length`.
  const plain = key.includes('_') ? key.replaceAll('_', '-') : key;
  if (HOP_BY_HOP.has(plain) || plain.startsWith(ROUTER_PREFIX)) return 'hop';
  if (NEVER_STRIPPED.has(plain)) return plain === key ? 'essential' : 'hop';
  return OURS.has(foldedName(key)) ? 'ours' : 'ordinary';
}
