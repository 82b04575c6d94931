import type { Socket } from 'node:net';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { matchDomain } from '../../../src/network/routing/match-hostname.ts';
import type { SiteRoutes } from '../../../src/network/routing/table.ts';
import { dialledNames, entrancesOf } from '../../../src/sites/entrance/plan-entrance.ts';
import { ENTRANCE, type PassedVisitor } from '../../../src/sites/entrance/protocol.ts';
import type { EntranceParts } from './entrance-parts.ts';
import { LanePool } from './lane-pool.ts';
import { openPassedSocket, passedPath } from './passed-socket.ts';
import { Reception } from './reception.ts';

type Taker = LanePool | 'own-link';

/** Takes the connections that the router passes on: this cluster's links, and the visitors of the homes behind it. */
export class PublicSide implements Disposable {
  readonly #parts: EntranceParts;
  readonly #reception: Reception;
  readonly #pools = new Map<SiteId, LanePool>();
  #takers: Readonly<Record<string, Taker>> = {};
  #socket: Disposable | null = null;

  constructor(parts: EntranceParts) {
    this.#parts = parts;
    this.#reception = new Reception(parts.log);
  }

  poolOf(site: SiteId): LanePool {
    const pool = this.#pools.get(site) ?? new LanePool(this.#parts.log);
    this.#pools.set(site, pool);
    return pool;
  }

  async follow(view: View): Promise<SiteRoutes> {
    const { siteLinks, dir, log, closing } = this.#parts;
    const homes = entrancesOf(view, 'site').map(({ id }) => id);
    for (const [site, pool] of this.#pools) {
      if (homes.includes(site)) continue;
      pool[Symbol.dispose]();
      this.#pools.delete(site);
    }
    // Later entries win, so no home can claim one of this cluster's links.
    const takers = [
      ...homes.flatMap((site) =>
        (siteLinks.orderOf(site, ENTRANCE)?.names ?? []).map((name) => [name, this.poolOf(site)] as const),
      ),
      ...dialledNames(view).map((name) => [name, 'own-link'] as const),
    ];
    this.#takers = Object.fromEntries<Taker>(takers);
    if (takers.length === 0) return {};
    this.#socket ??= await openPassedSocket(passedPath(dir.path), log, (visitor, socket) =>
      this.#take(visitor, socket),
    );
    if (closing.aborted) this[Symbol.dispose]();
    return { passedNames: Object.fromEntries(takers.map(([name]) => [name, true] as const)) };
  }

  [Symbol.dispose](): void {
    this.#socket?.[Symbol.dispose]();
    for (const pool of this.#pools.values()) pool[Symbol.dispose]();
  }

  async #take(visitor: PassedVisitor, socket: Socket): Promise<void> {
    const taker = matchDomain(this.#takers, visitor.name);
    if (taker === null) socket.destroy();
    else if (taker === 'own-link') this.#parts.siteLinks.accept(socket, visitor.address);
    else await this.#reception.receive(visitor, socket, taker);
  }
}
