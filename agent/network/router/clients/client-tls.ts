import { constants } from 'node:crypto';
import { PassThrough, type Duplex } from 'node:stream';
import { createSecureContext, TLSSocket, type SecureContext } from 'node:tls';
import { cipherOptions } from '../../../../outside/ciphers.ts';
import type { AppId, CertId } from '../../../../src/ids.ts';
import {
  calledAddress,
  chooseCertificate,
  ifCovering,
  type CertTable,
  type ServedCert,
} from '../../../../src/network/routing/choose-certificate.ts';
import { hostName, matchHostname } from '../../../../src/network/routing/match-hostname.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';

// Renegotiation is not needed and would let clients trigger expensive work.
const PROTOCOL = {
  minVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  ...cipherOptions(),
} as const;
const ALPN = ['h2', 'http/1.1'];
const NO_CERTS: CertTable = { certs: {}, ofDomains: {}, ofApps: {}, fallback: null };

/**
 * Terminates TLS for clients and selects certificates by SNI. A new table applies to later handshakes and does not
 * affect open connections.
 */
export class ClientTls {
  readonly #routes: () => RouteTable | null;
  #table = NO_CERTS;
  /** Created on first use and keyed by certificate PEM. */
  #contexts = new Map<string, SecureContext | null>();
  #fallback = createSecureContext(PROTOCOL);
  /** Handshakes waiting for the first certificate table. Null once it has arrived. */
  #early: Set<() => void> | null = new Set();
  /** Handshakes waiting for an app's certificate, which the agent is still issuing. */
  readonly #awaitingIssue = new Map<TLSSocket, () => void>();

  constructor(routes: () => RouteTable | null) {
    this.#routes = routes;
  }

  /** Includes the keys that were kept from earlier tables. */
  get table(): CertTable {
    return this.#table;
  }

  setCerts(table: CertTable): void {
    const certs = Object.entries(table.certs) as [CertId, ServedCert][];
    const known = this.#table.certs;
    const kept = certs.map(([id, cert]) => [id, withKey(cert, known[id])] as const);
    const ofApps = table.isIssuing === true ? { ...this.#table.ofApps, ...table.ofApps } : table.ofApps;
    this.#table = { ...table, ofApps, certs: Object.fromEntries(kept) };
    const used = [
      ...kept.map(([, { cert }]) => cert),
      ...Object.values(ofApps).map(({ cert }) => cert),
      ...Object.values(table.local ?? {}).map(({ cert }) => cert),
      table.ofCluster?.cert,
    ];
    const stays = new Set(used);
    for (const cert of this.#contexts.keys()) if (!stays.has(cert)) this.#contexts.delete(cert);
    this.#fallback = contextOf(table.fallback) ?? createSecureContext(PROTOCOL);
    const early = this.#early ?? [];
    this.#early = null;
    for (const begin of early) begin();
    const awaiting = [...this.#awaitingIssue.values()];
    this.#awaitingIssue.clear();
    for (const choose of awaiting) choose();
  }

  /** Calls `begin` once certificates are available, possibly right away. Returns a cancel function. */
  whenReady(begin: () => void): () => void {
    this.#early?.add(begin);
    if (this.#early === null) begin();
    return () => this.#early?.delete(begin);
  }

  /** Starts a server-side handshake. The socket's first bytes must still be unread. */
  wrap(
    socket: Duplex & { readonly localAddress?: string | undefined },
    protocols: string[] = ALPN,
  ): TLSSocket {
    const secure: TLSSocket = new TLSSocket(socket, {
      isServer: true,
      secureContext: this.#localOf(calledAddress(socket)) ?? this.#fallback,
      SNICallback: (name, done) => this.#choose(secure, name, (context) => done(null, context)),
      ALPNProtocols: protocols,
    });
    return secure;
  }

  /** Waits rather than present a certificate that the client would reject. The limits on handshakes bound the wait. */
  #choose(secure: TLSSocket, name: string, use: (context: SecureContext) => void): void {
    const context = this.#contextFor(name);
    if (context !== null || this.#table.isIssuing !== true) return use(context ?? this.#fallback);
    this.#awaitingIssue.set(secure, () => this.#choose(secure, name, use));
    secure.once('close', () => this.#awaitingIssue.delete(secure));
  }

  #contextFor(serverName: string): SecureContext | null {
    const name = hostName(serverName);
    const routes = this.#routes();
    const app = routes === null ? null : matchHostname(routes, name);
    const ofCluster =
      this.#context(ifCovering(this.#table.ofCluster, name) ?? undefined) ?? this.#localOf(name);
    if (app === null) return ofCluster;
    const id = chooseCertificate(this.#table, app, name);
    return (id === null ? null : this.#context(this.#table.certs[id])) ?? ofCluster ?? this.#ownOf(app);
  }

  #localOf(name: string): SecureContext | null {
    const { local = {} } = this.#table;
    return Object.hasOwn(local, name) ? this.#context(local[name]) : null;
  }

  #ownOf(app: AppId): SecureContext | null {
    return Object.hasOwn(this.#table.ofApps, app) ? this.#context(this.#table.ofApps[app]) : null;
  }

  #context(pair: Pick<ServedCert, 'cert' | 'key'> | undefined): SecureContext | null {
    if (pair === undefined || pair.key === null) return null;
    const known = this.#contexts.get(pair.cert);
    if (known !== undefined) return known;
    const context = contextOf({ cert: pair.cert, key: pair.key });
    this.#contexts.set(pair.cert, context);
    return context;
  }
}

/** A renewal can arrive before the data key that opens it. The former certificate serves until then. */
function withKey(cert: ServedCert, known: ServedCert | undefined): ServedCert {
  return cert.key === null && known?.app === cert.app ? known : cert;
}

/**
 * Returns null if OpenSSL rejects the pair. The agent validates certificates before storing them, but may use a
 * different OpenSSL version.
 */
function contextOf(pair: { readonly cert: string; readonly key: string } | null): SecureContext | null {
  if (pair === null) return null;
  try {
    const secureContext = createSecureContext({ ...pair, ...PROTOCOL });
    // Node enables ALPN on a context only when a socket starts with it. A client that must repeat its hello with another
    // key share negotiates with the context chosen by SNI, and would not get HTTP/2.
    new TLSSocket(new PassThrough(), { isServer: true, secureContext, ALPNProtocols: ALPN }).destroy();
    return secureContext;
  } catch {
    console.error('Ignoring a TLS certificate that OpenSSL cannot load');
    return null;
  }
}
