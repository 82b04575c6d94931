import type { HostNetwork } from '../../../../src/network/routing/published/forwards.ts';
import { hostNetworks } from '../../lib/network-helper/host-networks.ts';
import { ipList, run } from '../run.ts';

/** One network of a bridge. `index` is the interface's number. */
export type InnerBridge = HostNetwork['addresses'][number] & { readonly index: number };

/** The networks that containers can be in. No forward may lead to another device of the home. */
export async function innerBridges(): Promise<readonly InnerBridge[]> {
  const [bridges, routes] = await Promise.all([
    ipList<{ readonly ifname?: string; readonly ifindex: number }>('link', 'show', 'type', 'bridge'),
    ipList<{ readonly dev?: string }>('route', 'show', 'default'),
  ]).catch(() => [[], []] as const);
  return bridges
    .filter(({ ifname }) => routes.every(({ dev }) => dev !== ifname))
    .flatMap(({ ifname, ifindex: index }) =>
      hostNetworks((link) => link === ifname).map((network) => ({ ...network, index })),
    );
}

/** Docker's own table drops new connections to ports that Docker has not published. No other table can overrule it. */
export async function isDockerInNft(): Promise<boolean> {
  return /^table ip docker-bridges$/m.test(await run('nft', ['list', 'tables']).catch(() => ''));
}
