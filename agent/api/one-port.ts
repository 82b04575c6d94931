import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { createSecureContext, TLSSocket } from 'node:tls';
import type { SecureContext } from 'node:tls';
import type { Logger } from 'pino';
import { cipherOptions } from '../../outside/ciphers.ts';
import { calledAddress } from '../../src/network/routing/choose-certificate.ts';

export type TlsPair = { readonly key: string; readonly cert: string };

const TLS_HANDSHAKE = 0x16;
const RENDEZVOUS = 0x30; // '0': the first byte of every attach secret, and of no HTTP method.
const LINK = 0x7b; // '{': the first byte of another cluster's greeting.
const FIRST_BYTE_WITHIN_MS = 30_000;

type Options = {
  /** Gets the server's name, or else the address at which the client arrived. */
  readonly tls: (called: string) => TlsPair | null;
  readonly onRendezvous: (socket: TLSSocket) => void;
  readonly onLink?: ((socket: TLSSocket) => void) | undefined;
  readonly log: Logger;
};

/**
 * Makes an HTTP server also accept TLS, attach sessions and links on the same port. The client's first byte selects the
 * protocol. TLS is refused until the peer has its certificate.
 */
export function serveOnePort(server: Server, { tls, onRendezvous, onLink, log }: Options): void {
  const [serveHttp] = server.listeners('connection');
  const context = secureContexts(tls, log);
  const onHttp = (socket: Socket): void => {
    serveHttp?.call(server, socket);
    socket.resume();
  };
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    peek(socket, log, (first) => {
      if (first !== TLS_HANDSHAKE) {
        onHttp(socket);
        return;
      }
      const secureContext = context(calledAddress(socket));
      if (secureContext === null) {
        socket.destroy();
        return;
      }
      const secure = new TLSSocket(socket, {
        isServer: true,
        secureContext,
        SNICallback: (name, done) => done(null, context(name) ?? secureContext),
        ALPNProtocols: ['http/1.1'],
      });
      peek(secure, log, (byte) => {
        if (byte === RENDEZVOUS) onRendezvous(secure);
        else if (byte === LINK && onLink !== undefined) onLink(secure);
        else onHttp(secure);
      });
    });
  });
}

/** Calls `then` with the first byte received, leaving the socket paused and the byte unread. */
function peek(socket: Socket, log: Logger, then: (first: number) => void): void {
  const onError = (err: Error): void => {
    log.debug({ err }, 'connection failed before its first request');
    socket.destroy();
  };
  const timer = setTimeout(() => socket.destroy(), FIRST_BYTE_WITHIN_MS);
  socket.on('error', onError);
  socket.once('close', () => clearTimeout(timer));
  socket.once('data', (chunk: Buffer) => {
    clearTimeout(timer);
    socket.pause();
    socket.unshift(chunk);
    // Keep the error listener for the TCP socket underneath TLS. The socket's next owner adds its own.
    then(chunk[0] ?? 0);
  });
}

/** Returns a getter that caches each certificate's secure context. It yields null without a usable certificate. */
function secureContexts(tls: Options['tls'], log: Logger): (called: string) => SecureContext | null {
  const known = new WeakMap<TlsPair, SecureContext | null>();
  return (called) => {
    const pair = tls(called);
    if (pair === null) return null;
    if (!known.has(pair)) known.set(pair, contextOf(pair, log));
    return known.get(pair) ?? null;
  };
}

function contextOf({ key, cert }: TlsPair, log: Logger): SecureContext | null {
  try {
    return createSecureContext({ key, cert, minVersion: 'TLSv1.2', ...cipherOptions() });
  } catch (err) {
    log.error({ err }, 'certificate cannot be used');
    return null;
  }
}
