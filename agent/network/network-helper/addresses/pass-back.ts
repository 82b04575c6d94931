/*
 * After a planned handover, packets of open TCP connections reach the new holder, which would reset them. So it notes
 * the connections that begin here, and passes all other TCP packets to the former holder. That host still has the address
 * on loopback, and answers the client directly.
 */
import { isIPv6 } from 'node:net';
import { messageOf } from '../../../../src/errors.ts';
import { nft } from '../run.ts';
import { macvlanOf, type Place } from './commands.ts';

const CONNECTIONS_MAX = 262_144;

/** Requires nftables. Without it, the handover still works, but ends open connections. */
export async function startPassingBack({ address, link }: Place, formerHolder: string): Promise<void> {
  const [ip, type] = isIPv6(address) ? ['ip6', 'ipv6_addr'] : ['ip', 'ipv4_addr'];
  const client = `${ip} saddr . tcp sport`;
  const rules = `${deletion(address)}
table netdev ${macvlanOf(address)} {
  set begun { type ${type} . inet_service; flags dynamic; size ${CONNECTIONS_MAX}; }
  chain arriving {
    type filter hook ingress device "${link}" priority 0;
    ${ip} daddr ${address} tcp flags & (syn | ack) == syn add @begun { ${client} }
    ${ip} daddr ${address} tcp flags & syn == 0 ${client} != @begun fwd ${ip} to ${formerHolder} device "${link}"
  }
}
`;
  await nft(rules).catch((error: unknown) =>
    console.error(`Open connections to ${address} will end. ${messageOf(error)}`),
  );
}

export async function stopPassingBack(address: string): Promise<void> {
  await nft(deletion(address)).catch(() => undefined);
}

/** Succeeds even if the table does not exist. */
function deletion(address: string): string {
  return `table netdev ${macvlanOf(address)} {}\ndelete table netdev ${macvlanOf(address)}\n`;
}
