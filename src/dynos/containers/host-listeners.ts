import type { RouterPort } from '../../interfaces/runtime.ts';
import { isLoopback } from '../../place.ts';

export type HostListener = RouterPort & { readonly container: string };

/** From here on, Linux numbers the sockets of clients. With UDP they look like those of servers, and keep changing. */
const CLIENT_PORT_MIN = 32_768;
/** Bounds the firewall rules for one container. */
const LISTENERS_MAX = 100;
const NO_CONTAINER = '-';

/**
 * The ports that containers in the host's network offer to other devices. A port is left out if a program of the host
 * has it too, because a rule for it could expose that program.
 * @param lines from agent/dynos/runtimes/docker/host-access/list-listeners.pl
 */
export function offeredPorts(lines: readonly string[]): readonly HostListener[] {
  const all = [...new Set(lines)]
    .sort()
    .flatMap(parseListener)
    .filter(
      ({ host, protocol, port }) => !isLoopback(host) && (protocol === 'tcp' || port < CLIENT_PORT_MIN),
    );
  const offered = [...Map.groupBy(all, ({ protocol, port }) => `${protocol} ${port}`).values()]
    .filter((same) => same.every(({ container }) => container !== NO_CONTAINER))
    .flat();
  return [...Map.groupBy(offered, ({ container }) => container).values()].flatMap((own) =>
    own.slice(0, LISTENERS_MAX),
  );
}

export function parseListener(line: string): readonly HostListener[] {
  const match = /^(tcp|udp) ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) (\S+)$/.exec(line);
  if (match === null) return [];
  const [, protocol, address = '', port = '', container = ''] = match;
  return [
    {
      protocol: protocol === 'tcp' ? 'tcp' : 'udp',
      host: parseAddress(address),
      port: parseInt(port, 16),
      container,
    },
  ];
}

/** /proc/net prints words of four bytes, which are little-endian on x64 and arm64. */
function parseAddress(printed: string): string {
  const hex = printed.replace(/(..)(..)(..)(..)/g, '$4$3$2$1').replace(/^0{20}FFFF/, '');
  if (hex.length === 8) return (hex.match(/../g) ?? []).map((byte) => parseInt(byte, 16)).join('.');
  return new URL(`http://[${hex.replace(/(.{4})\B/g, '$1:')}]`).hostname.slice(1, -1);
}
