import type { Protocol } from '../../../ledger/published-ports/published-types.ts';

/** A socket that takes a port's traffic. `address` is as the kernel stores it: see `addressBytes`. */
export type BoundSocket = {
  readonly address: Buffer;
  readonly port: number;
  readonly uid: number;
  readonly inode: string;
};

const TCP_LISTEN = '0A';
const UDP_UNCONNECTED = '07';

/** Parses /proc/net/tcp, tcp6, udp or udp6 of a little-endian host. */
export function parseSocketTable(protocol: Protocol, text: string): readonly BoundSocket[] {
  return text.split('\n').flatMap((line) => {
    const [, local = '', , state, , , , uid, , inode = ''] = line.trim().split(/\s+/);
    if (state !== (protocol === 'tcp' ? TCP_LISTEN : UDP_UNCONNECTED)) return [];
    const [address = '', port = ''] = local.split(':');
    return [
      {
        address: Buffer.from(address, 'hex').swap32(),
        port: Number.parseInt(port, 16),
        uid: Number(uid),
        inode,
      },
    ];
  });
}

export function isWildcard({ address }: BoundSocket): boolean {
  return address.every((byte) => byte === 0);
}
