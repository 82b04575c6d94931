import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { gitCaEnv } from '../../../outside/git-cas.ts';
import { resolveOutside } from '../../../outside/resolve-outside.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { Remote } from '../../../src/interfaces/repositories.ts';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';
import type { RepositoryPlace } from '../../../src/lib/names/repository-url.ts';
import { addressOfRepository } from '../lib/git-address.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

/** Settings that restrict git to checked addresses and keep secrets off its command line. */
export type RemoteWay = {
  readonly url: string;
  readonly settings: readonly string[];
  readonly env: Readonly<Record<string, string>>;
};

/** Proxy and CA settings inherited from the agent's environment. */
const PASSED_ON = /^(?:(?:https?|all|no)_proxy|SSL_CERT_(?:FILE|DIR)|GIT_SSL_CAINFO)$/i;
const CONNECT_S = 20;

/**
 * @param home a private temporary folder that holds the secrets while git runs
 * @throws PlatformError if the address is not allowed
 */
export async function wayTo(remote: Remote, home: string, rules: UrlRules): Promise<RemoteWay> {
  await mkdir(home, { recursive: true, mode: 0o700 });
  const place = parseRepositoryUrl(remote.url);
  const outer = Object.entries(process.env).flatMap(([key, value]) =>
    value !== undefined && PASSED_ON.test(key) ? [[key, value] as const] : [],
  );
  const env = {
    ...Object.fromEntries(outer),
    HOME: home,
    GIT_TERMINAL_PROMPT: '0',
    GIT_ALLOW_PROTOCOL: 'http:https:git:ssh',
  };
  if (place.via === 'ssh') return wayBySsh(remote, place, home, rules, env);
  const found = await addressOfRepository(place.url, rules, env);
  if (found.login !== null) {
    await writeFile(join(home, '.git-credentials'), `${found.login}\n`, { mode: 0o600 });
  }
  const cas = await gitCaEnv(found.url, join(home, 'cas.pem'), env);
  return { url: found.url, settings: found.settings, env: { ...env, ...found.env, ...cas } };
}

/** The SSH host keys that the server presented, for verifying later connections. */
export async function hostKeysIn(home: string): Promise<string | null> {
  const text = await readFile(knownHosts(home), 'utf8').catch(() => '');
  return text === '' ? null : text;
}

async function wayBySsh(
  { deployKey, hostKeys }: Remote,
  { url, host, port }: RepositoryPlace,
  home: string,
  rules: UrlRules,
  env: Readonly<Record<string, string>>,
): Promise<RemoteWay> {
  const found = await resolveOutside(host, port, rules);
  // ssh takes one address. Prefer IPv4, because IPv6 is broken on many home networks.
  const first = found.find((address) => !isIPv6(address)) ?? found[0];
  const keyFile = join(home, 'key');
  await writeFile(keyFile, deployKey ?? '', { mode: 0o600 });
  await writeFile(knownHosts(home), hostKeys ?? '', { mode: 0o600 });
  const options = {
    HostName: first ?? host,
    HostKeyAlias: port === 22 ? host : `[${host}]:${port}`,
    UserKnownHostsFile: `"${knownHosts(home)}"`,
    GlobalKnownHostsFile: '/dev/null',
    StrictHostKeyChecking: hostKeys === null ? 'accept-new' : 'yes',
    UpdateHostKeys: 'no',
    IdentityFile: `"${keyFile}"`,
    IdentitiesOnly: 'yes',
    IdentityAgent: 'none',
    BatchMode: 'yes',
    ConnectTimeout: String(CONNECT_S),
    AddressFamily: isIPv6(first ?? '') ? 'inet6' : 'any',
  };
  const words = Object.entries(options).flatMap(([key, value]) => ['-o', `${key}=${value}`]);
  // Git passes this command to a shell.
  const command = ['ssh', '-F', '/dev/null', ...words].map(shellQuote);
  return { url, settings: [], env: { ...env, GIT_SSH_COMMAND: command.join(' '), GIT_SSH_VARIANT: 'ssh' } };
}

const knownHosts = (home: string): string => join(home, 'known_hosts');
