import { atInternalHost } from '../../../src/lib/names/internal-host.ts';

/** Translates a URL from the ledger or a config var for use on this peer. `kith.internal` differs on each peer. */
export type AddressHere = (address: URL) => URL;

/** @param internalHost the address where this peer's router listens for internal ports */
export function addressHere(internalHost: string): AddressHere {
  return (address) => {
    const here = new URL(address);
    here.hostname = atInternalHost(address.hostname, internalHost);
    return here;
  };
}
