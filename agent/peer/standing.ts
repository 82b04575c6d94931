import { decodeOp } from '../../src/ledger/codec.ts';
import type { MemberOp } from '../../src/ledger/cluster/fold-members.ts';
import { standingOps } from '../../src/peer/standing-part.ts';
import type { StandingHandler } from '../../src/interfaces/mesh.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { onceStored } from './once-stored.ts';
import type { PeerLoop } from './peer-loop.ts';

/** Exchanges membership ops with another peer when one of the two does not recognize the other as a member. */
export function standingHandler(loop: PeerLoop, store: Store): StandingHandler {
  const stored = onceStored(loop, store);
  return {
    async show(peer) {
      const ops: Uint8Array[] = [];
      for (const op of standingOps(loop.state, peer)) ops.push(...(await storedOp(stored, op)));
      return ops;
    },
    take: (from, ops) => loop.dispatch({ tag: 'standing', from, ops }),
  };
}

/** Two ops can share a sequence number, so match by id. */
async function storedOp(
  store: Pick<Store, 'range'>,
  { id, author, epoch, seq }: MemberOp,
): Promise<readonly Uint8Array[]> {
  for await (const bytes of store.range(author, epoch, seq, seq)) {
    if (decodeOp(bytes).id === id) return [bytes];
  }
  return [];
}
