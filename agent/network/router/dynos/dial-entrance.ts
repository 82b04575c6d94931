import { isIP, type Socket } from 'node:net';
import { connect, createSecureContext, type SecureContext } from 'node:tls';
import { cipherOptions } from '../../../../outside/ciphers.ts';
import type { Entrance } from '../../../../src/network/routing/entrance.ts';
import { Wire } from '../io/wire.ts';
import type { Failure } from '../requests/failures.ts';
import { connectDyno } from './dyno-connect.ts';

export type Dialling = {
  readonly host: string;
  readonly entrances: readonly Entrance[];
  /** For each connection, and for each handshake. */
  readonly withinMs: number;
  /** The dyno's ports that have answered a handshake in plain text. */
  readonly plainPorts: Set<number>;
};

/** `why` is for the app's log. */
export type Refusal = { readonly failure: Failure; readonly why: string };

/** OpenSSL's errors for an answer that is not a TLS record. */
const NOT_TLS = /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/;

let secureContext: SecureContext | undefined;

/**
 * Like `dialDyno`, for a dyno with TLS or several web ports. Calls `done` once, and never synchronously.
 * @param first the entrance to try before those of `dialling`
 * @returns a function that cancels without calling `done`
 */
export function dialEntrance(
  first: Entrance,
  dialling: Dialling,
  done: (result: Wire | Refusal) => void,
): () => void {
  const {
    host,
    entrances: [next, ...rest],
    withinMs,
    plainPorts,
  } = dialling;
  const { port, protocol, serverName } = first;
  const onHandshake = (result: Socket | string): void => {
    if (typeof result !== 'string') return done(new Wire(result));
    if (protocol !== 'auto' || result.includes('ALERT'))
      return done({ failure: 'closed', why: `TLS for ${serverName} failed on port ${port}: ${result}` });
    // A server that is silent or hangs up may only be busy, so the next connection tries TLS again.
    if (NOT_TLS.test(result)) plainPorts.add(port);
    stop = dialEntrance({ ...first, protocol: 'http' }, dialling, done);
  };
  let stop = connectDyno({ host, port }, withinMs, (result) => {
    if (result === 'refused' && next !== undefined)
      stop = dialEntrance(next, { ...dialling, entrances: rest }, done);
    else if (typeof result === 'string')
      done({ failure: result, why: `Cannot connect to port ${port}: ${result}` });
    else if (protocol === 'http' || (protocol === 'auto' && plainPorts.has(port))) done(new Wire(result));
    else stop = shakeHands(result, serverName, withinMs, onHandshake);
  });
  return () => stop();
}

/** Accepts any certificate, because the connection never leaves the host. A failure is an error code. */
function shakeHands(
  socket: Socket,
  name: string,
  withinMs: number,
  done: (result: Socket | string) => void,
): () => void {
  const secure = connect({
    socket,
    secureContext: (secureContext ??= createSecureContext({ ca: [], ...cipherOptions() })),
    rejectUnauthorized: false,
    ALPNProtocols: ['http/1.1'],
    ...(isIP(name) === 0 && /^[\w.-]{1,253}$/.test(name) ? { servername: name } : {}),
  });
  let isSettled = false;
  const settle = (result: Socket | string | null): void => {
    if (isSettled) return;
    isSettled = true;
    clearTimeout(timer);
    if (result !== secure) secure.destroy();
    if (result !== null) done(result);
  };
  const timer = setTimeout(settle, withinMs, 'ETIMEDOUT');
  secure.once('secureConnect', () => settle(secure));
  secure.on('error', ({ code = 'EPROTO' }: NodeJS.ErrnoException) => settle(code));
  return () => settle(null);
}
