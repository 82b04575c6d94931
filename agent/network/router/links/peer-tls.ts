import { constants } from 'node:crypto';
import { readFileSync } from 'node:fs';
import {
  createSecureContext,
  type ConnectionOptions,
  type SecureContext,
  type TlsOptions,
  type TLSSocket,
} from 'node:tls';
import { cipherOptions } from '../../../../outside/ciphers.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { certificatePath, rawKeyOf, readPeerKey } from './identity.ts';

// Disable session tickets: a resumed session would not present the certificate.
const PROTOCOL = { minVersion: 'TLSv1.3', secureOptions: constants.SSL_OP_NO_TICKET } as const;

/**
 * Mutual TLS between routers. Certificates are self-signed, so OpenSSL's chain verification is ignored. The handshake
 * proves that the remote side holds the certificate's key, and `peerOf` checks that the key is a member's.
 */
export class PeerTls {
  readonly #identity: { readonly key: string; readonly cert: string };
  readonly #context: SecureContext;
  /** Members by raw public key (hex). */
  #members: ReadonlyMap<string, PeerId> = new Map();

  constructor(dir: string) {
    this.#identity = {
      key: readPeerKey(dir).export({ format: 'pem', type: 'pkcs8' }).toString(),
      cert: readFileSync(certificatePath(dir), 'utf8'),
    };
    this.#context = createSecureContext({ ...this.#identity, ...PROTOCOL, ...cipherOptions() });
  }

  /** @param keys members by raw Ed25519 public key (hex) */
  setMembers(keys: Readonly<Record<string, PeerId>>): void {
    this.#members = new Map(Object.entries(keys));
  }

  /** The member at the other end; null for a stranger. */
  peerOf(socket: TLSSocket): PeerId | null {
    const key = rawKeyOf(socket.getPeerX509Certificate());
    return key === null ? null : (this.#members.get(key) ?? null);
  }

  serverOptions(): TlsOptions {
    return {
      ...this.#identity,
      ...PROTOCOL,
      ...cipherOptions(),
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: 10_000,
      allowHalfOpen: true,
      noDelay: true,
    };
  }

  clientOptions(): ConnectionOptions {
    return {
      secureContext: this.#context,
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    };
  }
}
