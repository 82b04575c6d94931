import { isIPv6 } from 'node:net';
import { connectLimit, dialAny } from '../../../outside/dial.ts';
import { getUrl } from '../../../outside/get-url.ts';
import { resolveOutside, networksOfThisHost } from '../../../outside/resolve-outside.ts';
import { closedKind } from '../../../src/lib/outside/address-kind.ts';
import { portOf } from '../../../src/lib/outside/ip-address.ts';
import { proxyFor } from '../../../src/lib/outside/proxy-for.ts';
import { type UrlRules, isNear } from '../../../src/lib/outside/url-rules.ts';

/** Options that make git connect only to checked addresses, without exposing credentials. */
export type GitAddress = {
  /** Without user and password. */
  readonly url: string;
  /** A line of git's credential store. */
  readonly login: string | null;
  /** For `git -c`. */
  readonly settings: readonly string[];
  readonly env: Readonly<Record<string, string>>;
};

const PROBE_MS = 3_000;
const DIRECT = { no_proxy: '*', NO_PROXY: '*' };
const REFS = '/info/refs?service=git-upload-pack';

/**
 * SSH and file URLs are not checked, because only admins may use them.
 * @throws PlatformError if the address is not allowed
 */
export async function addressOfRepository(
  text: string,
  rules: UrlRules,
  env: Readonly<Record<string, string>>,
): Promise<GitAddress> {
  const url = URL.parse(text);
  if (url === null || !/^(?:https?|git):$/.test(url.protocol)) {
    return { url: text, login: null, settings: [], env: {} };
  }
  const port = portOf(url);
  const found = await resolveOutside(url.hostname, port, rules).catch((error: unknown) => {
    // A proxy resolves the hostname itself, so the lookup is allowed to fail on this host.
    if (isLookupFailure(error) && proxyFor(url, env) !== null) return [];
    throw error;
  });
  const addresses = found.map((address) => (isIPv6(address) ? `[${address}]` : address));
  const [first] = addresses;
  if (url.protocol === 'git:') {
    // The git protocol sends the hostname in its request, and servers use it to select the repository.
    const GIT_OVERRIDE_VIRTUAL_HOST = url.host;
    const place = first === undefined ? url.host : `${first}:${port}`;
    return {
      url: text.replace(url.host, place),
      login: null,
      settings: [],
      env: { GIT_OVERRIDE_VIRTUAL_HOST },
    };
  }
  const { origin, username, password } = url;
  const isLiteral = /^\[|^[\d.]+$/.test(url.hostname);
  return {
    url: `${origin}${url.pathname}${url.search}`,
    login: username === '' ? null : `${url.protocol}//${username}:${password}@${url.host}`,
    settings: [
      // Keep the host's credential helpers if the URL has no username.
      ...(username === '' ? [] : ['credential.helper=', 'credential.helper=store']),
      'http.followRedirects=false',
      ...(isLiteral || first === undefined
        ? []
        : [`http.curloptResolve=${url.hostname}:${port}:${addresses.join(',')}`]),
    ],
    env: await proxyEnv(url, found, env),
  };
}

/** Whether git failed on a redirect, which it is configured not to follow. */
export function isRedirect(said: string): boolean {
  return /returned error: 30\d/.test(said);
}

/** Follows a repository's redirects, checking each address, and returns its new URL. */
export async function redirected(text: string, rules: UrlRules, signal: AbortSignal): Promise<string> {
  const { url, body } = await getUrl(`${text.replace(/\/$/, '')}${REFS}`, {
    rules: { ...rules, trustsProxy: true },
    signal,
  });
  body.destroy();
  if (url.href.endsWith(REFS)) return url.href.slice(0, -REFS.length);
  throw new Error(`it redirects to a page at "${url.origin}" that is not a git repository`);
}

/** Git reads the proxy settings itself. These variables correct it where it would decide differently from `send`. */
async function proxyEnv(
  url: URL,
  addresses: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Readonly<Record<string, string>>> {
  const proxy = proxyFor(url, env);
  if (proxy === null) return proxyFor(url, { ...env, no_proxy: '', NO_PROXY: '' }) === null ? {} : DIRECT;
  // Git ignores HTTP_PROXY, and would resolve the unchecked name itself.
  const key = `${url.protocol.slice(0, -1)}_proxy`;
  if (addresses.length === 0) return { [key]: env[key] || proxy.href };
  const own = networksOfThisHost();
  if (!addresses.some((address) => isNear(address, own))) return {};
  // A repository in another private network may be reachable only through the proxy.
  using limit = connectLimit(PROBE_MS);
  const socket = await dialAny(addresses, portOf(url), limit.signal).catch(() => null);
  socket?.destroy();
  return socket !== null || addresses.some((address) => closedKind(address) === 'loopback') ? DIRECT : {};
}

function isLookupFailure(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error && error.syscall === 'getaddrinfo';
}
