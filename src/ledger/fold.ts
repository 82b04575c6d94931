/*
 * The fold turns a set of ops into the view. It skips the ops that it cannot apply, but the agent still stores
 * them and forwards them to other peers:
 *
 * - An op of an unknown kind is ignored, so that old and new agents can share a cluster.
 * - An op that is malformed, or throws when applied, is quarantined. `kith doctor` reports it.
 * - A poisonous op, one that repeatedly crashed the agent at startup (`agent/boot/poison.ts`), is quarantined
 *   without being applied.
 */

import type { OpId } from '../ids.ts';
import { asMemberOp, isInGoodStanding, judgeMembers, nobody } from './cluster/fold-members.ts';
import type { Membership } from './cluster/fold-members.ts';
import { FoldBatch } from './fold-batch.ts';
import type { FoldOp } from './fold-op.ts';
import { emptyState, toView, type Fold, type Standing } from './fold-state.ts';
import { addToGraph, emptyGraph } from './op-graph.ts';
import type { StoredOp } from './op.ts';

const NOBODY_STANDS: Standing = { held: new Map(), reached: new Map() };

/** @param membership what the coming ops will establish, if known. No removal among them then undoes anything */
export function emptyFold(
  shunned: ReadonlyMap<OpId, string> = new Map(),
  membership: Membership = nobody(),
): Fold {
  const [graph, state] = [emptyGraph(), emptyState()];
  const view = toView(state, membership, { known: 0, waiting: 0 }, null);
  return { view, graph, membership, standing: NOBODY_STANDS, state, shunned, needsRefold: false };
}

/** Adds ops that the author logs accepted. An op that cannot be applied is quarantined. Throws only `SnapshotDamage`. */
export function applyOps(fold: Fold, ops: readonly StoredOp[]): Fold {
  const { graph, fresh } = addToGraph(fold.graph, ops);
  if (fresh.length === 0 && graph.incomplete.size === fold.graph.incomplete.size) return fold;
  const memberOps = fresh
    .flatMap((op) => (fold.shunned.has(op.id) ? [] : (asMemberOp(op) ?? [])))
    .filter((op) => !fold.membership.ops.some(({ id }) => id === op.id));
  const membership =
    memberOps.length === 0 ? fold.membership : judgeMembers([...fold.membership.ops, ...memberOps]);
  const isSame = membership === fold.membership;

  // A removal can invalidate ops that were already applied. That is rare, so fold everything again when it happens.
  const isUndone =
    !isSame && [...fold.standing.reached.values()].some((op) => !isInGoodStanding(membership, op));
  const isRefolded = isUndone && graph.known.base === null;
  const needsRefold = fold.needsRefold || (isUndone && !isRefolded);
  const from = isRefolded ? { standing: NOBODY_STANDS, state: emptyState() } : fold;
  const candidates = isRefolded ? [...graph.known.values()].filter((op) => op !== null) : fresh;

  const batch = new FoldBatch(from.state, fold.shunned);
  const standing = count(from.standing, candidates, membership, !isSame && !isRefolded, (op) =>
    batch.apply(op),
  );
  const state = batch.done();
  const waiting = graph.incomplete.size + unadmitted(standing, membership);
  const counts = { known: graph.known.size, waiting };
  const view = toView(state, membership, counts, {
    view: fold.view,
    state: fold.state,
    membership: fold.membership,
  });
  return { ...fold, view, graph, membership, standing, state, needsRefold };
}

/** Applies the ops that count now, each after its ancestors, and holds back the rest. */
function count(
  standing: Standing,
  candidates: readonly FoldOp[],
  membership: Membership,
  isHeldRetried: boolean,
  apply: (op: FoldOp) => void,
): Standing {
  const held = new Map(standing.held);
  const reached = new Map(standing.reached);
  const tryOp = (op: FoldOp): void => {
    if (!isInGoodStanding(membership, op)) {
      held.set(op.id, op);
      return;
    }
    const key = `${op.author}/${op.epoch}`;
    if (op.seq >= (reached.get(key)?.seq ?? 0)) reached.set(key, op);
    applyWithPast(op, held, apply);
  };
  if (isHeldRetried) for (const op of standing.held.values()) if (held.has(op.id)) tryOp(op);
  for (const op of candidates) tryOp(op);
  return { held, reached };
}

/**
 * Applies an op after its held ancestors. They now count too, because a member vouched for them by building on them.
 */
function applyWithPast(last: FoldOp, held: Map<OpId, FoldOp>, apply: (op: FoldOp) => void): void {
  const stack = [last];
  for (let op = stack.at(-1); op !== undefined; op = stack.at(-1)) {
    const before = held.size === 0 ? undefined : op.parents.find((parent) => held.has(parent));
    const parent = before === undefined ? undefined : held.get(before);
    if (parent !== undefined) {
      stack.push(parent);
      continue;
    }
    stack.pop();
    held.delete(op.id);
    apply(op);
  }
}

function unadmitted({ held }: Standing, { members }: Membership): number {
  let waiting = 0;
  for (const op of held.values()) if (!members.has(op.author)) waiting += 1;
  return waiting;
}
