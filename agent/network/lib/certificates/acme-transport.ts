import { AsyncLocalStorage } from 'node:async_hooks';
import type { IncomingMessage } from 'node:http';
import type * as acme from 'acme-client';
import { KeptLinks } from '../../../../outside/kept-links.ts';
import { readAtMost, send } from '../../../../outside/send.ts';
import { messageOf } from '../../../../src/errors.ts';
import { plainLine } from '../../../../src/lib/text/plain-text.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';

/** Limit for text from a certificate authority: a paragraph or two. */
const SAID_LENGTH_MAX = 400;

/** A rejection by the certificate authority, or a failure to reach it. The domain's owner sees the message. */
export class AcmeError extends Error {
  override readonly name = 'AcmeError';
  /** The problem type (RFC 8555 6.7), or null if the authority sent none. */
  readonly problem: string | null;
  /** The authority's Retry-After, or null if it sent none. */
  readonly retryAfterMs: number | null;

  constructor(
    message: string,
    options: ErrorOptions & { readonly problem?: string | null; readonly retryAfterMs?: number | null } = {},
  ) {
    super(message, options);
    this.problem = options.problem ?? null;
    this.retryAfterMs = options.retryAfterMs ?? null;
  }
}

/** Whether the authority itself refused a request, and would refuse it again. */
export function isFinalRefusal(error: unknown): boolean {
  if (!(error instanceof AcmeError) || error.problem === null) return false;
  return error.retryAfterMs === null && !/:(?:rateLimited|serverInternal)$/.test(error.problem);
}

/** `ca` is an additional root certificate (PEM) to trust for the authority's server. */
export type AcmeCall = { readonly ca: string | null; readonly signal: AbortSignal };

type KeptCall = AcmeCall & { readonly kept: KeptLinks };
type AcmeModule = typeof acme;
type Asked = {
  readonly url?: string;
  readonly method?: string;
  readonly data?: unknown;
  readonly headers: { toJSON(): unknown };
};

const REQUEST_MS = 30_000;
const ANSWER_BYTES_MAX = 1024 * 1024;
/** Carries each call's options to `ask`, because the library uses one global HTTP client. */
const calls = new AsyncLocalStorage<KeptCall>();
let library: Promise<AcmeModule> | null = null;

/**
 * Runs `work` with the ACME library, which is loaded on first use. The call's signal cancels its requests. Failed
 * requests throw immediately, so that the caller decides whether and when to retry.
 */
export async function withAcme<T>(call: AcmeCall, work: (acme: AcmeModule) => Promise<T>): Promise<T> {
  library ??= load();
  const loaded = library;
  using kept = new KeptLinks();
  return await calls.run({ ...call, kept }, async () => work(await loaded));
}

async function load(): Promise<AcmeModule> {
  const loaded = await import('acme-client');
  loaded.axios.defaults.adapter = async <Config extends Asked>(config: Config) => ({
    ...(await ask(config)),
    config,
  });
  return loaded;
}

async function ask({ url = '', method = 'GET', data, headers }: Asked) {
  const call = calls.getStore();
  if (call === undefined) throw new Error('ACME request sent outside withAcme()');
  const response = await exchange(call, url, method.toUpperCase(), data, headers);
  const text = await textOf(response, url);
  const { statusCode: status = 0, statusMessage: statusText = '' } = response;
  if (status >= 400) refuse(response, url, status, text);
  return { data: text, status, statusText, headers: response.headers as Record<string, string> };
}

async function exchange(
  { ca, signal, kept }: KeptCall,
  url: string,
  method: string,
  data: unknown,
  headers: Asked['headers'],
): Promise<IncomingMessage> {
  if (!url.startsWith('https://'))
    throw new AcmeError(`Expected an https URL for the certificate authority, got "${url}"`);
  const limit = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS)]);
  try {
    const { body } = await send(new URL(url), {
      // Only admins choose the authority.
      rules: null,
      method,
      headers: headers.toJSON() as Record<string, string>,
      body: typeof data === 'string' ? data : undefined,
      signal: limit,
      ca,
      kept,
    });
    return body;
  } catch (cause) {
    signal.throwIfAborted();
    throw unreachable(url, cause);
  }
}

async function textOf(response: IncomingMessage, url: string): Promise<string> {
  try {
    const bytes = await readAtMost(response, ANSWER_BYTES_MAX);
    if (bytes === null) throw new Error('the response is too large');
    return bytes.toString('utf8');
  } catch (cause) {
    throw unreachable(url, cause);
  }
}

function unreachable(url: string, cause: unknown): AcmeError {
  const found = cause instanceof Error && cause.name === 'TimeoutError' ? 'timed out' : messageOf(cause);
  return new AcmeError(`The certificate authority cannot be reached at "${serverOf(url)}": ${found}`, {
    cause,
  });
}

/** Omits the path, which can differ for each order, so that repeated failures have the same message. */
function serverOf(url: string): string {
  return new URL(url).origin;
}

/** Throws for an error response (RFC 8555 6.7), except for `badNonce`, which the library retries. */
function refuse(response: IncomingMessage, url: string, status: number, text: string): void {
  const { type, detail } = problemOf(text);
  if (type?.endsWith(':badNonce') === true) return;
  const retryAfterMs = retryAfterOf(response.headers['retry-after']);
  const found = detail ?? `status ${status} from "${serverOf(url)}"`;
  throw new AcmeError(`The certificate authority rejected the request: ${found}`, {
    problem: type ?? null,
    retryAfterMs,
  });
}

function problemOf(text: string): { readonly type?: string; readonly detail?: string } {
  // Other text is probably a proxy's error page. The status code is enough.
  const { type, detail } = (jsonOrNull(text) ?? {}) as Record<string, unknown>;
  return {
    ...(typeof type === 'string' ? { type: detailText(type) } : {}),
    ...(typeof detail === 'string' ? { detail: detailText(detail) } : {}),
  };
}

/** Sanitizes untrusted text from a problem document before it is stored in the ledger and shown to users. */
export function detailText(detail: string): string {
  return plainLine(detail, SAID_LENGTH_MAX);
}

/** RFC 9110 10.2.3: seconds, or a date. */
function retryAfterOf(text: string | undefined): number | null {
  if (text === undefined) return null;
  const ms = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - Date.now();
  return Number.isFinite(ms) && ms > 0 ? ms : null;
}
