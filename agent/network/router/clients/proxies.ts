import type { Trust } from '../../../../src/network/routing/client-story.ts';
import { NetworksWithoutDynos } from '../gate/networks.ts';

/** The proxies in front of this router whose `X-Forwarded` headers are trusted. */
export class Proxies {
  readonly ranges: readonly string[] | null;
  readonly #trusted: NetworksWithoutDynos;
  /** Proxy support is disabled, including reports of untrusted proxies. */
  readonly isOff: boolean;

  /**
   * Loopback addresses are also trusted, but only for the scheme, to support a local proxy that terminates TLS. Process
   * dynos can connect from loopback too. A forged scheme affects only its sender, whereas a forged client address or
   * hostname could harm others.
   * @param ranges fully trusted networks or addresses; null trusts nothing, not even loopback
   * @param dynoNetworks the networks of this host's containers
   */
  constructor(ranges: readonly string[] | null, dynoNetworks: readonly string[] = []) {
    this.ranges = ranges;
    this.isOff = ranges === null;
    this.#trusted = new NetworksWithoutDynos(ranges ?? [], dynoNetworks);
  }

  /** @param address a connection's address, from `plainAddress` */
  trustIn(address: string): Trust {
    if (this.includes(address)) return 'all';
    return !this.isOff && (address.startsWith('127.') || address === '::1') ? 'scheme' : 'nothing';
  }

  includes(address: string): boolean {
    return this.#trusted.includes(address);
  }
}
