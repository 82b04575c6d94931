import { plainAddress } from '../client-of.ts';
import { withoutProxies } from '../client-story.ts';
import { valueOf, type Header } from '../http1/http-syntax.ts';

/** The sender of a request, as far as the router can prove it. */
export type Visitor = {
  readonly address: string;
  /** The address belongs to an untrusted proxy or tunnel, so the real client could be anywhere. */
  readonly isForwarded: boolean;
};

/** A visitor from an entrance. The entrance could claim any address, so rules see none. */
export const OUTSIDER: Visitor = { address: '0.0.0.0', isForwarded: false };

/** Tailscale sets this on requests from the internet. */
const FUNNEL = 'tailscale-funnel-request';
/** Headers other than `X-Forwarded-For` in which proxies name their client. */
const CLIENT_HEADERS: ReadonlySet<string> = new Set([
  'forwarded',
  'x-real-ip',
  'x-client-ip',
  'cf-connecting-ip',
  'true-client-ip',
  'fastly-client-ip',
  'fly-client-ip',
]);
/** Any of these shows that a proxy has forwarded the request. */
export const PROXY_HEADERS: ReadonlySet<string> = new Set([
  ...CLIENT_HEADERS,
  FUNNEL,
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'via',
]);

/** @param address the connection's address */
export function visitorOf(
  headers: readonly Header[],
  address: string,
  proxies: { includes(address: string): boolean },
): Visitor {
  if (!headers.some(({ key }) => PROXY_HEADERS.has(key))) return { address, isForwarded: false };
  const before = valueOf(headers, 'x-forwarded-for') ?? '';
  if (!/[^\s,]/.test(before) || !proxies.includes(address)) return { address, isForwarded: true };
  const chain = withoutProxies(`${before}, ${address}`, proxies);
  const client = chain.at(-1) ?? address;
  // A trusted proxy may itself have been called by a tunnel, and may have replaced that tunnel's `X-Forwarded-For`.
  const namesOther = headers.some(
    ({ key, value }) => key === FUNNEL || (CLIENT_HEADERS.has(key) && !names(value, client)),
  );
  return { address: plainAddress(client), isForwarded: chain.length > 1 || namesOther };
}

function names(value: string, address: string): boolean {
  const addresses = value.split(/[\s,;="[\]]+/);
  return addresses.some((each) => each === address || each.replace(/(\.\d+):\d+$/, '$1') === address);
}
