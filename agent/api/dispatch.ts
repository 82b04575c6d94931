import { createHash, randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { PLAIN_LINKS_HEADER } from '../../src/api/plain-links.ts';
import { PlatformError } from '../../src/errors.ts';
import type { CommandContext } from '../../src/ledger/command.ts';
import type { UserEmail } from '../../src/ledger/values.ts';
import {
  NOBODY,
  authorize,
  callerOf,
  localCaller,
  mustBeAllowed,
  mustBeInScope,
  mustFindAppFor,
  providerCaller,
} from '../../src/api/access.ts';
import type { Caller } from '../../src/api/access.ts';
import { findApp } from '../../src/api/app.ts';
import { grantOf } from '../../src/api/people/grant.ts';
import { IMPORT_FENCE_HEADER, parseFence, whyFenced } from '../../src/api/import-fence.ts';
import { noSuchEndpoint } from '../../src/api/not-offered.ts';
import type { GitServer } from '../../src/interfaces/builds.ts';
import { requestMark } from '../../src/ledger/request-stamp.ts';
import { plainAddress } from '../../src/network/routing/client-of.ts';
import { ApiRequest, ok } from './api.ts';
import { sendRegistryError } from './registry/protocol.ts';
import type { Api } from './api.ts';
import type { Reply } from './reply.ts';
import { readBody } from './body.ts';
import { authenticate, unauthorized } from './auth.ts';
import { BegunExchanges } from './begun-exchanges.ts';
import { etagOf, mustMatch } from './conditional.ts';
import { requestedFile, sendFile } from './dashboard/serve.ts';
import type { TlsPair } from './one-port.ts';
import { RecentReplies } from './recent-replies.ts';
import { sendError, sendGitError, sendReply, toPlatformError } from './respond.ts';
import { Router } from './router.ts';
import type { Match, Route } from './router.ts';
import { UNDOING } from '../../src/peer/dynos/outdated-part.ts';
import { mustBeOpenToOffice } from '../../src/sites/tunnel/office-caller.ts';
import { nameApp } from '../../src/lib/text/name-app.ts';
import { ACT_HEADER } from '../../src/api/events/act-header.ts';
import { SITE_CHANGES_HEADER } from '../../src/api/sites/site-change.ts';
import { appSites } from '../../src/ledger/rollouts/rollouts.ts';

const GIT_PATH = /^\/([^/]+)\.git(?:\/|$)/;
const APP_PATH = /^\/(?:apps|kith\/apps|v2)\/([\w-]+)/;
// Not protected, because the code contains no config vars. As on Heroku, fetch and push need the same permission.
const GIT_USE = { needs: 'deploy', scope: null, isProtected: false } as const;
const REQUEST_ID_PATTERN = /^[A-Za-z0-9_-]{8,200}$/;
const HOST_PATTERN = /^[A-Za-z0-9.-]{1,253}(?::\d{1,5})?$|^\[[0-9a-fA-F:.]{2,45}\](?::\d{1,5})?$/;
const OVERRIDES = new Set(['GET', 'PUT', 'PATCH', 'DELETE']);

/** The listener a request arrived on: the network (token required), or the local socket (owner only, fixed user). */
export type Door = {
  readonly user: UserEmail | null;
  readonly fallbackUrl: () => string;
  readonly admits?: ((address: string) => boolean) | undefined;
  /** Set if the port also speaks TLS. */
  readonly tls?: (called: string) => TlsPair | null;
  /** Set for a tunnel from this site's office, which has authenticated the caller. */
  readonly caller?: Caller;
};

/** Routes API, git and dashboard requests to their handlers, and turns results and errors into responses. */
export class Dispatcher {
  readonly #api: Api;
  readonly #git: GitServer;
  readonly #router: Router;
  readonly #replies = new RecentReplies();
  readonly #exchanges = new BegunExchanges();

  constructor(api: Api, git: GitServer, routes: readonly Route[]) {
    this.#api = api;
    this.#git = git;
    this.#router = new Router(routes);
  }

  /** Never rejects: every error becomes a response. */
  async handle(message: IncomingMessage, response: ServerResponse, door: Door): Promise<void> {
    // A disconnect matters only to the code that was writing the response.
    response.on('error', (err) => this.#api.log.debug({ err }, 'client disconnected'));
    const asked = requestIdOf(message);
    const requestId = asked ?? randomUUID();
    response.setHeader('Request-Id', requestId);
    response.setHeader('RateLimit-Remaining', '4500');
    const onRefusal = this.#api.downloadLinks.follow(message, response);
    const path = (message.url ?? '').split('?', 1)[0] ?? '';
    const isGit = GIT_PATH.test(path);
    try {
      mustBeAdmitted(door, message);
      const file = requestedFile(message, path);
      if (file !== null) await sendFile(message, response, await file, door.tls);
      else if (isGit) await this.#handleGit(message, response, door, path);
      else await this.#handleApi(message, response, door, path, asked);
    } catch (error) {
      const known = withAppOf(path, toPlatformError(error));
      onRefusal?.(known);
      if (known.code === 'internal' && !response.destroyed) {
        this.#api.log.error({ requestId, method: message.method, path, err: error }, 'request failed');
      }
      if (isGit) sendGitError(message, response, known);
      else if (path.startsWith('/v2/')) sendRegistryError(message, response, known);
      else sendError(message, response, known);
    }
  }

  async #handleGit(
    message: IncomingMessage,
    response: ServerResponse,
    door: Door,
    path: string,
  ): Promise<void> {
    const caller = this.#authenticate(message, door);
    const view = this.#api.localPeer.view();
    const name = GIT_PATH.exec(path)?.[1] ?? '';
    const begun = message.method === 'POST' ? this.#exchanges.find(caller.user, name) : null;
    const app = (begun === null ? null : findApp(view, begun)) ?? mustFindAppFor(view, caller, name);
    const isPush = (message.url ?? '').includes('git-receive-pack');
    mustBeInScope(caller, { ...GIT_USE, method: isPush ? 'POST' : 'GET' });
    mustBeAllowed(view, caller, GIT_USE.needs, app);
    if (message.method === 'GET') this.#exchanges.begin(caller.user, name, app.id);
    using watch = this.#api.openStreams.watch(grantOf(view, caller, GIT_USE.needs, app.id));
    await this.#git.handle(message, response, { app, user: caller.user, ended: watch.signal });
  }

  async #handleApi(
    message: IncomingMessage,
    response: ServerResponse,
    door: Door,
    path: string,
    requestId: string | null,
  ): Promise<void> {
    const method = methodOf(message);
    const match = throughDoor(door, this.#router.match(method, path));
    const needs = match?.route.endpoint.needs;
    const identify = (): Caller =>
      needs === 'nothing' ? NOBODY : this.#fenced(this.#authenticate(message, door), message);
    let caller = identify();
    checkAccept(message.headers.accept);
    if (match === null) throw noSuchEndpoint(method, path);
    authorize(this.#api.localPeer.view(), caller, match.route.endpoint, match.params);
    const body = match.route.endpoint.body === null ? null : await readBody(message);
    // While the body was arriving, the token or role may have ended, or the name may have passed to another app.
    if (body !== null) caller = identify();
    if (body !== null) authorize(this.#api.localPeer.view(), caller, match.route.endpoint, match.params);
    const asked = requestId === null ? null : requestKey(requestId, method, message.url, body);
    const request = new ApiRequest({
      api: this.#api,
      context: { user: caller.user, request: asked, act: actOf(message) },
      caller,
      body,
      message,
      response,
      params: match.params,
      baseUrl: baseUrlOf(message, door),
    });
    if (message.headers['if-match'] !== undefined) await this.#mustMatch(request, path);
    if (method !== 'GET' && needs !== 'nothing') this.#beginAct(request);
    const reply = await this.#answer(match, request, path);
    if (reply === null) return;
    // The client may turn to another host next. Reads wait too, because clients poll for the end of builds and other work.
    if (method !== 'GET') await this.#api.share?.('all');
    else if (needs !== 'nothing') await this.#api.share?.('ledger');
    sendReply(message, response, reply);
  }

  #beginAct({ message, response, context }: ApiRequest): void {
    const view = this.#api.localPeer.view();
    if (message.headers[ACT_HEADER] === undefined || appSites(view).length === 0) return;
    this.#api.begunActs.begin(context, view);
    response.setHeader(SITE_CHANGES_HEADER, '1');
  }

  /**
   * Checks `If-Match` against what a `GET` of the same path returns on this peer. There is no lock, so another peer may
   * still change the resource concurrently.
   */
  async #mustMatch(request: ApiRequest, path: string): Promise<void> {
    const shown = this.#router.match('GET', path);
    const isShown = shown !== null && !shown.route.endpoint.isStream;
    if (isShown) authorize(request.view(), request.caller, shown.route.endpoint, shown.params);
    const reply = isShown ? await shown.route.handle(request) : null;
    mustMatch(request.message, reply === null ? null : etagOf(JSON.stringify(reply.body)));
  }

  async #answer({ route }: Match, request: ApiRequest, path: string): Promise<Reply | null> {
    const { context } = request;
    const handle = (): Promise<Reply | null> => route.handle(request);
    // Never replay a response to an anonymous caller. It may be a different client, which must prove its own access.
    if (context.request === null || route.endpoint.needs === 'nothing') return handle();
    switch (route.endpoint.method) {
      case 'POST':
        return this.#replies.once(JSON.stringify([context.user, path, context.request]), handle);
      case 'DELETE':
        return handle().catch((error: unknown) => {
          if (isGone(error) && this.#wasMade(context)) return ok({});
          throw error;
        });
      default:
        return handle(); // Idempotent: a retry writes nothing new and returns the current state.
    }
  }

  /** Whether the ledger shows that this request was already executed, on any peer, and only its response was lost. */
  #wasMade({ user, request }: CommandContext): boolean {
    return request !== null && this.#api.localPeer.view().requests.has(requestMark(request, user));
  }

  #fenced(caller: Caller, { headers }: IncomingMessage): Caller {
    const header = headers[IMPORT_FENCE_HEADER];
    if (typeof header !== 'string') return caller;
    const fence = parseFence(header);
    const why = whyFenced(this.#api.localPeer.view(), fence);
    if (why === null) return { ...caller, fence };
    throw new PlatformError('conflict', `Stopped: ${why}`, { hint: 'See `kith import:info -a APP`' });
  }

  #authenticate(message: IncomingMessage, door: Door): Caller {
    if (door.caller !== undefined) return door.caller;
    if (door.user !== null) return localCaller(this.#api.localPeer.view().firstAdmin ?? door.user);
    if (this.#api.localPeer.hasUndoneOps) throw PlatformError.fromRecord(UNDOING);
    const view = this.#api.localPeer.view();
    const token = authenticate(message.headers.authorization, view.tokens.values(), Date.now());
    if (token !== null) return callerOf(view, token);
    const address = message.socket.remoteAddress ?? '';
    const provider = this.#api.addons.authenticate(message.headers.authorization, address);
    if (provider !== null) return providerCaller(provider);
    if (view.members.get(this.#api.localPeer.self)?.state !== 'removed') throw unauthorized();
    throw new PlatformError('unauthorized', unauthorized().message, {
      resource: 'peer',
      hint: 'That host was removed from its cluster. Log in to another one, or run `sudo kith doctor` on it',
    });
  }
}

function mustBeAdmitted({ admits }: Door, { socket }: IncomingMessage): void {
  const address = plainAddress(socket.remoteAddress ?? '');
  if (admits?.(address) !== false) return;
  throw new PlatformError(
    'forbidden',
    `This host's dashboard and API are private, and do not answer ${address}`,
    {
      hint: 'On the host, `kith dashboard` shows the way through SSH. `sudo kith service:install --public-api on` opens them to everyone',
    },
  );
}

/** Replaces the app in the path with the tunnel's app, which may have a different name at the site. */
function throughDoor({ caller }: Door, match: Match | null): Match | null {
  if (match === null || caller === undefined) return match;
  mustBeOpenToOffice(caller, match.route.endpoint);
  const app = caller.onlyOn?.app ?? caller.officeApps?.get(match.params.app ?? '') ?? null;
  return app !== null && 'app' in match.params ? { ...match, params: { ...match.params, app } } : match;
}

/** Completes the commands in a hint with the app as the caller named it. */
function withAppOf(path: string, error: PlatformError): PlatformError {
  if (error.hint === undefined) return error;
  const app = (GIT_PATH.exec(path) ?? APP_PATH.exec(path))?.[1];
  // Keeps the class and fields of a registry error, and leaves the original alone, which other requests may share.
  return Object.create(error, { hint: { value: nameApp(error.hint, app) } }) as PlatformError;
}

function isGone(error: unknown): boolean {
  return error instanceof PlatformError && error.code === 'not_found';
}

/** Returns the first id in the header. Clients append the ids of earlier requests. */
function requestIdOf(message: IncomingMessage): string | null {
  const header = message.headers['request-id'];
  const first = (Array.isArray(header) ? header[0] : header)?.split(',', 1)[0]?.trim() ?? '';
  return REQUEST_ID_PATTERN.test(first) ? first : null;
}

/**
 * Identifies a request across retries. The id alone is not enough, because the Heroku CLI uses one Request-Id for all
 * the requests that it sends concurrently.
 */
function requestKey(id: string, method: string, url: string | undefined, body: Buffer | null): string {
  const hash = createHash('sha256').update(JSON.stringify([id, method, url]));
  return hash.update(body ?? '').digest('base64url');
}

/** Without a valid header, each request is an act of its own. */
function actOf({ headers }: IncomingMessage): string {
  const header = headers[ACT_HEADER];
  return typeof header === 'string' && REQUEST_ID_PATTERN.test(header) ? header : randomUUID();
}

function methodOf(message: IncomingMessage): string {
  const method = message.method ?? 'GET';
  const override = message.headers['x-http-method-override'];
  if (method === 'POST' && typeof override === 'string' && OVERRIDES.has(override.toUpperCase())) {
    return override.toUpperCase();
  }
  return method === 'HEAD' ? 'GET' : method;
}

/** Accepts version 3 with any suffix (`3.sdk`), or no version. */
function checkAccept(accept: string | undefined): void {
  const version = /application\/vnd\.heroku\+json\s*;\s*version=([^;,\s]+)/.exec(accept ?? '')?.[1];
  if (version === undefined || /^3(\.|$)/.test(version)) return;
  throw new PlatformError('not_acceptable', `Unsupported API version "${version.slice(0, 50)}"`, {
    hint: 'Send `Accept: application/vnd.heroku+json; version=3`',
  });
}

/** This server's URL as the client sees it, so that URLs in responses also work through proxies and tunnels. */
function baseUrlOf(message: IncomingMessage, door: Door): string {
  const host = message.headers.host ?? '';
  if (door.user !== null || !HOST_PATTERN.test(host)) return door.fallbackUrl();
  // Anyone may claim that a proxy has done TLS, because that changes only the links in their own response.
  const isTls = 'encrypted' in message.socket || message.headers['x-forwarded-proto'] === 'https';
  const scheme = isTls && !(PLAIN_LINKS_HEADER in message.headers) ? 'https' : 'http';
  return URL.canParse(`${scheme}://${host}`) ? `${scheme}://${host}` : door.fallbackUrl();
}
