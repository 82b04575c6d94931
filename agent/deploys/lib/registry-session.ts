import { z } from 'zod';
import { getUrl, type GetOptions, type Got } from '../../../outside/get-url.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import { backOffMs } from '../../../src/back-off.ts';
import { PlatformError } from '../../../src/errors.ts';
import { DOCKER_HUB } from '../../../src/lib/names/image-name.ts';
import type { RegistryWay } from '../../../src/interfaces/images.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { connectionError, readSmall, refusal } from './registry-errors.ts';

export type SessionOptions = {
  readonly way: RegistryWay;
  readonly rules: UrlRules;
  /** The first pause between attempts. It doubles each time. */
  readonly retryMs?: number;
};

type Asked = Pick<GetOptions, 'method' | 'headers' | 'authorizations'>;

export const ATTEMPTS_MAX = 5;
/** Pauses of about half a minute in all, in which a registry or a home router can restart. */
const RECONNECTS_MAX = 7;
/** A token may expire during retries, and a gateway may redirect to a registry that asks for another. */
const CHALLENGES_MAX = 3;
const IDLE_MS = 60_000;
/** Docker Hub's limit lasts for hours, and the user should not wait for that. */
const RETRY_AFTER_MS_MAX = 60_000;
const PASSING_STATUSES = [408, 429, 500, 502, 503, 504];

const token = z
  .string()
  .regex(/^[\x21-\x7e]*$/)
  .nullish();
const tokenBody = z.object({ token, access_token: token });

/** Requests to one registry, with authentication and retries. */
export class RegistrySession {
  readonly way: RegistryWay;
  readonly #options: SessionOptions;
  readonly #origin: string;
  /** By origin, so that a redirect to a CDN carries no credentials. */
  readonly #authorizations = new Map<string, string>();
  /** The origins that have responded. */
  readonly #answered = new Set<string>();

  constructor(options: SessionOptions) {
    const { host, isPlainHttp } = options.way;
    this.way = options.way;
    this.#options = options;
    this.#origin = new URL(
      `${isPlainHttp ? 'http' : 'https'}://${host === DOCKER_HUB ? 'registry-1.docker.io' : host}`,
    ).origin;
  }

  /** Requests `/v2/PATH`. The response may have any status. */
  async get(path: string, options: Asked, signal: AbortSignal): Promise<Got> {
    const send = (): Promise<Got> =>
      this.#send(`${this.#origin}/v2/${path}`, { ...options, authorizations: this.#authorizations }, signal);
    let got = await send();
    for (let count = 0; got.status === 401 && count < CHALLENGES_MAX; count += 1) {
      got.body.destroy();
      const authorization = await this.#answer(got, path, signal);
      if (authorization === null || authorization === this.#authorizations.get(got.url.origin)) break;
      this.#authorizations.set(got.url.origin, authorization);
      got = await send();
    }
    return got;
  }

  /** Sends a request and reads its small response, again if that breaks off. Throws unless the status is 200. */
  async read(what: string, send: () => Promise<Got>, signal: AbortSignal): Promise<Buffer> {
    for (let attempt = 1; ; attempt += 1) {
      const got = await send();
      if (got.status !== 200) throw await refusal(this.way, what, got);
      try {
        return await readSmall(got.body);
      } catch (cause) {
        signal.throwIfAborted();
        const error = connectionError(this.way, cause, true);
        if (error.code !== 'unavailable' || attempt === ATTEMPTS_MAX) throw error;
      }
      await this.backOff(attempt, signal);
    }
  }

  async backOff(attempt: number, signal: AbortSignal, atLeastMs = 0): Promise<void> {
    const { retryMs = 500 } = this.#options;
    const waitMs = backOffMs({ firstMs: retryMs, maxMs: RETRY_AFTER_MS_MAX }, attempt, Math.random());
    await pause(atLeastMs + waitMs, signal);
    signal.throwIfAborted();
  }

  /** Answers a Basic or Bearer challenge. Only the registry itself can ask for the login. */
  async #answer({ url, body }: Got, path: string, signal: AbortSignal): Promise<string | null> {
    const login = url.origin === this.#origin ? this.way.login : null;
    const basic = login && `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
    const repository = /^(.+)\/(?:manifests|blobs)\/[^/]+$/.exec(path)?.[1];
    const realm = tokenUrl(body.headers['www-authenticate'] ?? '', url, repository);
    if (realm === null || (repository === undefined && basic === null)) return basic;
    const authorizations = new Map(basic === null ? [] : [[realm.origin, basic]]);
    const what = repository === undefined ? 'its API' : `"${repository}"`;
    const bearer = parseToken(
      await this.read(what, () => this.#send(realm.href, { authorizations }, signal), signal),
    );
    if (bearer !== null) return `Bearer ${bearer}`;
    throw new PlatformError(
      'invalid_params',
      `The login server of the registry "${this.way.host}" sent no token`,
    );
  }

  async #send(url: string, options: Asked, signal: AbortSignal): Promise<Got> {
    const { origin } = new URL(url);
    const { ca, isPlainHttp } = this.way;
    const connection = { rules: this.#options.rules, ca, isHttpsOnly: !isPlainHttp, idleMs: IDLE_MS };
    for (let attempt = 1; ; attempt += 1) {
      let waitMs = 0;
      try {
        const got = await getUrl(url, { ...connection, ...options, signal });
        this.#answered.add(origin);
        waitMs = retryAfterMs(got.body.headers['retry-after']);
        if (!PASSING_STATUSES.includes(got.status) || attempt >= ATTEMPTS_MAX || waitMs > RETRY_AFTER_MS_MAX)
          return got;
        got.body.destroy();
      } catch (cause) {
        signal.throwIfAborted();
        const hasAnswered = this.#answered.has(origin);
        const error = connectionError(this.way, cause, hasAnswered);
        if (error.code !== 'unavailable' || attempt >= (hasAnswered ? RECONNECTS_MAX : ATTEMPTS_MAX))
          throw error;
      }
      await this.backOff(attempt, signal, waitMs);
    }
  }
}

function parseToken(bytes: Buffer): string | null {
  const found = tokenBody.safeParse(jsonOrNull(bytes.toString())).data;
  return found?.token || found?.access_token || null;
}

/** Where a Bearer challenge sends the client for a token. Null for other challenges. */
export function tokenUrl(header: string, base: URL, repository: string | undefined): URL | null {
  const challenge = /(?:^|,)\s*Bearer\s(.*)/i.exec(header)?.[1] ?? '';
  const field = (name: string): string | undefined => {
    const found = new RegExp(`(?:^|[,\\s])${name}=(?:"([^"]*)"|([^,\\s]*))`, 'i').exec(challenge);
    return found?.[1] ?? found?.[2];
  };
  const [realm, service] = [field('realm'), field('service')];
  const url = realm === undefined ? null : URL.parse(realm, base.href);
  if (url === null || !/^https?:$/.test(url.protocol)) return null;
  if (service !== undefined) url.searchParams.set('service', service);
  // A login needs no scope, although some registries name a placeholder.
  const scopes =
    repository === undefined ? [] : (field('scope') ?? `repository:${repository}:pull`).split(' ');
  for (const scope of scopes) url.searchParams.append('scope', scope);
  return url;
}

/** The header has seconds or a date. */
function retryAfterMs(header: string = '0'): number {
  return Math.max(0, /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now()) || 0;
}
