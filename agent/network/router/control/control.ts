import type { AppId, DynoId, PeerId } from '../../../../src/ids.ts';
import type { RouterCounts } from '../../../../src/monitoring/metrics/request-counts.ts';
import type { CertTable } from '../../../../src/network/routing/choose-certificate.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { PortReport, WebPortReport } from '../../../../src/interfaces/router.ts';
import type { PublishedReport } from '../../../../src/network/routing/published/report-types.ts';
import type { LogBatch } from '../logs/log-buffer.ts';
import type { RouterSettings } from '../settings.ts';
import type { PageTable } from '../../../../src/network/routing/custom-pages.ts';
import type { StopOrder } from '../../../../src/network/routing/stop-request.ts';

/** Where a router process listens. Passed as JSON in the argument after DIR. */
export type ListenOptions = {
  readonly host: string;
  readonly port: number;
  /** Optional second port, for browsers' default HTTPS port. Both ports accept plain HTTP and TLS. */
  readonly httpsPort: number | null;
  readonly proxyHost: string;
  /** Ports that the user has not chosen. If another program has taken one, the router picks a free one instead. */
  readonly movablePorts?: readonly number[];
  readonly proxyPort: number;
  /** See workers/workers.ts. Defaults to 1. */
  readonly processes?: number;
  readonly settings?: Partial<RouterSettings>;
};

/** Messages from the agent on the control socket, one JSON record per line. */
export type AgentMessage =
  /** `keys`: raw Ed25519 keys (hex) of the table's members, so that the router need not decode ids. */
  | {
      readonly t: 'table';
      readonly n: number;
      readonly table: RouteTable;
      readonly keys: Readonly<Record<string, PeerId>>;
    }
  /** Holds private keys: see `CertTable`. */
  | { readonly t: 'certs'; readonly table: CertTable }
  | { readonly t: 'pages'; readonly table: PageTable }
  /** See `Proxies`. */
  | { readonly t: 'proxies'; readonly ranges: readonly string[] | null }
  | { readonly t: 'count' }
  | { readonly t: 'end-order'; readonly id: string }
  /** From now on, log lines may come as in packed-lines.ts instead of as `logs` messages. */
  | { readonly t: 'pack-logs' }
  /** See agent-watch.ts. */
  | { readonly t: 'watch'; readonly pid: number }
  | { readonly t: 'drain'; readonly n: number; readonly dyno: DynoId; readonly isUrgent?: boolean }
  /** See succession.ts. The router closes the connection afterwards, whether or not it was replaced. */
  | { readonly t: 'replace'; readonly node: string; readonly args: readonly string[] }
  /** From a replaced primary to its workers. */
  | { readonly t: 'retire' }
  | { readonly t: 'shutdown'; readonly graceMs: number };

/** A message that replaces the previous one of its kind. Successors and new workers need the latest of each. */
export type StateMessage = Extract<AgentMessage, { t: 'table' | 'certs' | 'pages' | 'proxies' }>;

export function isState(message: AgentMessage): message is StateMessage {
  return message.t === 'table' || message.t === 'certs' || message.t === 'pages' || message.t === 'proxies';
}

/** Messages from the router. The first is `hello`, or `failed` if the router is about to exit. */
export type RouterMessage =
  | {
      readonly t: 'hello';
      readonly pid: number;
      /** See `ROUTER_BUILD`. */
      readonly build: string;
      readonly processes: number;
      readonly httpPort: number;
      readonly httpsPort: number | null;
      readonly proxyPort: number;
    }
  | { readonly t: 'failed'; readonly message: string; readonly hint: string }
  /** The router is now using table `n`. */
  | { readonly t: 'served'; readonly n: number }
  | { readonly t: 'drained'; readonly n: number }
  | { readonly t: 'counts'; readonly counts: RouterCounts }
  | { readonly t: 'suspect'; readonly dyno: DynoId; readonly peer: PeerId }
  /** Repeated for each new agent, until one answers with `end-order`. */
  | { readonly t: 'stop-order'; readonly order: StopOrder }
  /** See `Activity`. */
  | { readonly t: 'activity'; readonly apps: readonly AppId[] }
  /** See `Keepalives`. */
  | { readonly t: 'stray-bytes'; readonly app: AppId }
  /** See `ProxyWatch`. */
  | { readonly t: 'proxy'; readonly address: string }
  | ({ readonly t: 'ports' } & PortReport)
  | ({ readonly t: 'web-ports' } & WebPortReport)
  | { readonly t: 'published'; readonly report: PublishedReport }
  | ({ readonly t: 'logs' } & LogBatch);
