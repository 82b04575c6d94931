import type { AppId, DynoId, PeerId } from '../ids.ts';
import type { RouterCounts } from '../monitoring/metrics/request-counts.ts';
import type { PublishedReport } from '../network/routing/published/report-types.ts';
import type { CertTable } from '../network/routing/choose-certificate.ts';
import type { RouteTable } from '../network/routing/table.ts';
import type { PageTable } from '../network/routing/custom-pages.ts';
import type { StopOrder } from '../network/routing/stop-request.ts';

/** A `heroku[router]` line for an app's log. */
export type RouterLog = { readonly app: AppId; readonly timeUs: number; readonly text: string };

/** The internal ports in `RouteTable.ports` that the router listens on, and why the others failed. */
export type PortReport = {
  readonly listening: readonly number[];
  readonly failed: readonly { readonly number: number; readonly reason: string }[];
  /** The port that the router listens on for each key of `RouteTable.services`. Absent if there is none. */
  readonly services?: Readonly<Record<string, number>> | undefined;
};

/** The ports for apps that the router listens on, and the system's error code for those that it cannot open. */
export type WebPortReport = {
  readonly listening: readonly number[];
  readonly failed: readonly { readonly port: number; readonly code: string }[];
};

/** A proxy in front of this router whose forwarding headers are not trusted. */
export type UntrustedProxy = { readonly address: string; /** Wall-clock ms. */ readonly atMs: number };

/** The orders that keep this host from running volumes. See `src/peer/leases/stop-orders.ts`. */
export interface StopOrders {
  readonly all: readonly StopOrder[];
  add(order: StopOrder): Promise<void>;
  end(order: StopOrder): Promise<void>;
  onChange(handler: () => void): void;
}

/** Controls the router process, which outlives the agent. */
export interface RouterHandle extends AsyncDisposable {
  /** Accepts both HTTP and TLS. */
  readonly httpPort: number;
  /** An optional second port that behaves like `httpPort`. */
  readonly httpsPort: number | null;
  /** Empty until the router reports. */
  readonly webPorts: WebPortReport;
  /** Mutual TLS listener for other peers' routers. */
  readonly proxyPort: number;
  /** The untrusted proxy last seen on this host or in a private network. */
  readonly untrustedProxy: UntrustedProxy | null;
  /** Null until the router reports on its published ports. */
  readonly published: PublishedReport | null;
  /** Calls `handler` after each report on `published`. */
  onPublished(handler: () => void): void;
  /** The router of another version is still serving, because this version's router did not start. */
  readonly hasFailedReplacement: boolean;
  readonly stopOrders: StopOrders;
  /** Resolves once the router is using the table. */
  setTable(table: RouteTable): Promise<void>;
  /** Sets the TLS certificates. They are sent again if the router restarts. */
  setCerts(table: CertTable): void;
  /** Sets the apps' maintenance and error pages. */
  setPages(table: PageTable): void;
  /** The requests counted so far. Null if the router does not answer in time. */
  counts(): Promise<RouterCounts | null>;
  onLog(handler: (log: RouterLog) => void): void;
  /** Reports log lines that were dropped because the agent was down or slow. */
  onLostLogs(handler: (app: AppId, count: number) => void): void;
  /** These apps of `RouteTable.sleepers` have requests or connections. */
  onActivity(handler: (apps: readonly AppId[]) => void): void;
  /** A local dyno of this app sent bytes that belong to no response. Repeated with each table that still allows reuse. */
  onStrayBytes(handler: (app: AppId) => void): void;
  /** A connection to this dyno was refused or timed out. */
  onSuspect(handler: (dyno: DynoId, peer: PeerId) => void): void;
  /** Calls `handler` with the latest report, if any, and after each change. */
  onPorts(handler: (report: PortReport) => void): void;
  /** Calls `handler` after `webPorts` has changed. */
  onWebPorts(handler: () => void): void;
  /** Resolves when the router has no requests in flight to this local dyno. With `isUrgent`, it ends streams. */
  drained(dyno: DynoId, signal: AbortSignal, isUrgent?: boolean): Promise<void>;
  /** Waits up to `graceMs` for requests to finish, then stops the router. Disposing the handle leaves it running. */
  shutdown(graceMs: number): Promise<void>;
}
