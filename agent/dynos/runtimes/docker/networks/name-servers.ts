import { isIP, isIPv4 } from 'node:net';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';

/** The second file lists systemd-resolved's upstream servers, which Docker passes to containers on such hosts. */
const FILES = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'];
const ENGINE_SETTINGS = '/etc/docker/daemon.json';

/** The host's non-loopback IPv4 name servers. One may be on this host, and so need a firewall exception. */
export function hostNameServers(files: readonly string[] = FILES): readonly string[] {
  const found = files.flatMap((file) =>
    textOrEmpty(file)
      .matchAll(/^nameserver\s+(\d+\.\d+\.\d+\.\d+)\s*$/gm)
      .toArray(),
  );
  const addresses = found.flatMap(([, address]) => address ?? []);
  return [...new Set(addresses)].filter((address) => !address.startsWith('127.')).sort();
}

/**
 * The name servers that Docker would use for a container, in order. `onHost` is the first of them if only the host can
 * reach it, as with systemd-resolved.
 */
export function upstreamServers(
  files: readonly string[] = FILES,
  engineSettings: string = ENGINE_SETTINGS,
): { readonly onHost: string | null; readonly reachable: readonly string[] } {
  const [, list = ''] = /"dns"\s*:\s*\[([^\]]*)/.exec(textOrEmpty(engineSettings)) ?? [];
  const chosen = list.split('"').filter((word) => isIP(word) !== 0);
  if (chosen.length > 0) return { onHost: null, reachable: chosen };
  const all = files
    .flatMap((file) => [...textOrEmpty(file).matchAll(/^nameserver\s+(\S+)/gm)])
    .flatMap(([, address = '']) => (isIP(address) === 0 ? [] : [address]));
  const reachable = [...new Set(all)].filter((address) => isIPv4(address) && !address.startsWith('127.'));
  return { onHost: all[0] === reachable[0] ? null : (all[0] ?? null), reachable };
}
