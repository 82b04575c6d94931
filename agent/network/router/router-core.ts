import type { DynoId, PeerId } from '../../../src/ids.ts';
import type { LoadSpread } from '../../../src/network/routing/load-spread.ts';
import type { CompressionBudget } from '../../../src/network/routing/compression/compression-budget.ts';
import type { GzipMemory } from '../../../src/network/routing/compression/gzip-memory.ts';
import type { ClientTls } from './clients/client-tls.ts';
import type { Counter } from '../../lib/counter.ts';
import type { Deadlines } from './io/deadlines.ts';
import type { DynoPools } from './dynos/dyno-pool.ts';
import type { Keepalives } from './dynos/keepalives.ts';
import type { DynoSessions } from './http2/dyno-sessions.ts';
import type { Inquiries } from './links/inquiries.ts';
import type { LogWriter } from './logs/log-writer.ts';
import type { PeerLinks } from './links/peer-links.ts';
import type { PortRoutes } from './ports/port-routes.ts';
import type { Proxies } from './clients/proxies.ts';
import type { ProxyWatch } from './clients/proxy-watch.ts';
import type { RequestCounters } from './logs/request-counters.ts';
import type { Listed } from './io/roster.ts';
import type { Routes } from './routes.ts';
import type { RouterSettings } from './settings.ts';
import type { Origins } from './gate/origins.ts';
import type { Passwords } from './gate/passwords.ts';
import type { BodyRoom } from './bodies/stored-body.ts';

/** A connection from a client or another router, tracked for graceful shutdown. */
export interface Connection extends Listed {
  /** Nothing is lost if it is closed now. */
  readonly isIdle: boolean;
  destroy(): void;
}

/** The parts of a router process that its connections share. */
export type RouterCore = {
  /** The agent's socket for connections to `RouteTable.passedNames`. */
  readonly passedPath: string;
  readonly settings: RouterSettings;
  readonly routes: Routes;
  readonly ports: PortRoutes;
  readonly pools: DynoPools;
  readonly keepalives: Keepalives;
  readonly bodyRoom: BodyRoom;
  readonly compression: CompressionBudget;
  readonly gzips: GzipMemory;
  readonly links: PeerLinks;
  readonly inquiries: Inquiries;
  readonly deadlines: Deadlines;
  /** Finer-grained deadlines, to detect an unresponsive far router quickly. */
  readonly silences: Deadlines;
  readonly clientTls: ClientTls;
  /** Client TLS handshakes in progress. */
  readonly handshakes: Set<Connection>;
  /** Open connections per client. See `clientOf`. */
  readonly callers: Counter<string>;
  readonly dynoSessions: DynoSessions;
  readonly requests: RequestCounters;
  readonly logs: LogWriter;
  readonly spread: LoadSpread;
  /** Reports to the agent that a connection to this dyno was refused or timed out. */
  readonly suspect: (dyno: DynoId, peer: PeerId) => void;
  /** Replaced when the agent sends a new list. */
  proxies: Proxies;
  origins: Origins;
  readonly passwords: Passwords;
  readonly proxyWatch: ProxyWatch;
  /** Set during shutdown. Connections then close after their current request. */
  isClosing: boolean;
};
