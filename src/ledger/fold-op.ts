import type { ClusterId, Epoch, OpId, PeerId } from '../ids.ts';
import type { Hlc } from './hlc.ts';
import type { LayeredMap } from './layered-map.ts';
import type { OpBody, OpBodyOf, OpKind } from './op.ts';

/** The result of parsing an op's body: valid, of a kind that only newer agents know, or malformed. */
export type Reading =
  | { readonly tag: 'body'; readonly body: OpBody }
  | { readonly tag: 'unknown' }
  | { readonly tag: 'flawed'; readonly reason: string };

/** An op prepared for folding: its metadata and parsed body. */
export type FoldOp = {
  readonly id: OpId;
  readonly cluster: ClusterId;
  readonly author: PeerId;
  readonly epoch: Epoch;
  readonly seq: number;
  readonly hlc: Hlc;
  readonly parents: readonly OpId[];
  readonly reading: Reading;
  /** Identifies the client request that caused the op, if any: see `requestStamp`. */
  readonly stamp: string | null;
  /** The user who caused the op, if it says so. */
  readonly actor?: string;
  /** Shared by the ops of one thing that this user did. */
  readonly act?: string;
};

/** A fold op whose body is of one kind. */
export type OpOf<Kind extends OpKind> = FoldOp & { readonly body: OpBodyOf<Kind> };

/** The causal graph of all received ops. */
export type OpGraph = {
  /** Ops whose ancestors have all arrived, in order of completion, so parents precede children. Null once saved. */
  readonly known: LayeredMap<OpId, FoldOp | null>;
  /** Ops with a missing ancestor. */
  readonly incomplete: ReadonlyMap<OpId, FoldOp>;
  /** Maps each missing or incomplete op to the ops currently blocked on it. */
  readonly awaited: ReadonlyMap<OpId, readonly FoldOp[]>;
};

/** Sorts ops topologically, parents first, and otherwise keeps their order. */
export function parentsFirst<Op extends { readonly id: OpId; readonly parents: readonly OpId[] }>(
  ops: readonly Op[],
): readonly Op[] {
  const unplaced = new Map(ops.map((op) => [op.id, op]));
  const order: Op[] = [];
  for (const first of ops) {
    const stack = unplaced.has(first.id) ? [first] : [];
    for (let op = stack.at(-1); op !== undefined; op = stack.at(-1)) {
      const before = op.parents.find((parent) => unplaced.has(parent));
      const parent = before === undefined ? undefined : unplaced.get(before);
      if (parent !== undefined) {
        stack.push(parent);
        continue;
      }
      stack.pop();
      unplaced.delete(op.id);
      order.push(op);
    }
  }
  return order;
}
