import type { StateMessage } from './control.ts';
import type { PeerTls } from '../links/peer-tls.ts';
import { Proxies } from '../clients/proxies.ts';
import type { RouterCore } from '../router-core.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { Origins } from '../gate/origins.ts';

/** Applies the agent's tables to this process, and keeps the latest ones for a successor or a new worker. */
export class RouterState {
  readonly core: RouterCore;
  readonly #peerTls: PeerTls;
  readonly #latest = new Map<string, StateMessage>();
  #sources = '';

  constructor(core: RouterCore, peerTls: PeerTls) {
    this.core = core;
    this.#peerTls = peerTls;
  }

  /** Includes the routes and keys that were kept from earlier tables. */
  get messages(): Iterable<StateMessage> {
    return this.#latest.values();
  }

  apply(message: StateMessage): void {
    const { core } = this;
    this.#latest.set(message.t, message);
    switch (message.t) {
      case 'table':
        this.#peerTls.setMembers(message.keys);
        core.requests.follow(message.table);
        // Update peer addresses before `setTable` wakes held requests.
        core.links.follow(message.table);
        core.pools.follow(message.table);
        core.keepalives.follow(message.table);
        this.#followSources(message.table, core.proxies.ranges);
        core.routes.setTable(message.table);
        this.#latest.set('table', { ...message, table: core.routes.table ?? message.table });
        return;
      case 'certs':
        core.clientTls.setCerts(message.table);
        this.#latest.set('certs', { ...message, table: core.clientTls.table });
        return;
      case 'pages':
        core.routes.pages = message.table;
        return;
      case 'proxies':
        this.#followSources(core.routes.table ?? {}, message.ranges);
    }
  }

  /** Rebuilds the lists of addresses, which most tables leave unchanged. */
  #followSources(
    table: Pick<RouteTable, 'dynoNetworks' | 'dynoHosts' | 'home' | 'guessesHome'>,
    proxies: readonly string[] | null,
  ): void {
    const sources = JSON.stringify([
      table.dynoNetworks,
      table.dynoHosts,
      table.home,
      table.guessesHome,
      proxies,
    ]);
    if (sources === this.#sources) return;
    this.#sources = sources;
    this.core.proxies = new Proxies(proxies, table.dynoNetworks);
    this.core.origins = new Origins(table, proxies ?? []);
  }
}
