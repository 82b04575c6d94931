import { isIP, isIPv4 } from 'node:net';
import { parseResolvConf, type Resolver } from '../../../../../src/dynos/networks/plan-resolver.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';

/** The second file lists systemd-resolved's upstream servers, which Docker passes to containers on such hosts. */
const FILES = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'];
const ENGINE_SETTINGS = '/etc/docker/daemon.json';
const ENGINE_PID = '/run/docker.pid';

/** The host's non-loopback IPv4 name servers. One may be on this host, and so need a firewall exception. */
export function hostNameServers(files: readonly string[] = FILES): readonly string[] {
  return reachableAmong(files.flatMap((file) => parseResolvConf(textOrEmpty(file)).servers)).sort();
}

/** What Docker would give a container now. The Engine's own settings outrank the host's files. */
export function hostResolver(
  files: readonly string[] = FILES,
  engineSettings: string = ENGINE_SETTINGS,
): Resolver {
  const [own, ...others] = files.map((file) => parseResolvConf(textOrEmpty(file)));
  const settings = textOrEmpty(engineSettings);
  const flags = textOrEmpty(`/proc/${Number(textOrEmpty(ENGINE_PID))}/cmdline`);
  const chosen = (key: string, flag: string): readonly string[] | undefined => {
    const [, list = ''] = new RegExp(`"${key}"\\s*:\\s*\\[([^\\]]*)`).exec(settings) ?? [];
    const found = [
      ...list.matchAll(/"([^"]+)"/g),
      ...flags.matchAll(new RegExp(`--${flag}[=\0]([^\0]+)`, 'g')),
    ];
    return found.length === 0 ? undefined : found.map(([, value = '']) => value);
  };
  const chosenServers = chosen('dns', 'dns');
  const servers = (chosenServers ?? own?.servers ?? []).filter((address) => isIP(address) !== 0);
  return {
    servers,
    reachable: chosenServers ?? reachableAmong([...servers, ...others.flatMap((each) => each.servers)]),
    search: chosen('dns-search', 'dns-search') ?? own?.search ?? [],
    options: chosen('dns-opts', 'dns-opt') ?? own?.options ?? [],
  };
}

/**
 * The name servers that Docker would use for a container, in order. `onHost` is the first of them if only the host can
 * reach it, as with systemd-resolved.
 */
export function upstreamServers({ servers, reachable }: Resolver = hostResolver()): {
  readonly onHost: string | null;
  readonly reachable: readonly string[];
} {
  return { onHost: servers[0] === reachable[0] ? null : (servers[0] ?? null), reachable };
}

function reachableAmong(servers: readonly string[]): string[] {
  return [...new Set(servers)].filter((address) => isIPv4(address) && !/^(127|0)\./.test(address));
}
