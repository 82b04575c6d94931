import type { Protocol } from '../../../ledger/published-ports/published-types.ts';
import { ipBytes } from '../../../lib/outside/ip-address.ts';

export type Endpoint = { readonly address: string; readonly port: number };

const SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1');
const VERSION_2_PROXY = 0x21;

/**
 * Version 2 of the PROXY protocol. It precedes a TCP stream, or each datagram. Both addresses are of one family.
 * @see https://www.haproxy.org/download/2.9/doc/proxy-protocol.txt, section 2.2
 */
export function proxyHeader(protocol: Protocol, client: Endpoint, asked: Endpoint): Buffer {
  const body = Buffer.concat([
    addressBytes(client.address),
    addressBytes(asked.address),
    wordBytes([client.port, asked.port]),
  ]);
  const family = (client.address.includes(':') ? 0x20 : 0x10) | (protocol === 'tcp' ? 1 : 2);
  return Buffer.concat([SIGNATURE, Buffer.of(VERSION_2_PROXY, family), wordBytes([body.length]), body]);
}

/** The 4 or 16 bytes of a valid address. */
export function addressBytes(address: string): Buffer {
  return Buffer.from(ipBytes(address) ?? []);
}

function wordBytes(words: readonly number[]): Buffer {
  return Buffer.from(words.flatMap((word) => [word >> 8, word & 0xff]));
}
