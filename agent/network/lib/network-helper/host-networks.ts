import { networkInterfaces } from 'node:os';
import type { HostNetwork } from '../../../../src/network/routing/published/forwards.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

/** This host's addresses with their networks, apart from loopback and link-local ones. */
export function hostNetworks(isWanted: (link: string) => boolean = () => true): HostNetwork['addresses'] {
  return Object.entries(networkInterfaces())
    .flatMap(([link, each = []]) => (isWanted(link) ? each : []))
    .flatMap(({ address, cidr, internal }) => {
      if (internal || cidr === null || address.startsWith('fe80:')) return [];
      return [{ address, cidr, contains: (other: string) => isInNetwork(other, cidr) }];
    });
}
