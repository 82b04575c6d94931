import type { Logger } from 'pino';
import { z } from 'zod';
import type { BlobId, PeerId } from '../../src/ids.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import { blobIdShape } from '../lib/peer-service/shapes.ts';

const ASK_MS = 3_000;

const sourceService: PeerService<{ readonly secret: string }, BlobId | null> = {
  name: 'source',
  request: z.object({ secret: z.string() }),
  reply: blobIdShape.nullable(),
};

export type PeerSourcesParts = {
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  /** Other peers that are alive. */
  readonly others: () => readonly PeerId[];
  readonly blobs: Blobs;
  readonly log: Logger;
};

/**
 * Fetches source archives uploaded to other peers, by the secret in their URL. The URL itself may work only for the
 * client that requested it, through a tunnel or proxy.
 */
export class PeerSources {
  readonly #parts: PeerSourcesParts;

  /** @param find looks up a local archive by its secret */
  constructor(parts: PeerSourcesParts, find: (secret: string) => BlobId | null) {
    this.#parts = parts;
    serve(parts.mesh, sourceService, ({ secret }) => find(secret));
  }

  /** Copies the archive into the local blob store. Returns null if no reachable peer has it. */
  async fetch(secret: string): Promise<BlobId | null> {
    const { others, blobs } = this.#parts;
    const found = await Promise.all(others().map((peer) => this.#ask(peer, secret)));
    const [first] = found.flat();
    if (first === undefined) return null;
    await blobs.fetch(first.blob, [first.peer]);
    return first.blob;
  }

  async #ask(
    peer: PeerId,
    secret: string,
  ): Promise<readonly { readonly peer: PeerId; readonly blob: BlobId }[]> {
    const { mesh, log } = this.#parts;
    try {
      const blob = await askPeer(mesh, peer, sourceService, { secret }, { withinMs: ASK_MS });
      return blob === null ? [] : [{ peer, blob }];
    } catch (err) {
      log.debug({ peer, err }, 'source lookup on peer failed');
      return [];
    }
  }
}
