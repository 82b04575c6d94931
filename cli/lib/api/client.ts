import { randomUUID } from 'node:crypto';
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders, RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { ApiClient, BodyAt, CallOptions, Known, ResultAt, Write } from '../../../src/api/client.ts';
import type { Method } from '../../../src/api/endpoint.ts';
import { ApiError, CliError, UnreachableError } from '../line/cli-error.ts';
import type { World } from '../line/world.ts';
import { connectionError, isLostConnection } from './connection-error.ts';
import { API_PORT, endpointLabel, type Endpoint } from './endpoint.ts';
import { followPages, type Page, type Pages } from './follow-pages.ts';
import { openRequest, requestOn } from './open-request.ts';
import { PeerFinder } from './peer-finder.ts';
import { ACT_HEADER } from '../../../src/api/events/act-header.ts';
import { SITE_CHANGES_HEADER } from '../../../src/api/sites/site-change.ts';
import type { ErrorResource } from '../../../src/api/error.ts';

export type RequestExtras = CallOptions & {
  /** How many items of a list to read. The default is all. */
  readonly limit?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Raw bytes to send instead of a JSON body. */
  readonly upload?: { readonly source: () => Readable; readonly bytes: number };
};

/** A URL that the API returned cannot be checked. A path that the caller spells is checked. */
type UrlOrKnown<M extends Method, Path extends string> = string extends Path ? Path : Known<M, Path>;

/** Opens a connection to a site's API, for one request. */
export type Tunnel = () => Promise<Socket>;

const TIMEOUT_MS = 60_000;
/** A restarting peer drops connections. Reusing the Request-Id makes writes safe to retry. */
const RETRY: BackOff = { firstMs: 250, maxMs: 1_000 };
const RETRIES_MAX = 3;

/** Client for a peer's API. `src/api/client.ts` explains how the compiler checks its calls. */
export class Client implements ApiClient {
  /** Whether an office has answered one of this client's writes. */
  mayHaveChangedSites = false;
  beforeChange: (() => void) | undefined;
  readonly #finder: PeerFinder;
  /** Each command has one client. */
  readonly #act = randomUUID();
  /** The most recently used peer. */
  #endpoint: Endpoint;
  #addedHeaders: (() => OutgoingHttpHeaders) | null = null;

  readonly #tunnel: Tunnel | undefined;

  constructor(endpoint: Endpoint, world: Pick<World, 'env' | 'stderr' | 'now'>, tunnel?: Tunnel) {
    this.#tunnel = tunnel;
    this.#endpoint = endpoint;
    this.#finder = new PeerFinder(endpoint, world);
  }

  /** The peer that handles this command's requests. */
  async endpoint(): Promise<Endpoint> {
    this.#endpoint = await this.#finder.current();
    return this.#endpoint;
  }

  /** For a command that runs for hours, after it has lost its peer. */
  forgetPeer(): void {
    this.#finder.forget();
  }

  /** Adds headers to every request, until the result is disposed. */
  addHeaders(headers: () => OutgoingHttpHeaders): Disposable {
    this.#addedHeaders = headers;
    return { [Symbol.dispose]: () => void (this.#addedHeaders = null) };
  }

  /** Reads a resource, or all pages of a list. */
  async get<Path extends string>(
    path: Known<'GET', Path>,
    extras: RequestExtras = {},
  ): Promise<ResultAt<'GET', Path>> {
    return (await this.pages<Path>(path, extras)).body;
  }

  /** Reads a list up to `limit`, and tells whether it has more. */
  pages<Path extends string>(
    path: Known<'GET', Path>,
    extras: RequestExtras,
  ): Promise<Pages<ResultAt<'GET', Path>>> {
    return followPages((next) => this.#page('GET', path, undefined, { ...extras, ...next }), extras.limit);
  }

  /** Reads all pages of a list whose filter is sent with POST. */
  search<Path extends string>(
    path: Known<'POST', Path>,
    filter: NoInfer<BodyAt<'POST', Path>>,
  ): Promise<Pages<ResultAt<'POST', Path>>> {
    return followPages((next) => this.#page('POST', path, filter, next));
  }

  readonly post: Write<'POST'> = (path, ...[body, options]) => this.#json('POST', path, body, options);
  readonly put: Write<'PUT'> = (path, ...[body, options]) => this.#json('PUT', path, body, options);
  readonly patch: Write<'PATCH'> = (path, ...[body, options]) => this.#json('PATCH', path, body, options);
  readonly delete: Write<'DELETE'> = (path, ...[body, options]) => this.#json('DELETE', path, body, options);

  /** Sends `extras.upload` to an endpoint that responds with JSON. */
  putBytes<Path extends string>(
    path: Known<'PUT', Path>,
    extras: RequestExtras,
  ): Promise<ResultAt<'PUT', Path>> {
    return this.#json('PUT', path, undefined, extras);
  }

  /** Sends a request that an import holds as data. Only the peer checks it. */
  replay(method: Lowercase<Method>, path: string, body: unknown): Promise<unknown> {
    return this.#json(method.toUpperCase(), path, body);
  }

  /**
   * Opens a streaming response, such as logs or build output.
   * @throws ApiError unless the status is 2xx
   */
  async stream<Path extends string>(
    path: UrlOrKnown<'GET', Path>,
    extras: RequestExtras = {},
  ): Promise<IncomingMessage> {
    const response = await this.#send('GET', pathOf(path), undefined, randomUUID(), extras);
    if (isSuccess(response)) return response;
    throw this.#refusal(response, await readText(response));
  }

  /** Uploads a file to a URL returned by the API. */
  async upload<Path extends string>(
    url: UrlOrKnown<'PUT', Path>,
    upload: NonNullable<RequestExtras['upload']>,
    timeoutMs = TIMEOUT_MS,
  ): Promise<string> {
    const response = await this.#send('PUT', pathOf(url), undefined, randomUUID(), { upload, timeoutMs });
    const text = await readText(response);
    if (!isSuccess(response)) throw this.#refusal(response, text);
    return text;
  }

  /** Upgrades an HTTP connection to another protocol. */
  upgrade(path: string, protocol: string): Promise<{ socket: Socket; head: Buffer }> {
    const { promise, resolve, reject } = Promise.withResolvers<{ socket: Socket; head: Buffer }>();
    const headers = { connection: 'Upgrade', upgrade: protocol };
    void this.#open({ method: 'GET', path, headers, timeout: TIMEOUT_MS }, randomUUID())
      .then((request) => {
        request.on('upgrade', (_response, socket, head) => {
          // The timeout applies only to the handshake. A shell can be idle for an hour.
          socket.setTimeout(0);
          resolve({ socket, head });
        });
        request.on('response', (response) => {
          void readText(response).then((text) => reject(this.#refusal(response, text)), reject);
        });
        request.on('timeout', () => request.destroy(new Error('timeout')));
        request.on('error', (error) => reject(connectionError(error, this.#endpoint)));
        request.end();
      })
      .catch(reject);
    return promise;
  }

  async #json<T>(method: string, path: string, body: unknown, extras: RequestExtras = {}): Promise<T> {
    if (!path.endsWith('/log-sessions')) this.beforeChange?.();
    return (await this.#page<T>(method, path, body, extras)).body;
  }

  async #page<T>(method: string, path: string, body: unknown, extras: RequestExtras): Promise<Page<T>> {
    const id = randomUUID();
    for (let attempt = 0; ; attempt += 1) {
      try {
        const response = await this.#send(method, path, body, id, extras);
        const text = await readText(response);
        if (!isSuccess(response)) throw this.#refusal(response, text);
        const value: T = text === '' ? {} : JSON.parse(text);
        return { body: value, nextRange: response.headers['next-range']?.toString() ?? null };
      } catch (error) {
        if (error instanceof SyntaxError) throw this.#notJson(error);
        if (error instanceof CliError && !(error instanceof UnreachableError)) throw error;
        if (attempt === RETRIES_MAX) throw connectionError(error, this.#endpoint);
        if (isLostConnection(error)) await sleep(backOffMs(RETRY, attempt + 1, Math.random()));
        // The Request-Id stays the same, so the next peer does not repeat a write that the first one accepted.
        else if (!(await this.#finder.lookAgain(this.#endpoint)))
          throw connectionError(error, this.#endpoint);
      }
    }
  }

  async #send(
    method: string,
    path: string,
    body: unknown,
    requestId: string,
    { range, headers = {}, upload, timeoutMs = TIMEOUT_MS, signal }: RequestExtras,
  ): Promise<IncomingMessage> {
    const payload = body === undefined ? null : Buffer.from(JSON.stringify(body));
    const request = await this.#open(
      {
        method,
        path,
        timeout: timeoutMs,
        ...(signal === undefined ? {} : { signal }),
        headers: {
          ...(payload === null
            ? {}
            : { 'content-type': 'application/json', 'content-length': payload.length }),
          ...(upload === undefined ? {} : { 'content-length': upload.bytes }),
          ...(range === undefined ? {} : { range }),
          ...headers,
        },
      },
      requestId,
    );
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
    request.on('response', (response) => {
      this.mayHaveChangedSites ||= SITE_CHANGES_HEADER in response.headers;
      resolve(response);
    });
    request.on('timeout', () => request.destroy(new Error('timeout')));
    request.on('error', (error) =>
      reject(isLostConnection(error) ? error : connectionError(error, this.#endpoint)),
    );
    if (upload === undefined) request.end(payload ?? undefined);
    else
      upload
        .source()
        .on('error', (error) => request.destroy(error))
        .pipe(request);
    return promise;
  }

  async #open(
    options: Omit<RequestOptions, 'headers'> & { readonly headers: OutgoingHttpHeaders },
    requestId: string,
  ): Promise<ClientRequest> {
    const endpoint = this.#tunnel === undefined ? await this.endpoint() : this.#endpoint;
    // A site must never see the office's token.
    const token = endpoint.kind === 'http' && this.#tunnel === undefined ? endpoint.token : null;
    const headers = {
      accept: 'application/vnd.heroku+json; version=3',
      'user-agent': 'kith-cli',
      'request-id': requestId,
      [ACT_HEADER]: this.#act,
      ...(token === null ? {} : { authorization: `Bearer ${token}` }),
      ...this.#addedHeaders?.(),
      ...options.headers,
    };
    if (this.#tunnel !== undefined) return requestOn(await this.#tunnel(), { ...options, headers });
    return openRequest(endpoint, { ...options, headers });
  }

  #refusal(response: IncomingMessage, text: string): ApiError {
    const status = response.statusCode ?? 0;
    const { id, message, hint, resource, missing } = parseRefusal(text);
    const label = endpointLabel(this.#endpoint);
    if (status === 401) {
      const said = `${label} does not accept ${this.#hasToken() ? 'the token' : 'requests without a token'}`;
      const login = `Log in with \`kith login --host ${label}\`, or set KITH_TOKEN`;
      return new ApiError(status, id ?? 'unauthorized', said, resource === 'peer' ? hint : login);
    }
    if (message !== undefined) return new ApiError(status, id ?? 'unknown', message, hint, missing);
    const port = `Check that this is an agent's API address. The default port is ${API_PORT}`;
    return new ApiError(status, id ?? 'unknown', `${label} responded with status ${status}`, port);
  }

  #hasToken(): boolean {
    return this.#endpoint.kind === 'http' && this.#endpoint.token !== null;
  }

  #notJson(cause: SyntaxError): CliError {
    const label = endpointLabel(this.#endpoint);
    return new CliError(`"${label}" does not appear to be a Kith peer: its response is not JSON`, {
      hint: "Check that --host or KITH_HOST points to an agent's API port",
      cause,
    });
  }
}

/**
 * Strips the origin from a URL returned by the API, because we may reach the peer at a different address than it
 * reports.
 */
export function pathOf(url: string): string {
  if (!URL.canParse(url)) return url;
  const { pathname, search } = new URL(url);
  return `${pathname}${search}`;
}

function isSuccess(response: IncomingMessage): boolean {
  return (response.statusCode ?? 0) >= 200 && (response.statusCode ?? 0) < 300;
}

async function readText(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk);
  return Buffer.concat(chunks).toString('utf8');
}

function parseRefusal(text: string): Partial<ErrorResource> {
  try {
    return JSON.parse(text);
  } catch {
    // The response came from a proxy or another server, so only its status is useful.
    return {};
  }
}
