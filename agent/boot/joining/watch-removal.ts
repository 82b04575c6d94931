import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { decodeOp } from '../../../src/ledger/codec.ts';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { verifyOp } from '../../../src/ledger/signing.ts';
import type { Joining } from '../../hosts/sync/copy-ledger.ts';

/** Aborts once a member proves that this joining peer has been removed. */
export function watchRemoval(mesh: Pick<Mesh, 'self' | 'onStanding'>, joining: Joining): AbortSignal {
  const removed = new AbortController();
  mesh.onStanding({
    show: () => Promise.resolve([]),
    take(from, ops) {
      if (!joining.members.some(({ peer }) => peer === from) || !provesRemoval(ops, mesh.self, joining))
        return;
      removed.abort(
        new PlatformError('forbidden', 'Cannot finish joining: this host was removed from the cluster', {
          hint: 'To join again, use a new invite and a fresh data directory: kith agent --data DIR --join TOKEN',
        }),
      );
    },
  });
  return removed.signal;
}

function provesRemoval(encoded: readonly Uint8Array[], self: PeerId, { cluster, heights }: Joining): boolean {
  const ops = encoded.map(decodeOp).filter((stored) => stored.op.cluster === cluster && verifyOp(stored));
  const member = applyOps(emptyFold(), ops).view.members.get(self);
  if (member?.state !== 'removed') return false;
  // A removal that the inviter had seen is older than this admission.
  return ops.some(
    ({ id, op }) => member.heads.includes(id) && op.seq > (heights[`${op.author}/${op.epoch}`] ?? -1),
  );
}
