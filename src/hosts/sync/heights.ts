import { rangesMissing, type LogRange, type Vector } from '../../ledger/author-logs.ts';

/** A peer that lacks more ops than this streams them from one member. Fewer travel as ordinary messages. */
export const FEW_OPS = 1_000;

export function countOps(ranges: readonly LogRange[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
}

/** How many ops of `vector` a peer with `held` lacks. */
export function opsBeyond(vector: Vector, held: Vector = {}): number {
  return countOps(rangesMissing(vector, held));
}

/** The vector to resume a copy with. It asks for each log's last position again, where a forked log has several ops. */
export function resumeFrom(held: Vector): Vector {
  return Object.fromEntries(
    rangesMissing(held, {}).map(({ author, epoch, to }) => [`${author}/${epoch}`, to - 1]),
  );
}
