import { TLSSocket } from 'node:tls';
import type { PeerId } from '../../../../src/ids.ts';
import type { Fate, SentRequest } from '../../../../src/network/routing/link-request.ts';
import type { Inbound } from '../clients/inbound.ts';
import { linkId } from './peer-link.ts';

/** Tracks incoming links from other routers, to answer their inquiries about pending requests. */
export class FarLinks {
  readonly #ofPeers = new Map<PeerId, Set<Inbound>>();
  readonly #isPortShared: () => boolean;

  /** @param isPortShared whether a predecessor or successor of this router also has links */
  constructor(isPortShared: () => boolean) {
    this.#isPortShared = isPortShared;
  }

  add(peer: PeerId, inbound: Inbound): void {
    const links = this.#ofPeers.get(peer);
    if (links === undefined) this.#ofPeers.set(peer, new Set([inbound]));
    else links.add(inbound);
  }

  delete(peer: PeerId, inbound: Inbound): void {
    const links = this.#ofPeers.get(peer);
    links?.delete(inbound);
    if (links?.size === 0) this.#ofPeers.delete(peer);
  }

  /** Reports whether a request arrived. If not, makes sure that it can never be forwarded later. */
  fateOf(peer: PeerId, { link, count }: SentRequest): Fate {
    for (const inbound of this.#ofPeers.get(peer) ?? []) {
      const { socket } = inbound;
      if (link === '' || !(socket instanceof TLSSocket) || linkId(socket.getPeerFinished()) !== link)
        continue;
      if (inbound.requests >= count) return 'passed';
      // The link may only be late. Its close would overtake this answer, and then the request might seem to have run.
      inbound.ignoreInput();
      return 'missed';
    }
    // The other process may be serving the request, so the asking router must keep waiting.
    return this.#isPortShared() ? 'passed' : 'gone';
  }
}
