import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Logger } from 'pino';
import type { z } from 'zod';
import type { Images } from '../../src/interfaces/images.ts';
import type { Backups } from '../../src/interfaces/backups.ts';
import type { Histories } from '../../src/interfaces/history.ts';
import type { ImageServers } from '../../src/interfaces/image-servers.ts';
import type { KeptData } from '../../src/interfaces/kept-data.ts';
import type { FileBrowser } from '../../src/interfaces/file-browser.ts';
import type { AppId, OpId } from '../../src/ids.ts';
import type { Outages } from '../../src/interfaces/outages.ts';
import type { Metrics } from '../../src/interfaces/metrics.ts';
import type { Heartbeats, Notifications } from '../../src/interfaces/notifications.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Command, CommandContext } from '../../src/ledger/command.ts';
import type { View } from '../../src/ledger/view.ts';
import {
  isAllowed,
  mustBeAllowed,
  mustBeInScope,
  mustFindAppFor,
  mustHaveRole,
  visibleApps,
} from '../../src/api/access.ts';
import type { Caller } from '../../src/api/access.ts';
import { mustFindApp } from '../../src/api/app.ts';
import type { Permission } from '../../src/rights.ts';
import { entryOf, grantOf } from '../../src/api/people/grant.ts';
import type { Entry, Grant } from '../../src/api/people/grant.ts';
import { uuidOf } from '../../src/lib/names/uuids.ts';
import { parseParams } from '../../src/api/parse-params.ts';
import { headerSafe, pageOf, parseRange } from '../../src/api/range.ts';
import type { Rangeable } from '../../src/api/range.ts';
import { closeSignal } from '../lib/waiting/close-signal.ts';
import type { Pushes } from './registry/pushes.ts';
import type { Addons } from '../../src/interfaces/addons.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { Builds, ClusterBuilds } from '../../src/interfaces/builds.ts';
import type { Jobs } from '../../src/interfaces/jobs.ts';
import type { LocalPeer, PeerStatus } from '../../src/interfaces/local-peer.ts';
import type { Releases } from '../../src/interfaces/releases.ts';
import type { Repositories } from '../../src/interfaces/repositories.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { Servers } from '../../src/interfaces/servers.ts';
import type { SiteLinks } from '../../src/interfaces/site-links.ts';
import type { LocalStack } from '../../src/interfaces/stack.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { AttachSessions } from './attach-sessions.ts';
import { parseJson } from './body.ts';
import type { BuildJobs } from './build-jobs.ts';
import type { DownloadLinks } from './dashboard/download-links.ts';
import type { SignIns } from './dashboard/sign-ins.ts';
import type { Installs } from './installs/installs.ts';
import type { DataSizes } from './inventory/data-sizes.ts';
import type { TargetLookups } from './inventory/target-lookups.ts';
import type { TagChecks } from './updates/tag-checks.ts';
import type { LogSessions } from './log-sessions.ts';
import type { Reply } from './reply.ts';
import type { Challenges } from './sign-in/challenges.ts';
import type { UserPasswords } from './sign-in/user-passwords.ts';
import type { SlugUploads } from './slug-uploads.ts';
import type { OpenStreams } from './open-streams.ts';
import type { Sources } from './sources.ts';
import type { Replicas } from '../../src/interfaces/replicas.ts';
import type { PackageUpgrades } from './installs/package-upgrades.ts';
import type { Mirrors } from '../../src/interfaces/mirrors.ts';
import type { RedisServers } from '../../src/interfaces/redis-servers.ts';
import type { BegunActs } from './begun-acts.ts';
import type { SteadyWatch } from '../../src/api/deploys/steadiness.ts';
import type { Endings } from '../../src/interfaces/endings.ts';
import type { Incidents } from '../../src/interfaces/incidents.ts';
import type { UnkeptFiles } from '../../src/interfaces/unkept-files.ts';
import { DASHBOARD_HEADER } from '../../src/api/dashboard-header.ts';
import { ignoredFieldsWarning } from '../../src/api/ignored-fields.ts';
import type { Given, GivenChanges } from '../../src/ledger/given.ts';
import type { AgeSight } from '../../src/monitoring/problems/sight.ts';
import type { SelfTests } from '../../src/interfaces/self-tests.ts';

const WARNING_HEADER = 'X-Heroku-Warning';

/** The parts of the agent that handlers call. */
export type ApiServices = {
  readonly localPeer: LocalPeer;
  readonly runtime: Pick<Runtime, 'internalHost'>;
  readonly logs: Logs;
  readonly outages: Outages;
  readonly incidents: Incidents;
  readonly metrics: Metrics;
  readonly notifications: Notifications;
  readonly heartbeats: Heartbeats;
  readonly images: Images;
  readonly appAges?: { fresh(): Promise<AgeSight> };
  readonly releaseCheck?: { readonly url: string | null; readonly latest: string | null };
  readonly backups: Backups;
  readonly histories: Histories;
  readonly keptData: KeptData;
  readonly fileBrowser: FileBrowser;
  readonly imageServers: ImageServers;
  readonly blobs: Blobs;
  readonly addons: Addons;
  readonly redisServers: Pick<RedisServers, 'describe' | 'setPolicy' | 'separate'>;
  readonly servers: Servers;
  readonly selfTests: SelfTests;
  readonly builds: Builds;
  readonly clusterBuilds: ClusterBuilds;
  readonly jobs: Jobs;
  readonly endings: Endings;
  readonly releases: Releases;
  readonly repositories: Pick<Repositories, 'look' | 'archive'>;
  readonly siteLinks: SiteLinks;
  readonly stack: LocalStack;
  readonly volumes: Volumes;
  readonly unkept: UnkeptFiles;
  readonly replicas: Replicas;
  readonly mirrors: Pick<Mirrors, 'verify'>;
  /** Waits until the near hosts and their routers know what this host knows; see `agent/peer/neighbours.ts`. */
  readonly share?: (news: 'ledger' | 'all') => Promise<void>;
  readonly config?: {
    readonly foundsWithPolicy: boolean;
    readonly home?: readonly string[] | null;
    readonly isApiPublic?: boolean;
    readonly steadyMs?: number;
  };
  readonly log: Logger;
  /** Where the cluster serves an app. */
  readonly webUrl: (app: App) => string;
};

/** The dependencies of all handlers: the local peer, and the short-lived sessions that this server issues URLs for. */
export type Api = ApiServices & {
  readonly tasks: Tasks;
  /** The app's URL in multicast DNS, or null if this host does not answer for it. */
  readonly localUrl: (app: App) => string | null;
  readonly bestUrl: (app: App) => string;
  /** The root that devices install for local names, as PEM. Null until this peer has the CA's key. */
  readonly localRoot: () => string | null;
  /** The setting `--domain` of this peer. */
  readonly hostDomain: string | null;
  readonly attachSessions: AttachSessions;
  readonly buildJobs: BuildJobs;
  readonly installs: Installs;
  readonly tagChecks: TagChecks;
  readonly logSessions: LogSessions;
  readonly downloadLinks: DownloadLinks;
  readonly signIns: SignIns;
  readonly passwords: UserPasswords;
  readonly challenges: Challenges;
  readonly dataSizes: DataSizes;
  readonly targetLookups: TargetLookups;
  readonly begunActs: BegunActs;
  /** What the latest waits for dynos have seen. */
  readonly steadyWatches: Map<string, SteadyWatch>;
  readonly openStreams: OpenStreams;
  readonly sources: Sources;
  readonly slugUploads: SlugUploads;
  readonly pushes: Pushes;
  readonly packageUpgrades: PackageUpgrades;
  /** Aborts when the server closes, so that streams can end cleanly. */
  readonly closing: AbortSignal;
};

/** Handles a request with a validated body. Returns null if it wrote the response itself. Throws PlatformError. */
export type Handler<Body, Result> = (
  request: ApiRequest,
  body: Body,
) => Promise<Reply<Result> | null> | Reply<Result> | null;

/** An authenticated and authorized request. */
export class ApiRequest {
  readonly api: Api;
  readonly context: CommandContext;
  /** In monotonic ms. */
  readonly arrivedAt: number = performance.now();
  /** The user and their access rights; see `src/api/access.ts`. */
  readonly caller: Caller;
  readonly message: IncomingMessage;
  /** The raw body. Null if the endpoint declares no body schema, since the body may then be a stream. */
  readonly body: Buffer | null;
  readonly response: ServerResponse;
  /** Values of the `:name` segments in the route's path. */
  readonly params: Readonly<Record<string, string>>;
  /** This server's URL as the client sees it, e.g. `http://127.0.0.1:5000`. URLs in responses start with it. */
  readonly baseUrl: string;

  constructor(
    fields: Pick<
      ApiRequest,
      'api' | 'context' | 'caller' | 'message' | 'body' | 'response' | 'params' | 'baseUrl'
    >,
  ) {
    this.api = fields.api;
    this.context = fields.context;
    this.caller = fields.caller;
    this.message = fields.message;
    this.body = fields.body;
    this.response = fields.response;
    this.params = fields.params;
    this.baseUrl = fields.baseUrl;
  }

  param(name: string): string {
    return this.params[name] ?? '';
  }

  searchParams(): URLSearchParams {
    return new URLSearchParams(this.message.url?.replace(/^[^?]*/, ''));
  }

  /** The last value of each search parameter. */
  query(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.searchParams());
  }

  /** Parses the JSON body and validates it against the endpoint's schema. */
  read<Body>(schema: z.ZodType<Body> | null): Body {
    if (schema === null) return undefined as Body;
    const sent = parseJson(this.body ?? Buffer.alloc(0));
    const body = parseParams(schema, sent);
    const warning = this.message.url?.startsWith('/kith/') ? null : ignoredFieldsWarning(sent, body);
    if (warning !== null) this.warn(warning);
    return body;
  }

  /** Adds a sentence to the header that Heroku's clients print. */
  warn(sentence: string): void {
    const before = this.response.getHeader(WARNING_HEADER) ?? '';
    this.response.setHeader(WARNING_HEADER, headerSafe(`${String(before)} ${sentence}`.trim()));
  }

  /** The values to read back as given. Kith's own clients get none, because they show what really runs. */
  given(of: { readonly given?: Given } | undefined): Given {
    const { headers } = this.message;
    return headers['user-agent'] === 'kith-cli' || DASHBOARD_HEADER in headers ? {} : (of?.given ?? {});
  }

  /** Stores values to read back as given, after the write that they belong to. */
  async keepGiven(app: AppId, given: GivenChanges): Promise<void> {
    const before = this.view().apps.get(app)?.given;
    if (Object.entries(given).every(([key, value]) => (before?.[key] ?? null) === value)) return;
    // The ledger takes one write per request id.
    await this.api.localPeer.command({ type: 'app.given', app, given }, { ...this.context, request: null });
  }

  /** The current view of the cluster. Call it again after a command. */
  view(): View {
    return this.api.localPeer.view();
  }

  peers(): readonly PeerStatus[] {
    return this.api.localPeer.peers();
  }

  isAllowed(permission: Permission, app: App): boolean {
    return isAllowed(this.view(), this.caller, permission, app);
  }

  mustBeAllowed(permission: Permission, app: App): void {
    mustBeAllowed(this.view(), this.caller, permission, app);
  }

  /** Requires the role, and a token with the scope `global`. */
  mustBeAdmin(): void {
    mustHaveRole(this.view(), this.caller, 'admin');
    mustBeInScope(this.caller, { method: 'POST', scope: 'global', isProtected: false });
  }

  visibleApps(): readonly App[] {
    return visibleApps(this.view(), this.caller);
  }

  /** Finds an app that the body refers to by id or name, and checks the caller's permission on it. */
  appNamed(idOrName: string, permission: Permission): App {
    const app = mustFindAppFor(this.view(), this.caller, idOrName);
    this.mustBeAllowed(permission, app);
    return app;
  }

  /** The current state of the app in the path. Call it again after a command. */
  app(): App {
    return mustFindApp(this.api.localPeer.view(), this.param('app'));
  }

  /** Records the caller's token, so that a stream can be closed if it ends. */
  entry(): Entry {
    return entryOf(this.view(), this.caller);
  }

  /** Like `entry`, with a permission that the caller must keep. The default app is the one in the path. */
  grant(permission: Permission, app: AppId = this.app().id): Grant {
    return grantOf(this.view(), this.caller, permission, app);
  }

  /** Aborts when the client leaves, the server closes, or one of `others` aborts. */
  signal(...others: readonly AbortSignal[]): AbortSignal {
    return AbortSignal.any([this.api.closing, closeSignal(this.response), ...others]);
  }

  /** @returns ids of the ops that hold the result */
  command(command: Command): Promise<readonly OpId[]> {
    return this.api.localPeer.command(command, this.context);
  }

  /**
   * A UUID for a resource that this request creates. A retry with the same Request-Id gets the same UUID on any peer.
   */
  freshId(what: string): string {
    const { user, request } = this.context;
    if (request === null) return randomUUID();
    return uuidOf(what, JSON.stringify([user, request, this.message.url]));
  }

  /** Sorts and paginates a list according to the `Range` header. `fields` are the sort keys, default first. */
  list<T extends Rangeable>(items: readonly T[], fields: readonly string[]): Reply<readonly T[]>;
  list<T extends Rangeable, Item>(
    items: readonly T[],
    fields: readonly string[],
    present: (item: T) => Item,
  ): Reply<readonly Item[]>;
  list<T extends Rangeable>(
    items: readonly T[],
    fields: readonly string[],
    present: (item: T) => unknown = (item) => item,
  ): Reply {
    const header = this.message.headers.range;
    const { items: page, status, headers } = pageOf(items, parseRange(header, fields), fields);
    return { status, body: page.map(present), headers };
  }
}

export function ok<Result>(body: Result): Reply<Result> {
  return { status: 200, body };
}

export function created<Result>(body: Result): Reply<Result> {
  return { status: 201, body };
}

export function accepted<Result>(body: Result): Reply<Result> {
  return { status: 202, body };
}
