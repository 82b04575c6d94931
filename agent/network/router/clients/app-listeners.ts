/*
 * The ports on which clients reach apps: this host's own (`--http`, `--https`), and the cluster's, which come and go
 * with the route table. A port that stays is never touched, so a change fails no request.
 *
 * Every process closes its ports when it sees the table. Only the primary opens them, and passes them to its workers.
 */
import type { Server } from 'node:net';
import type { WebPortReport } from '../../../../src/interfaces/router.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { BACKLOG, portOf } from '../io/listen.ts';

const RETRY_MS = 5_000;

/** `near` and `secure` are the host's own ports. A number is one of the cluster's. */
export type AppListenerName = 'near' | 'secure' | number;

type Parts = {
  readonly own: Readonly<Record<'near' | 'secure', Server>>;
  readonly create: () => Server;
  readonly onOpen: (name: AppListenerName, server: Server) => void;
  readonly onReport: (report: WebPortReport) => void;
};

/** Where the host's own ports are, even while they are closed. */
export type OwnPorts = { readonly host: string; readonly near: number; readonly secure: number | null };

export class AppListeners {
  readonly #parts: Parts;
  readonly #servers = new Map<AppListenerName, Server>();
  readonly #failures = new Map<AppListenerName, string>();
  readonly #opening = new Set<AppListenerName>();
  /** Null in a worker, and until the primary has its sockets. */
  #own: OwnPorts | null = null;
  #table: Pick<RouteTable, 'webPorts' | 'isClosed'> = {};
  #retry: NodeJS.Timeout | undefined;
  #isEnded = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#servers.set('near', parts.own.near).set('secure', parts.own.secure);
  }

  get listening(): readonly (readonly [AppListenerName, Server])[] {
    return [...this.#servers].filter(([, server]) => server.listening);
  }

  get report(): WebPortReport {
    return {
      listening: this.listening.map(([, server]) => portOf(server)),
      failed: [...this.#failures].map(([name, code]) => ({ port: this.#portOf(name) ?? 0, code })),
    };
  }

  /** From now on, this process opens missing ports. */
  lead(own: OwnPorts): void {
    this.#own = own;
    this.#update();
  }

  /** Accepts connections on a socket of the primary, or of the previous router. */
  adopt(name: AppListenerName, inherited: Server): void {
    if (this.#isEnded || !this.#isWanted(name)) return void inherited.close();
    const server = this.#serverFor(name);
    if (server.listening) server.close();
    server.listen(inherited, BACKLOG);
  }

  follow({ webPorts = [], isClosed = false }: RouteTable): void {
    const { webPorts: before = [], isClosed: wasClosed = false } = this.#table;
    if (isClosed === wasClosed && webPorts.join() === before.join()) return;
    this.#table = { webPorts, isClosed };
    this.#update();
  }

  /** Stops accepting connections for good. Existing ones stay open. */
  close(): void {
    this.#isEnded = true;
    clearTimeout(this.#retry);
    for (const server of this.#servers.values()) server.close();
  }

  #update(): void {
    if (this.#isEnded) return;
    for (const [name, server] of this.#servers) {
      if (this.#isWanted(name)) continue;
      if (server.listening) server.close();
      this.#failures.delete(name);
      if (typeof name === 'number') this.#servers.delete(name);
    }
    if (this.#own === null) return;
    for (const name of ['near', 'secure', ...(this.#table.webPorts ?? [])] as const) {
      const port = this.#portOf(name);
      if (port !== null && this.#isWanted(name)) this.#open(name, this.#own.host, port);
    }
    if (this.#opening.size === 0) this.#parts.onReport(this.report);
  }

  #open(name: AppListenerName, host: string, port: number): void {
    const server = this.#serverFor(name);
    if (server.listening || this.#opening.has(name)) return;
    this.#opening.add(name);
    const settle = (error?: NodeJS.ErrnoException): void => {
      server.off('error', settle).off('listening', settle);
      this.#opening.delete(name);
      if (this.#isEnded || !this.#isWanted(name) || this.#servers.get(name) !== server) {
        server.close();
        return this.#update();
      }
      if (error === undefined) {
        this.#failures.delete(name);
        this.#parts.onOpen(name, server);
      } else {
        this.#failures.set(name, error.code ?? error.message);
        clearTimeout(this.#retry);
        this.#retry = setTimeout(() => this.#update(), RETRY_MS);
      }
      if (this.#opening.size === 0) this.#parts.onReport(this.report);
    };
    server.on('error', settle).on('listening', settle).listen({ host, port, backlog: BACKLOG });
  }

  #serverFor(name: AppListenerName): Server {
    // An error while accepting affects only one connection.
    const server = this.#servers.get(name) ?? this.#parts.create().on('error', () => {});
    this.#servers.set(name, server);
    return server;
  }

  #isWanted(name: AppListenerName): boolean {
    const { webPorts = [], isClosed = false } = this.#table;
    if (isClosed || typeof name === 'string') return !isClosed;
    return webPorts.includes(name) && name !== this.#own?.near && name !== this.#own?.secure;
  }

  #portOf(name: AppListenerName): number | null {
    return typeof name === 'number' ? name : (this.#own?.[name] ?? null);
  }
}
