import type { Logger } from 'pino';
import { z } from 'zod';
import type { AddressCheck } from '../../../src/network/floating/must-be-free.ts';
import type { Obstacle } from '../../../src/network/floating/obstacles.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { AddressHolder } from '../../../src/interfaces/address-holder.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';

const ANSWER_MS = 8_000;

type Found = { readonly obstacle: Obstacle | null; readonly isAnswered: boolean | null };

const addressService: PeerService<{ readonly address: string }, Omit<AddressCheck, 'peer'>> = {
  name: 'address',
  request: z.object({ address: z.union([z.ipv4(), z.ipv6()]) }),
  reply: z.object({ obstacle: z.string().max(64).nullable(), isAnswered: z.boolean().nullable() }),
};

type Parts = {
  readonly addressHolder: AddressHolder;
  readonly router: Pick<RouterHandle, 'counts'>;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve' | 'self'>;
  readonly log: Logger;
};

/** Finds out whether hosts could serve at an address, and whether it is in use. */
export class AddressChecker {
  readonly #parts: Parts;
  #lastReason: string | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @param isHeld the helper watches a holder's router, and is more patient with a busy one */
  async survey(address: string, isHeld = false): Promise<Obstacle | null> {
    const { addressHolder, router, log } = this.#parts;
    const found = await addressHolder.survey(address);
    if (found.tag === 'unable') {
      if (found.obstacle === 'helper-failed' && found.reason !== this.#lastReason) {
        this.#lastReason = found.reason;
        log.warn({ address, reason: found.reason }, 'network helper failed');
      }
      return found.obstacle;
    }
    return isHeld || (await router.counts()) !== null ? null : 'router-down';
  }

  async check(address: string, isHeld = false): Promise<Found> {
    const [obstacle, isAnswered] = await Promise.all([
      this.survey(address, isHeld),
      this.#parts.addressHolder.isAnswered(address).catch(() => null),
    ]);
    return { obstacle: obstacle ?? (isAnswered === null ? 'helper-failed' : null), isAnswered };
  }

  /** Checks on this host and on the others. Omits peers that time out. */
  async checkEverywhere(address: string, others: readonly PeerId[]): Promise<readonly AddressCheck[]> {
    const { mesh } = this.#parts;
    const answers = await Promise.allSettled(
      [mesh.self, ...others].map(async (peer) => ({
        peer,
        ...(await (peer === mesh.self
          ? this.check(address)
          : askPeer(mesh, peer, addressService, { address }, { withinMs: ANSWER_MS }))),
      })),
    );
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  }

  serve(): void {
    serve(this.#parts.mesh, addressService, ({ address }) => this.check(address));
  }
}
