import { isIPv6 } from 'node:net';
import type { Forward, Opening } from '../../../../src/network/routing/published/forwards.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';
import { run } from '../run.ts';

const ENTRY = /src=(\S+) dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)/;

/** The flows that clients sent to `address` and `port`, and that lead to `to` and `toPort`. */
type Flows = {
  readonly address: string;
  readonly port: number;
  readonly to: string;
  readonly toPort: number;
};

/**
 * The kernel applies NAT rules only to a flow's first packet, so a busy UDP client would keep reaching a former dyno.
 * This makes it forget the flows to `watched` ports that do not lead where `forwards` say. The other flows
 * of such a port must stay, or the kernel would choose a dyno for them again.
 */
export async function forgetStaleFlows(
  watched: readonly Opening[],
  forwards: readonly Forward[],
): Promise<void> {
  const udp = watched.filter(({ protocol }) => protocol === 'udp');
  for (const family of new Set(udp.map(({ address }) => (isIPv6(address ?? '') ? 'ipv6' : 'ipv4')))) {
    const listing = await run('conntrack', ['-L', '-f', family, '-p', 'udp']);
    for (const { address, port, to, toPort } of staleFlows(listing, udp, forwards)) {
      const flows = ['-f', family, '-p', 'udp', '--orig-dst', address, '--orig-port-dst', String(port)];
      const end = ['--reply-src', to, '--reply-port-src', String(toPort)];
      // It fails if the flows have just expired.
      await run('conntrack', ['-D', ...flows, ...end]).catch(() => undefined);
    }
  }
}

/** @param listing the output of `conntrack -L` */
export function staleFlows(
  listing: string,
  watched: readonly Opening[],
  forwards: readonly Forward[],
): readonly Flows[] {
  const stale = new Map<string, Flows>();
  for (const line of listing.split('\n')) {
    const [, client = '', address = '', asked, reached = '', reachedPort] = ENTRY.exec(line) ?? [];
    const port = Number(asked);
    const covers = (each: Opening): boolean =>
      each.protocol === 'udp' &&
      each.address === address &&
      port >= each.first &&
      port < each.first + each.count;
    if (!watched.some(covers)) continue;
    const covering = forwards.filter(
      (each) => covers(each) && (each.from === undefined || isInNetwork(client, each.from)),
    );
    // A flow must leave the router's detour once the kernel can take it to a container.
    const direct = covering.filter(({ to }) => to !== address);
    const ends = (direct.length > 0 ? direct : covering).map(
      ({ to, toFirst, first }) => `${to} ${port - first + toFirst}`,
    );
    if (!(ends.length === 0 ? [`${address} ${port}`] : ends).includes(`${reached} ${reachedPort}`))
      stale.set(`${address} ${port} ${reached} ${reachedPort}`, {
        address,
        port,
        to: reached,
        toPort: Number(reachedPort),
      });
  }
  return [...stale.values()];
}
