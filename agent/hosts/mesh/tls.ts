import { constants } from 'node:crypto';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, createSecureContext, type TLSSocket, TLSSocket as ServerSocket } from 'node:tls';
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import type {
  ComponentLogger,
  ConnectionEncrypter,
  MessageStream,
  PeerId as Libp2pPeerId,
  SecureConnectionOptions,
  SecuredConnection,
  StreamMuxerFactory,
  Upgrader,
} from '@libp2p/interface';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { cipherOptions } from '../../../outside/ciphers.ts';
import { asError } from '../../../src/errors.ts';
import { type HandshakeCertificate, makeCertificate, peerOfCertificate } from './certificate.ts';
import { type Identity, rawKeyOf } from './identity.ts';
import { SecureStream } from './secure-stream.ts';
import { StreamDuplex } from './stream-duplex.ts';

type Components = { readonly upgrader: Upgrader; readonly logger: ComponentLogger };

/** Private fields of a libp2p TCP connection. */
type TcpConnection = MessageStream & {
  readonly socket: Socket;
  readonly readBuffer: { readonly byteLength: number; subarray(): Uint8Array; consume(bytes: number): void };
};

/** The progress event of a dial whose other end has answered, and speaks TLS. */
export const TLS_AGREED = 'kith:tls-agreed';
const ALPN_NONE = 'libp2p';
// Disable session tickets: a resumed session would not present the certificate.
const VERSION = { minVersion: 'TLSv1.3', secureOptions: constants.SSL_OP_NO_TICKET } as const;

/**
 * Implements libp2p's TLS protocol with OpenSSL directly on the TCP socket. libp2p's module adds two JavaScript streams
 * (half the cost of a message) and creates a certificate per connection (half the cost of a link).
 * @see https://github.com/libp2p/specs/blob/master/tls/tls.md
 */
export async function nativeTls(
  identity: Identity,
): Promise<(components: Components) => ConnectionEncrypter> {
  const certificate = await makeCertificate(identity);
  return (components) => new NativeTls(components, certificate);
}

class NativeTls implements ConnectionEncrypter {
  readonly protocol = '/tls/1.0.0';
  readonly #components: Components;
  readonly #options: object;

  constructor(components: Components, certificate: HandshakeCertificate) {
    this.#components = components;
    this.#options = {
      secureContext: createSecureContext({ ...certificate, ...VERSION, ...cipherOptions() }),
      // Certificates are self-signed. `peerOf` verifies the peer's embedded signature instead.
      rejectUnauthorized: false,
    };
  }

  secureInbound(connection: MessageStream, options?: SecureConnectionOptions): Promise<SecuredConnection> {
    const muxers = this.#muxers(options);
    const ALPNCallback = ({ protocols }: { protocols: string[] }): string | undefined =>
      protocols.find((protocol) => muxers.has(protocol)) ?? protocols.find((one) => one === ALPN_NONE);
    const socket = new ServerSocket(below(connection), {
      ...this.#options,
      isServer: true,
      requestCert: true,
      ALPNCallback,
    });
    return secured(connection, socket, muxers, options);
  }

  secureOutbound(
    connection: MessageStream,
    options?: SecureConnectionOptions & { onProgress?(event: Event): void },
  ): Promise<SecuredConnection> {
    options?.onProgress?.(new Event(TLS_AGREED));
    const muxers = this.#muxers(options);
    const ALPNProtocols = [...muxers.keys(), ALPN_NONE];
    const socket = connect({ ...this.#options, socket: below(connection), ALPNProtocols });
    return secured(connection, socket, muxers, options);
  }

  /** Negotiating the muxer during the handshake saves two round trips. */
  #muxers(options: SecureConnectionOptions | undefined): ReadonlyMap<string, StreamMuxerFactory> {
    return options?.skipStreamMuxerNegotiation === true
      ? new Map()
      : this.#components.upgrader.getStreamMuxers();
  }
}

/** Returns the stream to run TLS on. A relayed connection has no socket and needs an adapter. */
function below(connection: MessageStream): Duplex {
  return isTcp(connection) ? takeSocket(connection) : new StreamDuplex(connection);
}

function isTcp(connection: MessageStream): connection is TcpConnection {
  return (connection as Partial<TcpConnection>).socket instanceof Socket;
}

/** Takes the socket from a libp2p connection and puts back any buffered, unread bytes. */
function takeSocket({ socket, readBuffer }: TcpConnection): Socket {
  socket.removeAllListeners('data');
  socket.pause();
  if (readBuffer.byteLength > 0) {
    socket.unshift(readBuffer.subarray().slice());
    readBuffer.consume(readBuffer.byteLength);
  }
  return socket;
}

/**
 * Waits for the handshake. Closes the connection and throws if the handshake fails or the peer is not the expected one.
 */
async function secured(
  connection: MessageStream,
  socket: TLSSocket,
  muxers: ReadonlyMap<string, StreamMuxerFactory>,
  options: SecureConnectionOptions | undefined,
): Promise<SecuredConnection> {
  if (isTcp(connection)) {
    const tcp = connection.socket;
    // Resetting a TCP handle that OpenSSL still holds crashes Node, so destroy the TLS socket first.
    tcp.resetAndDestroy = () => {
      socket.destroy();
      return tcp;
    };
  }
  const signal = options?.signal;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const onAbort = (): void => reject(new DOMException('The TLS handshake timed out', 'TimeoutError'));
  const onClose = (): void => reject(new Error('The connection closed during the TLS handshake'));
  signal?.addEventListener('abort', onAbort);
  socket.once('secure', resolve).once('close', onClose).on('error', reject);
  try {
    signal?.throwIfAborted();
    await promise;
    const remotePeer = peerOf(socket);
    if (options?.remotePeer?.equals(remotePeer) === false)
      throw new Error(`A different peer is listening at this address: "${remotePeer.toString()}"`);
    const streamMuxer = typeof socket.alpnProtocol === 'string' ? muxers.get(socket.alpnProtocol) : undefined;
    return {
      remotePeer,
      connection: new SecureStream(connection, socket),
      ...(streamMuxer === undefined ? {} : { streamMuxer }),
    };
  } catch (error) {
    socket.destroy();
    connection.abort(asError(error));
    throw error;
  } finally {
    signal?.removeEventListener('abort', onAbort);
    socket.off('close', onClose);
  }
}

function peerOf(socket: TLSSocket): Libp2pPeerId {
  const certificate = socket.getPeerX509Certificate();
  const peer = certificate === undefined ? null : peerOfCertificate(certificate);
  const raw = peer === null ? null : rawKeyOf(peer);
  if (raw === null) throw new Error('The remote certificate does not identify a peer');
  return peerIdFromPublicKey(publicKeyFromRaw(raw));
}
