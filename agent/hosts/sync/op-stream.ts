/*
 * Streams many ops from one member, compressed and at the reader's pace. Joining peers (copy-ledger.ts) and
 * peers that are far behind (catch-up.ts) read it.
 */
import { z } from 'zod';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { rangesMissing, type LogRange, type Vector } from '../../../src/ledger/author-logs.ts';
import { decodeOp } from '../../../src/ledger/codec.ts';
import { inBatches, readPacks, writePacks, type OpBatch } from '../../lib/archives/op-packs.ts';
import { openStream, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { confirming, paced } from './pacing.ts';
import { failWhenStalled } from '../../lib/waiting/stall.ts';

const SILENT_MS = 60_000;

const opsService: PeerService<{ readonly held: Vector }> = {
  name: 'ops',
  request: z.object({ held: z.record(z.string(), z.number().int().min(-1)) }),
  reply: anyReply,
};

type OpSource = Pick<Store, 'range'>;
/** `ms` is the time of the last op that was read. */
type LogReader = { readonly batches: AsyncGenerator<OpBatch>; ms: number };

export function serveOps(mesh: Pick<Mesh, 'serve'>, store: OpSource, holdings: () => Vector): void {
  serveStream(mesh, opsService, ({ held }) => {
    const packs = writePacks(oldestFirst(store, rangesMissing(holdings(), held)));
    return { reply: null, both: paced(packs) };
  });
}

/** Yields the ops that `source` has beyond `held`. Throws if the link breaks or the source falls silent. */
export async function* pullOps(
  mesh: AskingMesh,
  source: PeerId,
  held: Vector,
  signal: AbortSignal,
): AsyncGenerator<OpBatch> {
  const { channel } = await openStream(mesh, source, opsService, { held }, { withinMs: SILENT_MS, signal });
  yield* readPacks(confirming(failWhenStalled(SILENT_MS, 'No data arrived')(channel), channel));
}

/** Advances all logs together, so that few ops wait for their parents in the reader's fold. */
async function* oldestFirst(store: OpSource, ranges: readonly LogRange[]): AsyncGenerator<OpBatch> {
  const readers = new Set<LogReader>(
    ranges.map(({ author, epoch, from, to }) => ({
      batches: inBatches(store.range(author, epoch, from, to)),
      ms: 0,
    })),
  );
  try {
    while (readers.size > 0) {
      const reader = readers.values().reduce((oldest, other) => (other.ms < oldest.ms ? other : oldest));
      const next = await reader.batches.next();
      if (next.done === true) readers.delete(reader);
      else {
        reader.ms = decodeOp(next.value.at(-1) as Uint8Array).op.hlc.ms;
        yield next.value;
      }
    }
  } finally {
    for (const { batches } of readers) await batches.return(undefined);
  }
}
