import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { messageOf } from '../../../../../src/errors.ts';
import { portOf } from '../../../../../src/lib/outside/ip-address.ts';
import { KeptLinks } from '../../../../../outside/kept-links.ts';
import { send } from '../../../../../outside/send.ts';
import { backOffMs } from '../../../../../src/back-off.ts';
import { PLAIN_LINKS_HEADER } from '../../../../../src/api/plain-links.ts';
import { connectToCluster } from '../../../api/cluster-tls.ts';
import type { Endpoint } from '../../../api/endpoint.ts';
import { followPages, type Page } from '../../../api/follow-pages.ts';
import { ApiError, CliError } from '../../../line/cli-error.ts';
import type { World } from '../../../line/world.ts';
import { jsonOrNull } from '../../../../../src/lib/text/json-or-null.ts';

export type PlatformAccess = {
  readonly label: string;
  readonly endpoint: Extract<Endpoint, { kind: 'http' }>;
  /** The next step if the token is rejected. */
  readonly loginHint: string;
  /** The next step after other errors, by their id. */
  readonly hints?: Readonly<Record<string, string>>;
};

type Extras = {
  readonly range?: string;
  readonly limit?: number;
  readonly timeoutMs?: number;
  /** The variant of API version 3. Heroku's CLI mostly uses `sdk`, which also describes Fir apps. */
  readonly variant?: 'sdk' | 'webhooks';
};
type Call = Extras & { readonly method: string; readonly path: string; readonly body?: unknown };

const TIMEOUT_MS = 60_000;
/** Heroku allows 4,500 requests an hour, and restores 75 each minute. */
const RETRIES = { rateLimit: 12, failure: 3 };
const WAIT_SECONDS_MAX = 60;
const refusalBody = z.object({ id: z.string(), message: z.string(), hint: z.string().nullish() });

/**
 * The Platform API of Heroku or of another cluster. Unlike `Client`, it validates responses and waits out rate limits.
 * It takes only paths and follows no redirect, so the token reaches no other host.
 */
export class PlatformApi {
  readonly access: PlatformAccess;
  readonly world: World;
  /** Idle connections close by themselves, and do not keep the process alive. */
  readonly #kept = new KeptLinks();

  constructor(access: PlatformAccess, world: World) {
    this.access = access;
    this.world = world;
  }

  /** Reads a resource, or all pages of a list. */
  async get<T>(path: string, schema: z.ZodType<T>, extras: Extras = {}): Promise<T> {
    const { body } = await followPages(
      (next) => this.#json({ method: 'GET', path, ...extras, ...next }),
      extras.limit,
    );
    const parsed = schema.safeParse(body);
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    throw new CliError(
      `${this.access.label} sent an unexpected response for ${path}: "${issue?.path.join('.')}": ${issue?.message}`,
    );
  }

  /** The request must be safe to repeat. */
  async write(method: 'PATCH' | 'POST' | 'PUT', path: string, body: unknown): Promise<void> {
    await this.#json({ method, path, body });
  }

  stream(path: string, timeoutMs: number): Promise<IncomingMessage> {
    return this.#retried(() => this.#send({ method: 'GET', path, timeoutMs }));
  }

  #json(call: Call): Promise<Page<unknown>> {
    return this.#retried(async () => {
      const response = await this.#send(call);
      return {
        body: jsonOrNull(await text(response)),
        nextRange: response.headers['next-range']?.toString() ?? null,
      };
    });
  }

  async #retried<T>(work: () => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        const retries = retriesAfter(error);
        if (attempt >= retries) throw this.#explained(error);
        if (attempt === 0 && retries === RETRIES.rateLimit)
          this.world.stderr.write('Waiting for the rate limit... ');
        const { pollMs } = this.world;
        await sleep(
          backOffMs({ firstMs: pollMs, maxMs: WAIT_SECONDS_MAX * pollMs }, attempt + 1, Math.random()),
        );
      }
    }
  }

  async #send({
    method,
    path,
    body,
    range,
    timeoutMs = TIMEOUT_MS,
    variant = 'sdk',
  }: Call): Promise<IncomingMessage> {
    const { endpoint, label, loginHint, hints } = this.access;
    const { base, ca } = endpoint;
    const url = new URL(`${new URL(base).origin}${path}`);
    // A pinned login has an address with `http:`, but must use TLS.
    const isPinned = ca !== undefined && url.protocol === 'http:';
    if (isPinned) Object.assign(url, { protocol: 'https:', port: String(portOf(url)) });
    const headers = {
      accept: `application/vnd.heroku+json; version=3.${variant}`,
      authorization: `Bearer ${endpoint.token}`,
      'user-agent': 'kith-cli',
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(range === undefined ? {} : { range }),
      ...(isPinned ? { [PLAIN_LINKS_HEADER]: '1' } : {}),
    };
    const { status, body: response } = await send(url, {
      rules: null,
      env: this.world.env,
      method,
      headers,
      body: JSON.stringify(body),
      idleMs: timeoutMs,
      kept: this.#kept,
      ...(ca === undefined ? {} : { startTls: (socket) => connectToCluster({ socket }, ca) }),
    });
    if (status < 300) return response;
    const {
      id = 'unknown',
      message = `status ${status}`,
      hint: given,
    } = refusalBody.safeParse(jsonOrNull(await text(response))).data ?? {};
    const hint = hints?.[id] ?? (status === 401 || status === 403 ? loginHint : (given ?? undefined));
    throw new ApiError(status, id, `${label} rejected ${method} ${path}: ${message}`, hint);
  }

  #explained(cause: unknown): CliError {
    if (cause instanceof CliError) return cause;
    const hint = isUntrusted(cause)
      ? 'For another cluster, save the ca_cert from its `kith cluster --json` to a file, and add --from-ca FILE'
      : 'Check the address and the network, then run the command again';
    return new CliError(`Cannot reach ${this.access.label}: ${messageOf(cause)}`, { hint, cause });
  }
}

function retriesAfter(error: unknown): number {
  if (!(error instanceof ApiError)) return isUntrusted(error) ? 0 : RETRIES.failure;
  if (error.status === 429) return RETRIES.rateLimit;
  return error.status >= 500 ? RETRIES.failure : 0;
}

function isUntrusted(error: unknown): boolean {
  return messageOf(error).includes('certificate');
}
