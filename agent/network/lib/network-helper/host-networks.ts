import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { HostNetwork } from '../../../../src/network/routing/published/forwards.ts';

/** This host's addresses with their networks, apart from loopback and link-local ones. */
export function hostNetworks(isWanted: (link: string) => boolean = () => true): HostNetwork['addresses'] {
  return Object.entries(networkInterfaces())
    .flatMap(([link, each = []]) => (isWanted(link) ? each : []))
    .flatMap(({ address, cidr, internal }) => {
      if (internal || cidr === null || address.startsWith('fe80:')) return [];
      const network = new BlockList();
      network.addSubnet(address, Number(cidr.split('/')[1]), familyOf(address));
      return [{ address, cidr, contains: (other: string) => network.check(other, familyOf(other)) }];
    });
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}
