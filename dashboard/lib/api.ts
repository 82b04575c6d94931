import type { ErrorResource } from '../../src/api/error.ts';
import type { ApiClient, BodyAt, Known, ResultAt } from '../../src/api/client.ts';
import type { Method } from '../../src/api/endpoint.ts';
import { dropRejectedToken, session } from './session.ts';
import { DASHBOARD_HEADER } from '../../src/api/dashboard-header.ts';

export class ApiError extends Error {
  /** Null if the peer did not respond. */
  readonly status: number | null;
  readonly hint: string | undefined;

  constructor(status: number | null, message: string, hint?: string) {
    super(message);
    this.status = status;
    this.hint = hint;
  }
}

type Options<Body = unknown> = {
  readonly body?: Body;
  /** Sent instead of a JSON body. The browser streams it from disk. */
  readonly file?: Blob;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly range?: string | undefined;
  readonly signal?: AbortSignal;
  /** Replaces the session's token. */
  readonly token?: string;
};
export type Page<T> = { readonly body: T; readonly nextRange: string | null };

const READ_MS_MAX = 10_000;
const WRITE_MS_MAX = 60_000;
export const PAGES_MAX = 50;

/** The same calls as in the CLI. `src/api/client.ts` explains how the compiler checks them. */
export const api: ApiClient = {
  get: (path, options = {}) => bodyOf(read(path, options, PAGES_MAX)),
  post: (path, ...[body, options]) => bodyOf(send('POST', path, { ...options, body })),
  put: (path, ...[body, options]) => bodyOf(send('PUT', path, { ...options, body })),
  patch: (path, ...[body, options]) => bodyOf(send('PATCH', path, { ...options, body })),
  delete: (path, ...[body, options]) => bodyOf(send('DELETE', path, { ...options, body })),
};

/** Sends one request. Unlike `api`, it can use another token. */
export function request<M extends Method, Path extends string>(
  method: M,
  path: Known<M, Path>,
  options: Options<NoInfer<BodyAt<M, Path>>> = {},
): Promise<Page<ResultAt<M, Path>>> {
  return send(method, path, options);
}

async function bodyOf<T>(page: Promise<Page<T>>): Promise<T> {
  return (await page).body;
}

/** Calls the API. Signs out if the peer rejects the session's token. */
async function send<T>(method: Method, path: string, options: Options = {}): Promise<Page<T>> {
  const { body, file, range, signal, token = session.get().token } = options;
  const late = AbortSignal.timeout(options.timeoutMs ?? (method === 'GET' ? READ_MS_MAX : WRITE_MS_MAX));
  try {
    const response = await fetch(path, {
      method,
      headers: {
        Accept: 'application/vnd.heroku+json; version=3',
        [DASHBOARD_HEADER]: '1',
        'Content-Type': file === undefined ? 'application/json' : 'application/octet-stream',
        ...(token === null ? {} : { Authorization: `Bearer ${token}` }),
        ...(range === undefined ? {} : { Range: range }),
        ...options.headers,
      },
      body: file ?? (body === undefined ? null : JSON.stringify(body)),
      // Keeps config vars out of the browser's disk cache.
      cache: 'no-store',
      signal: signal === undefined ? late : AbortSignal.any([signal, late]),
    });
    // A poll may start just after a sign-out. Its refusal must not keep this tab from following the next sign-in.
    if (response.status === 401 && token !== null && token === session.get().token) dropRejectedToken();
    if (!response.ok) throw await errorOf(response);
    return { body: (await response.json()) as T, nextRange: response.headers.get('Next-Range') };
  } catch (error) {
    throw toApiError(error);
  }
}

/** Reads a resource. For a list, follows `Next-Range` for up to `pagesMax` pages. */
export async function read<T>(path: string, options: Options, pagesMax: number): Promise<Page<T>> {
  let { body, nextRange } = await send<T>('GET', path, options);
  for (let pages = 1; pages < pagesMax && nextRange !== null; pages += 1) {
    const next = await send<T>('GET', path, { ...options, range: nextRange });
    body = [body, next.body].flat() as T;
    nextRange = next.nextRange;
  }
  return { body, nextRange };
}

export async function errorOf(response: Response): Promise<ApiError> {
  const { message, hint } = (await response.json()) as ErrorResource;
  return new ApiError(response.status, message, hint);
}

export function toApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(
    null,
    'The host did not respond',
    'Check your connection, and that its agent is running',
  );
}

/** The path of a URL from the API. Behind a proxy, the URL's own scheme and host may be wrong. */
export const pathOf = (url: string): string => new URL(url).pathname;
