/*
 * TCP connections by hostname. Node's own `connect` abandons each address but the last after 250 ms, so it cannot reach
 * a distant server whose last address is unreachable. Here the attempts overlap.
 */
import { once } from 'node:events';
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import { callbackify } from 'node:util';
import { closedKind } from '../src/lib/outside/address-kind.ts';
import type { UrlRules } from '../src/lib/outside/url-rules.ts';
import { firstToOpen } from './first-to-open.ts';
import { resolveOutside } from './resolve-outside.ts';

/** RFC 8305, 5. */
const STAGGER_MS = 250;
/** Bounds the sockets that one hostname can cause. */
const ADDRESSES_MAX = 16;
export const CONNECT_MS = 20_000;
/** These only say that this host lacks a kind of address, such as IPv6. */
const NO_ROUTE = /^(?:ENETUNREACH|EADDRNOTAVAIL|EAFNOSUPPORT)$/;

/**
 * Connects to an allowed address of `host`, never through a proxy.
 * @param signal ends the attempt, but does not close the connection
 */
export async function dial(
  host: string,
  port: number,
  rules: UrlRules | null,
  signal: AbortSignal,
): Promise<Socket> {
  return await dialAny(await resolveOutside(host, port, rules, signal), port, signal);
}

/** Connects to the first of the addresses that answers. */
export async function dialAny(
  addresses: readonly string[],
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const attempts = alternating(addresses).map(
    (host) => (within: AbortSignal) => opened(connect({ host, port, noDelay: true }), 'connect', within),
  );
  try {
    return await firstToOpen(attempts, STAGGER_MS, (late) => late.destroy(), signal);
  } catch (failure) {
    signal.throwIfAborted();
    const errors = (failure as AggregateError).errors as readonly NodeJS.ErrnoException[];
    throw errors.find(({ code = '' }) => !NO_ROUTE.test(code)) ?? errors[0];
  }
}

/**
 * A `lookup` option for code that opens its own socket. If a hostname has several addresses, it finds the first that
 * answers, at the cost of an empty connection.
 */
export function answeringLookup(port: number): LookupFunction {
  const find = async (host: string): Promise<readonly string[]> => {
    const found = await resolveOutside(host, port, null);
    // Loopback answers or refuses at once, so Node's order of attempts is good enough.
    if (found.length === 1 || found.every((address) => closedKind(address) === 'loopback')) return found;
    using limit = connectLimit();
    const socket = await dialAny(found, port, limit.signal);
    const { remoteAddress } = socket;
    socket.destroy();
    return remoteAddress === undefined ? found : [remoteAddress];
  };
  const lookup = callbackify(find);
  return (host, { all }, done) =>
    lookup(host, (error, found) => {
      if (error !== null) return done(error, '');
      const [first = ''] = found;
      const each = found.map((address) => ({ address, family: isIP(address) }));
      return all === true ? done(null, each) : done(null, first, isIP(first));
    });
}

/** Waits until a socket is ready for use, and closes it otherwise. */
export async function opened<S extends Socket>(
  socket: S,
  event: 'connect' | 'secureConnect',
  signal: AbortSignal,
): Promise<S> {
  // An error must not end the process while the socket passes from one owner to the next.
  socket.on('error', () => {});
  try {
    await once(socket, event, { signal });
    // An earlier listener may have rejected the certificate.
    if (socket.errored !== null) throw socket.errored;
    return socket;
  } catch (error) {
    socket.destroy();
    throw signal.aborted ? signal.reason : error;
  }
}

/** A signal that aborts with `ETIMEDOUT`. */
export function connectLimit(ms: number = CONNECT_MS): Disposable & { readonly signal: AbortSignal } {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(timedOut()), ms);
  return { signal: limit.signal, [Symbol.dispose]: () => clearTimeout(timer) };
}

export function timedOut(): NodeJS.ErrnoException {
  return Object.assign(new Error('the connection timed out'), { code: 'ETIMEDOUT' });
}

/** Alternates between IPv6 and IPv4, beginning with the family that the system prefers. */
function alternating(addresses: readonly string[]): readonly string[] {
  const [first = [], second = []] = Map.groupBy(addresses, (address) => isIP(address)).values();
  return addresses.flatMap((_, at) => [first[at] ?? [], second[at] ?? []].flat()).slice(0, ADDRESSES_MAX);
}
