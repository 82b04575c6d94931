import { pipe } from 'it-pipe';
import type { PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { holdingsOf, vectorOf, type LogRange } from '../../src/ledger/author-logs.ts';
import { countOps, FEW_OPS } from '../../src/hosts/sync/heights.ts';
import { inBatches } from '../lib/archives/op-packs.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { offerOps, takeOffers, type CatchUpParts } from '../hosts/sync/catch-up.ts';
import { serveOps } from '../hosts/sync/op-stream.ts';
import { onceStored } from './once-stored.ts';
import type { PeerLoop } from './peer-loop.ts';
import { encodeMessage } from './wire.ts';

type Parts = { readonly mesh: Mesh; readonly store: Store; readonly tasks: Tasks };

/** Sends a few ops in order with the other effects. Offers many as a stream, which holds up nothing. */
export function registerSendOps(loop: PeerLoop, parts: Parts): void {
  const offered = new Set<PeerId>();
  const offer = async (peer: PeerId, ranges: readonly LogRange[]): Promise<void> => {
    offered.add(peer);
    try {
      if (!(await offerOps(parts.mesh, peer, countOps(ranges)))) await sendFrames(parts, peer, ranges);
    } finally {
      offered.delete(peer);
    }
  };
  loop.perform('sendOps', async ({ to, ranges }) => {
    if (countOps(ranges) <= FEW_OPS) await sendFrames(parts, to, ranges);
    else if (!offered.has(to)) parts.tasks.run('offer ops', () => offer(to, ranges));
  });
}

/** Serves streams of ops, and feeds the loop with those that other peers offer. */
export function streamOps(loop: PeerLoop, parts: Parts & Pick<CatchUpParts, 'closing' | 'log'>): void {
  serveOps(parts.mesh, onceStored(loop, parts.store), () => holdingsOf(loop.state.logs));
  takeOffers({
    ...parts,
    held: () => vectorOf(loop.state.logs),
    take(from, ops) {
      loop.dispatch({ tag: 'message', from, message: { t: 'ops', ops } });
      return loop.drained;
    },
  });
}

/** Stops when the peer's queue is full. Anti-entropy sends the rest later. */
async function sendFrames({ mesh, store }: Parts, peer: PeerId, ranges: readonly LogRange[]): Promise<void> {
  async function* storedOps(): AsyncIterable<Uint8Array> {
    for (const { author, epoch, from, to } of ranges) yield* store.range(author, epoch, from, to);
  }
  await pipe(storedOps, inBatches, async (batches) => {
    for await (const ops of batches) if (!mesh.send(peer, encodeMessage({ t: 'ops', ops }))) return;
  });
}
