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

/** @param find looks up a local archive by its secret */
export function serveSources({ mesh }: PeerSourcesParts, find: (secret: string) => BlobId | null): void {
  serve(mesh, sourceService, ({ secret }) => find(secret));
}

/**
 * Copies a source archive that was uploaded to another peer into the local blob store, by the secret in its URL. The URL
 * itself may work only for the client that requested it, through a tunnel or proxy.
 * @returns null if no reachable peer has it
 */
export async function fetchSource(parts: PeerSourcesParts, secret: string): Promise<BlobId | null> {
  const { mesh, others, blobs, log } = parts;
  const ask = (peer: PeerId): Promise<BlobId | null> =>
    askPeer(mesh, peer, sourceService, { secret }, { withinMs: ASK_MS }).catch((err: unknown) => {
      log.debug({ peer, err }, 'source lookup on peer failed');
      return null;
    });
  const answers = await Promise.all(others().map(async (peer) => ({ peer, blob: await ask(peer) })));
  const first = answers.find(({ blob }) => blob !== null);
  if (first?.blob == null) return null;
  await blobs.fetch(first.blob, [first.peer]);
  return first.blob;
}
