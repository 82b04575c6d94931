import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { connectLimit, opened } from '../../../outside/dial.ts';
import { privateSuffixes, publicDomain } from '../../../src/ledger/https/private-names.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import type { View } from '../../../src/ledger/view.ts';
import { isEveryAddress } from '../../../src/place.ts';
import type { SiteRoutes } from '../../../src/network/routing/table.ts';
import { dialledNames, entrancesOf, laneHosts } from '../../../src/sites/entrance/plan-entrance.ts';
import { LANE, type PassedVisitor } from '../../../src/sites/entrance/protocol.ts';
import { sendJson } from '../../lib/processes/json-lines.ts';
import type { EntranceParts } from './entrance-parts.ts';
import { HomeLanes } from './home-lanes.ts';
import { introduce } from './introduce.ts';
import { passedPath } from './passed-socket.ts';

/** Connects this host to the entrances that its cluster has added. */
export class HomeSide implements Disposable {
  readonly #parts: EntranceParts;
  readonly #token = randomBytes(16).toString('hex');
  readonly #lanes = new Map<SiteId, HomeLanes>();
  #linkNames: ReadonlySet<string> = new Set();

  constructor(parts: EntranceParts) {
    this.#parts = parts;
  }

  /** Returns what the router must know before `choose` is called. */
  follow(view: View): SiteRoutes {
    const sites = entrancesOf(view, 'office').map(({ id }) => id);
    for (const [site, lanes] of this.#lanes) {
      if (sites.includes(site)) continue;
      lanes.setChosen(false);
      lanes[Symbol.dispose]();
      this.#lanes.delete(site);
    }
    if (sites.length === 0) return {};
    for (const site of sites) if (!this.#lanes.has(site)) this.#lanes.set(site, this.#lanesTo(site));
    this.#linkNames = new Set(dialledNames(view));
    const suffixes = privateSuffixes(view, this.#parts.config.domain);
    return { outsiders: { token: this.#token, publicDomain: publicDomain(view), privateSuffixes: suffixes } };
  }

  /** Opens lanes if this host is one of those that should. */
  choose(): void {
    if (this.#lanes.size === 0) return;
    const { localPeer } = this.#parts;
    const isChosen = !isRehearsal(localPeer.view()) && laneHosts(localPeer.peers()).includes(localPeer.self);
    for (const lanes of this.#lanes.values()) lanes.setChosen(isChosen);
  }

  [Symbol.dispose](): void {
    for (const lanes of this.#lanes.values()) lanes[Symbol.dispose]();
  }

  #lanesTo(site: SiteId): HomeLanes {
    const { siteLinks, localPeer, setbacks, log } = this.#parts;
    const work = { kind: 'entrance', key: `entrance/${site}` } as const;
    return new HomeLanes({
      async openLane(ended) {
        using limit = connectLimit();
        const signal = AbortSignal.any([ended, limit.signal]);
        return (await siteLinks.openDirect(site, LANE, { host: localPeer.self }, signal)).channel;
      },
      admit: (visitor) => this.#admit(visitor),
      onFailure(err) {
        log.debug({ site, err }, 'lane failed');
        setbacks.failed(work, err);
      },
      onSuccess: () => setbacks.succeeded(work),
    });
  }

  async #admit(visitor: PassedVisitor): Promise<Duplex> {
    const { routerHost, router, dir } = this.#parts;
    const host = isEveryAddress(routerHost) ? '127.0.0.1' : routerHost;
    if (!this.#linkNames.has(visitor.name))
      return await introduce({ host, port: router.httpPort }, this.#token, visitor);
    // Another site's link goes on as if it had come to this host's router.
    using limit = connectLimit();
    const socket = await opened(
      connect({ path: passedPath(dir.path), allowHalfOpen: true }),
      'connect',
      limit.signal,
    );
    sendJson(socket, visitor);
    return socket;
  }
}
