import type { ClusterId, PeerId } from '../../ids.ts';
import type { Fold } from '../fold-state.ts';
import { toFoldOp } from '../op-graph.ts';
import type { StoredOp } from '../op.ts';
import { verifyOp } from '../signing.ts';
import type { Member } from './cluster-types.ts';
import { asMemberOp, isInGoodStanding, judgeMembers } from './fold-members.ts';
import type { MemberOp, Membership } from './fold-members.ts';

/** Takes the place of the invite in an admission that counts only in a backup: see `src/data/backups/stand-in.ts`. */
export const STAND_IN = 'backup-stand-in';

/** A restored cluster has it as a removed member, which never was a host. */
export function isStandIn(member: Member | undefined): boolean {
  return member?.state === 'removed' && member.name === STAND_IN;
}

/**
 * The ops about these peers and, recursively, about the authors of those ops, back to the founder. They are sufficient
 * to determine whether the peers are members.
 */
export function opsAbout({ ops }: Pick<Membership, 'ops'>, peers: readonly PeerId[]): readonly MemberOp[] {
  const known = new Set(peers);
  // Iterating over a Set also visits the entries added during the loop.
  for (const peer of known) for (const op of ops) if (subjectOf(op) === peer) known.add(op.author);
  return ops.filter((op) => known.has(subjectOf(op)));
}

/**
 * Filters untrusted ops down to new admissions and removals that belong to this cluster, are validly signed, and have
 * an author in good standing. Founding ops are excluded, or an outsider could replace the founder. After a theft, so are
 * the ops of removed hosts, because a senior host could remove the one that removed it.
 */
export function provenOps(
  { graph, membership, view }: Pick<Fold, 'graph' | 'membership' | 'view'>,
  ops: readonly StoredOp[],
  cluster: ClusterId,
): readonly StoredOp[] {
  const fresh = ops.filter(
    ({ id, op }) =>
      op.cluster === cluster &&
      (op.kind === 'member.admit' || op.kind === 'member.remove') &&
      (view.thefts === undefined || view.members.get(op.author)?.state !== 'removed') &&
      !isStandIn(view.members.get(op.author)) &&
      !graph.known.has(id) &&
      !graph.incomplete.has(id),
  );
  const said = fresh
    .filter(verifyOp)
    .flatMap((stored) => asMemberOp(toFoldOp(stored)) ?? [])
    .filter(({ body }) => body.kind !== 'member.admit' || body.invite !== STAND_IN);
  if (said.length === 0) return [];
  const joined = judgeMembers([...membership.ops, ...said]);
  const counting = new Set(said.filter((op) => isInGoodStanding(joined, op)).map(({ id }) => id));
  return fresh.filter(({ id }) => counting.has(id));
}

function subjectOf({ author, body }: MemberOp): PeerId {
  return body.kind === 'cluster.found' ? author : body.peer;
}
