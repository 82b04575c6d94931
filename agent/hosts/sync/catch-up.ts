/*
 * Every member notices when a peer returns after a long time. Instead of sending the missing ops, each one offers
 * them, and the peer streams them from the first. If that fails, anti-entropy leads to new offers.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from 'pino';
import { z } from 'zod';
import { resolves } from '../../../outside/resolves.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Vector } from '../../../src/ledger/author-logs.ts';
import type { OpBatch } from '../../lib/archives/op-packs.ts';
import { askPeer, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { pullOps } from './op-stream.ts';

const OFFER_MS = 10_000;

const offerService: PeerService<{ readonly ops: number }> = {
  name: 'ops-offer',
  request: z.object({ ops: z.number() }),
  reply: anyReply,
};

export type CatchUpParts = {
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly held: () => Vector;
  /** Resolves once the ops are stored. */
  readonly take: (from: PeerId, ops: OpBatch) => Promise<void>;
  readonly tasks: Tasks;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** Returns false if the peer did not take the offer. */
export function offerOps(mesh: AskingMesh, peer: PeerId, ops: number): Promise<boolean> {
  return resolves(askPeer(mesh, peer, offerService, { ops }, { withinMs: OFFER_MS }));
}

export function takeOffers({ mesh, held, take, tasks, closing, log }: CatchUpParts): void {
  let isPulling = false;
  const pull = async (peer: PeerId, ops: number): Promise<void> => {
    isPulling = true;
    log.info({ peer, ops }, 'catching up with the ledger');
    try {
      for await (const batch of pullOps(mesh, peer, held(), closing)) {
        await take(peer, batch);
        await nextTurn();
      }
      log.info({ peer }, 'caught up with the ledger');
    } catch (err) {
      if (!closing.aborted) log.warn({ peer, err }, 'catching up was interrupted');
    } finally {
      isPulling = false;
    }
  };
  serve(mesh, offerService, ({ ops }, peer) => {
    if (!isPulling) tasks.run('catch up', () => pull(peer, ops));
  });
}
