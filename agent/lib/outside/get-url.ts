import { request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { SecureContext } from 'node:tls';
import { PlatformError } from '../../../src/errors.ts';
import { outsideLookup } from './resolve-outside.ts';
import type { UrlRules } from './resolve-outside.ts';
import { VERSION } from '../version.ts';

export type Got = {
  /** The final URL after redirects. */
  readonly url: URL;
  readonly status: number;
  readonly body: IncomingMessage;
};

export type GetOptions = {
  readonly method?: 'HEAD';
  readonly headers?: Readonly<Record<string, string>>;
  /** The Authorization header for each origin. Defaults to the login in the URL, for the URL's origin. */
  readonly authorizations?: ReadonlyMap<string, string | null>;
  readonly secureContext?: SecureContext;
  readonly isHttpsOnly?: boolean;
  /** Fails the request or its body after this much silence. */
  readonly idleMs?: number;
};

const REDIRECTS_MAX = 10;

/**
 * Fetches a user-supplied URL. Every request, including each redirect, connects only to addresses that were checked.
 * @throws PlatformError if an address is not allowed; network errors pass through
 */
export async function getUrl(
  text: string,
  rules: UrlRules,
  signal: AbortSignal,
  options: GetOptions = {},
): Promise<Got> {
  let url = new URL(text);
  const { authorizations = new Map([[url.origin, authorizationOf(url)]]) } = options;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
    if (options.isHttpsOnly === true && url.protocol !== 'https:') {
      throw new PlatformError('invalid_params', `Cannot continue at ${url.origin}: it does not use HTTPS`);
    }
    const body = await send(url, authorizations.get(url.origin) ?? null, rules, signal, options);
    const status = body.statusCode ?? 0;
    const location = [301, 302, 303, 307, 308].includes(status) ? body.headers.location : undefined;
    if (location === undefined) return { url, status, body };
    body.destroy();
    const next = URL.parse(location, url.href);
    if (next === null || !/^https?:$/.test(next.protocol))
      throw new Error('It redirects to an invalid or non-HTTP URL');
    url = next;
  }
  throw new Error(`It redirects more than ${REDIRECTS_MAX} times`);
}

/** Posts to a user-supplied URL, without following redirects. Returns the status. */
export async function postJson(
  url: URL,
  value: unknown,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<number> {
  const response = await send(url, authorizationOf(url), rules, signal, { json: JSON.stringify(value) });
  response.destroy();
  return response.statusCode ?? 0;
}

/** The URL's port, or its protocol's default. */
export function portOf({ port, protocol }: URL): number {
  return port === '' ? (DEFAULT_PORTS[protocol] ?? 0) : Number(port);
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'git:': 9418 };

async function send(
  url: URL,
  authorization: string | null,
  rules: UrlRules,
  signal: AbortSignal,
  { json, method, headers, secureContext, idleMs }: GetOptions & { readonly json?: string },
): Promise<IncomingMessage> {
  const lookup = await outsideLookup(url.hostname, portOf(url), rules);
  const bare = new URL(url);
  bare.username = '';
  bare.password = '';
  return await new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(
      bare,
      {
        // A pooled connection might lead to an address that was allowed under different rules.
        agent: false,
        method: method ?? (json === undefined ? 'GET' : 'POST'),
        timeout: idleMs,
        ...(secureContext === undefined ? {} : { secureContext }),
        lookup,
        signal,
        headers: {
          'User-Agent': `kith/${VERSION}`,
          ...headers,
          ...(authorization === null ? {} : { authorization }),
        },
      },
      resolve,
    );
    request.on('error', reject);
    if (idleMs !== undefined)
      request.once('timeout', () => request.destroy(new Error('the connection timed out')));
    if (json !== undefined) request.setHeader('Content-Type', 'application/json');
    request.end(json);
  });
}

function authorizationOf({ username, password }: URL): string | null {
  if (username === '' && password === '') return null;
  const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return `Basic ${Buffer.from(login, 'utf8').toString('base64')}`;
}
