import { PlatformError } from '../../errors.ts';
import type { Vector } from '../../ledger/author-logs.ts';
import type { StoredOp } from '../../ledger/op.ts';
import { verifyOp } from '../../ledger/signing.ts';

/**
 * Returns the heights after a batch of copied ops. Needs no earlier op, so a copy of any size takes constant memory.
 * @throws PlatformError `bad_op` if an op is foreign or forged, or follows a gap
 */
export function checkCopied(held: Vector, ops: readonly StoredOp[], cluster: string): Vector {
  const heights = { ...held };
  for (const stored of ops) {
    const { author, epoch, seq } = stored.op;
    const log = `${author}/${epoch}`;
    const height = heights[log] ?? -1;
    if (stored.op.cluster !== cluster) throw refusal(stored, 'belongs to another cluster');
    if (seq > height + 1) throw refusal(stored, `arrived without op ${height + 1}`);
    heights[log] = Math.max(height, seq);
  }
  mustBeAuthentic(ops);
  return heights;
}

/**
 * As in `acceptOps`, an authentic op proves the content of its predecessor. Membership ops need a valid signature
 * anyway, because peers show them to each other without the rest of the log.
 */
function mustBeAuthentic(ops: readonly StoredOp[]): void {
  const vouchers = new Map(ops.map(({ op }) => [op.prev, op.author]));
  for (const stored of ops) {
    const isProven = vouchers.get(stored.id) === stored.op.author && !stored.op.kind.startsWith('member.');
    if (!isProven && !verifyOp(stored)) throw refusal(stored, 'is not signed by its author');
  }
}

function refusal({ op }: StoredOp, found: string): PlatformError {
  return new PlatformError('bad_op', `Op ${op.seq} of "${op.author}" ${found}`);
}
