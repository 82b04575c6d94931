import type { Transport } from '@libp2p/interface';
import { tcp, type TCPComponents, type TCPOptions } from '@libp2p/tcp';
import { answeringLookup } from '../../../outside/dial.ts';
import { placeOfMultiaddr } from '../../../src/place.ts';

/** libp2p's TCP transport, which also reaches a distant peer whose hostname has several addresses. */
export function tcpTransport(init: TCPOptions): (components: TCPComponents) => Transport {
  return (components) => {
    const transport = tcp(init)(components);
    const dial = transport.dial.bind(transport);
    transport.dial = (addr, options) => {
      const place = placeOfMultiaddr(addr.toString());
      // The transport passes these options on to Node's `connect`.
      return dial(addr, { ...options, ...(place === null ? {} : { lookup: answeringLookup(place.port) }) });
    };
    return transport;
  };
}
