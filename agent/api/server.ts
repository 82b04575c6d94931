/*
 * The API server. `agent/api/one-port.ts` detects a connection's protocol. `agent/api/dispatch.ts` authenticates and
 * authorizes each request (see `src/api/access.ts`), then passes it to the git server or to a handler in
 * `agent/api/resources/`. Endpoints and resource types are declared in `src/api/`, which the CLI also uses.
 */
import { chmod, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { RequestListener, Server, ServerOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { TLSSocket } from 'node:tls';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { localUser } from '../../src/api/access.ts';
import type { ClientAs } from '../../src/interfaces/client-as.ts';
import type { GitServer } from '../../src/interfaces/builds.ts';
import { DISTRIBUTION_ROUTES } from './registry/distribution.ts';
import { Pushes } from './registry/pushes.ts';
import { listenOrMove } from '../lib/processes/listen-or-move.ts';
import { Tasks } from '../lib/waiting/tasks.ts';
import type { Api, ApiServices } from './api.ts';
import { AttachSessions } from './attach-sessions.ts';
import { isAttachUpgrade } from './attach-upgrade.ts';
import { BuildJobs } from './build-jobs.ts';
import { DownloadLinks } from './dashboard/download-links.ts';
import { SignIns } from './dashboard/sign-ins.ts';
import { Dispatcher } from './dispatch.ts';
import type { Door } from './dispatch.ts';
import { Installs } from './installs/installs.ts';
import { DataSizes } from './inventory/data-sizes.ts';
import { TargetLookups } from './inventory/target-lookups.ts';
import { TagChecks } from './updates/tag-checks.ts';
import { LogSessions } from './log-sessions.ts';
import { serveOnePort } from './one-port.ts';
import type { TlsPair } from './one-port.ts';
import { serveRendezvous } from './rendezvous.ts';
import { OpenStreams } from './open-streams.ts';
import { ALL_ROUTES } from './resources/all-routes.ts';
import type { PeerSourcesParts } from './peer-sources.ts';
import { Challenges } from './sign-in/challenges.ts';
import { UserPasswords } from './sign-in/user-passwords.ts';
import { SlugUploads } from './slug-uploads.ts';
import { Sources } from './sources.ts';
import { serveTunnels } from './tunnel/at-site.ts';
import { TrackedServer } from './tracked-server.ts';
import { PackageUpgrades } from './installs/package-upgrades.ts';
import { BegunActs } from './begun-acts.ts';

export type ApiOptions = ApiServices & {
  /** Requests wait for this. The port opens earlier, because the peer announces it when it starts. */
  readonly started?: Promise<void>;
  readonly git: GitServer;
  /** For finding source archives on other peers, and reporting wrong passwords. Omit it if there are no other peers. */
  readonly peerSources?: PeerSourcesParts;
  readonly listen: { readonly host: string; readonly port: number; readonly isMovable?: boolean };
  /** `DIR/kith.sock`. Requests on this socket need no token. */
  readonly socketPath: string;
  /** The peer's certificate, as PEM. TLS is refused while this returns null. */
  readonly tls: (called: string) => TlsPair | null;
  /** Whether to answer requests from this address. Links of sites prove themselves, and may come from anywhere. */
  readonly admits?: (address: string) => boolean;
  /** Takes a connection from a site or an office. */
  readonly onLink?: (socket: TLSSocket) => void;
  readonly localRoot?: () => string | null;
  readonly localUrl?: (app: App) => string | null;
  readonly bestUrl?: (app: App) => string;
  readonly hostDomain?: string | null;
  readonly tagChecks?: TagChecks;
  readonly takesUpgrades?: boolean;
};

export type ApiServer = { readonly port: number; readonly clientAs: ClientAs } & AsyncDisposable;

const SERVER_OPTIONS: ServerOptions = {
  // The Heroku CLI's Request-Id header alone grows to 7 KB.
  maxHeaderSize: 32 * 1024,
  headersTimeout: 30_000,
  // Pushes and source uploads may take any time. JSON bodies have a separate timeout.
  requestTimeout: 0,
  keepAliveTimeout: 65_000,
  shouldUpgradeCallback: isAttachUpgrade,
};

/**
 * Serves the Platform API, git, log streams and attach sessions on one port (HTTP and TLS) and on the local socket.
 * Disposing ends streams cleanly, waits briefly for requests in flight, then closes.
 */
export async function openApi(options: ApiOptions): Promise<ApiServer> {
  const { localPeer, blobs, builds, log, listen } = options;
  const closing = new AbortController();
  const attachSessions = new AttachSessions();
  const logSessions = new LogSessions();
  const openStreams = new OpenStreams(localPeer);
  const sources = new Sources(blobs, localPeer, options.peerSources ?? null, (err) =>
    log.error({ err }, 'failed to remove source archive'),
  );
  const slugUploads = new SlugUploads();
  const pushes = new Pushes(blobs);
  const tasks = new Tasks(log);
  const api: Api = {
    ...options,
    tasks,
    localUrl: options.localUrl ?? (() => null),
    localRoot: options.localRoot ?? (() => null),
    bestUrl: options.bestUrl ?? options.webUrl,
    hostDomain: options.hostDomain ?? null,
    attachSessions,
    buildJobs: new BuildJobs(builds, options.releases, closing.signal),
    installs: new Installs({
      dir: resolve(options.socketPath, '..', 'installs'),
      apiUrl: () => fallbackUrl(),
      sources,
      openStreams,
      tasks,
      log,
      closing: closing.signal,
    }),
    logSessions,
    openStreams,
    begunActs: new BegunActs(),
    steadyWatches: new Map(),
    downloadLinks: new DownloadLinks(),
    tagChecks: options.tagChecks ?? new TagChecks({ images: options.images, tasks, closing: closing.signal }),
    signIns: new SignIns(),
    sources,
    slugUploads,
    pushes,
    packageUpgrades: new PackageUpgrades({
      dir: resolve(options.socketPath, '..', 'upgrade-package'),
      isAllowed: options.takesUpgrades ?? false,
      apiUrl: () => fallbackUrl(),
      closing: closing.signal,
    }),
    passwords: new UserPasswords({
      attemptsPath: resolve(options.socketPath, '..', 'sign-in-attempts.json'),
      localPeer,
      peers: options.peerSources,
      log,
      closing: closing.signal,
    }),
    challenges: new Challenges(),
    dataSizes: new DataSizes(options),
    targetLookups: new TargetLookups(log),
    closing: closing.signal,
  };
  const dispatcher = new Dispatcher(api, options.git, [...ALL_ROUTES, ...DISTRIBUTION_ROUTES]);
  // A closing server no longer reports its port, but still finishes requests.
  let port = listen.port;
  const fallbackUrl = (): string => `http://${reachable(listen.host)}:${port}`;
  const serve = (door: Door): RequestListener => {
    return (message, response) => {
      tasks.run('request', async () => {
        await options.started;
        if (!response.destroyed) await dispatcher.handle(message, response, door);
      });
    };
  };
  const network = createServer(
    SERVER_OPTIONS,
    serve({ user: null, fallbackUrl, admits: options.admits, tls: options.tls }),
  );
  const local = createServer(SERVER_OPTIONS, serve({ user: localUser(hostname()), fallbackUrl }));
  serveTunnels(api, (caller) => createServer(SERVER_OPTIONS, serve({ user: null, caller, fallbackUrl })));
  serveOnePort(network, {
    tls: options.tls,
    onLink: options.onLink,
    onRendezvous: (socket) => serveRendezvous(attachSessions, socket),
    log,
  });
  const servers = [
    new TrackedServer(network, attachSessions, log),
    new TrackedServer(local, attachSessions, log),
  ] as const;

  let closed: Promise<void> | null = null;
  const close = async (): Promise<void> => {
    closing.abort();
    for (const part of [attachSessions, logSessions, openStreams, sources, slugUploads, pushes])
      part[Symbol.dispose]();
    await Promise.all(servers.map((server) => server.close()));
    await rm(options.socketPath, { force: true });
  };
  try {
    await listenOrMove(port, listen.isMovable === true, (tried) =>
      servers[0].listen({ host: listen.host, port: tried }),
    );
    port = portOf(network);
    await rm(options.socketPath, { force: true });
    await servers[1].listen({ path: options.socketPath });
    await chmod(options.socketPath, 0o600);
  } catch (error) {
    await Promise.all(servers.map((server) => server.close()));
    throw error;
  }
  log.info({ host: listen.host, port, socket: options.socketPath }, 'api listening');
  const clientAs: ClientAs = async (caller) =>
    (await import('./client-as.ts')).clientAs(api, ALL_ROUTES, fallbackUrl(), caller);
  return { port, clientAs, [Symbol.asyncDispose]: () => (closed ??= close()) };
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}

/** An address that a client on this host can connect to. Wildcard addresses become loopback. */
function reachable(host: string): string {
  if (host === '0.0.0.0' || host === '::' || host === '') return '127.0.0.1';
  return host.includes(':') ? `[${host}]` : host;
}
