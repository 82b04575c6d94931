import { PlatformError } from '../../errors.ts';
import { bareHost } from '../outside/ip-address.ts';
import { shownUrl } from './secret-url.ts';

/** How to connect to a git repository's server. */
export type RepositoryPlace = {
  readonly via: 'http' | 'git' | 'ssh';
  /** The URL passed to git. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
};

const PORTS: Readonly<Record<string, number>> = { 'https:': 443, 'http:': 80, 'git:': 9418, 'ssh:': 22 };
/** The scp-like form `git@github.com:me/app.git`. Its path is relative to the user's home directory. */
const SHORT_SSH = /^(?:([A-Za-z0-9_][\w.-]*)@)?([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\]):(?!\/\/)(\S+)$/;
/** A URL without a scheme, as copied from a browser's address bar. */
const BARE = /^[a-z0-9-]+(?:\.[a-z0-9-]+)+\/\S+\/\S+$/i;
const HOST = /^(?:[A-Za-z0-9_][\w.-]*|\[[0-9A-Fa-f:.]+\])$/;

/**
 * Parses a repository URL in the forms that git and git hosts use.
 * @throws PlatformError `invalid_params`, with the URL's secrets masked
 */
export function parseRepositoryUrl(text: string): RepositoryPlace {
  const given = text.trim().replace(/^git\+ssh:/i, 'ssh:');
  if (!given.includes('://')) {
    const [, , host] = SHORT_SSH.exec(given) ?? [];
    if (host !== undefined) return { via: 'ssh', url: given, host: bareHost(host).toLowerCase(), port: 22 };
    if (BARE.test(given)) return parseRepositoryUrl(`https://${given}`);
    throw notOne(text);
  }
  const url = URL.parse(given);
  const port = PORTS[url?.protocol ?? ''];
  if (url === null || port === undefined || !HOST.test(url.hostname) || url.pathname.length < 2) {
    throw notOne(text);
  }
  const via = url.protocol === 'ssh:' ? 'ssh' : url.protocol === 'git:' ? 'git' : 'http';
  // ssh would treat a username that starts with a dash as an option.
  if (via === 'ssh' && !/^(?!-)[\w.-]*$/.test(url.username)) throw notOne(text);
  return {
    via,
    url: given,
    host: bareHost(url.hostname).toLowerCase(),
    port: url.port === '' ? port : Number(url.port),
  };
}

function notOne(text: string): PlatformError {
  return new PlatformError('invalid_params', `"${shownUrl(text)}" is not the URL of a git repository`, {
    hint: 'Use a URL like https://github.com/me/app.git or git@github.com:me/app.git',
  });
}
