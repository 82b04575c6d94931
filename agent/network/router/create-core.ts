import { join } from 'node:path';
import { CompressionBudget } from '../../../src/network/routing/compression/compression-budget.ts';
import { GzipMemory } from '../../../src/network/routing/compression/gzip-memory.ts';
import { LoadSpread } from '../../../src/network/routing/load-spread.ts';
import type { ListenOptions, RouterMessage } from './control/control.ts';
import { ClientTls } from './clients/client-tls.ts';
import { Counter } from '../../lib/counter.ts';
import { Deadlines } from './io/deadlines.ts';
import { DynoPools } from './dynos/dyno-pool.ts';
import { Keepalives } from './dynos/keepalives.ts';
import { DynoSessions } from './http2/dyno-sessions.ts';
import { Inquiries } from './links/inquiries.ts';
import { connectionsWithin, openFilesMax } from './io/open-files.ts';
import { PeerLinks } from './links/peer-links.ts';
import type { PeerTls } from './links/peer-tls.ts';
import { PortRoutes } from './ports/port-routes.ts';
import type { RouterCore } from './router-core.ts';
import { ProxyWatch } from './clients/proxy-watch.ts';
import { Proxies } from './clients/proxies.ts';
import { Routes } from './routes.ts';
import { DEFAULT_SETTINGS, type RouterSettings } from './settings.ts';
import { processSettings } from './workers/process-settings.ts';
import { Origins } from './gate/origins.ts';
import { Passwords } from './gate/passwords.ts';
import { BodyRoom } from './bodies/stored-body.ts';

type Parts = Pick<RouterCore, 'settings' | 'requests' | 'logs'> & {
  readonly dir: string;
  readonly tls: PeerTls;
  /** Sends a message to the agent. */
  readonly tell: (message: RouterMessage) => void;
};

/** This process's share of the limits. */
export function settingsOf(options: ListenOptions): RouterSettings {
  const settings = processSettings({ ...DEFAULT_SETTINGS, ...options.settings }, options.processes ?? 1);
  const clientConnectionsMax = Math.min(settings.clientConnectionsMax, connectionsWithin(openFilesMax()));
  return { ...settings, clientConnectionsMax };
}

export function createCore({ dir, tls, settings, requests, logs, tell }: Parts): RouterCore {
  const deadlines = new Deadlines(Math.min(500, settings.idleMs / 4, settings.firstByteMs / 4));
  const routes: Routes = new Routes(settings, (target) => links.isAvoided(target));
  const links = new PeerLinks({
    tls,
    relayPath: join(dir, 'router', 'relay.sock'),
    settings,
    deadlines,
    onBack: () => routes.wakeAll(),
  });
  const keepalives = new Keepalives(routes, logs, (app) => tell({ t: 'stray-bytes', app }));
  const core: RouterCore = {
    settings,
    routes,
    ports: new PortRoutes(routes),
    links,
    pools: new DynoPools(settings, (dyno) => keepalives.onStrayBytes(dyno)),
    keepalives,
    bodyRoom: new BodyRoom(join(dir, 'router'), settings),
    compression: new CompressionBudget(settings),
    gzips: new GzipMemory(),
    inquiries: new Inquiries(links, settings),
    clientTls: new ClientTls(() => routes.table),
    handshakes: new Set(),
    callers: new Counter(),
    dynoSessions: new DynoSessions(),
    deadlines,
    silences: new Deadlines(settings.askMs / 2),
    requests,
    logs,
    spread: new LoadSpread(),
    suspect: (dyno, peer) => tell({ t: 'suspect', dyno, peer }),
    proxies: new Proxies(null),
    origins: new Origins({}, []),
    passwords: new Passwords(),
    proxyWatch: new ProxyWatch((address) => tell({ t: 'proxy', address })),
    passedPath: join(dir, 'router', 'passed.sock'),
    isClosing: false,
  };
  routes.activity.start(core, (apps) => tell({ t: 'activity', apps }));
  return core;
}
