import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Collaborator } from './access-types.ts';

type CollaboratorBody = OpBodyOf<'collaborator.set'>;
/** Permissions on an app: one register per user. */
export type CollaboratorsState = ReadonlyMap<UserEmail, Register<CollaboratorBody['permissions']>>;

export function applyCollaborator(
  state: CollaboratorsState,
  op: FoldOp,
  { user, permissions }: CollaboratorBody,
): CollaboratorsState {
  return new Map(state).set(user, writtenBy(op, state.get(user), permissions));
}

/** The current collaborators, without removed ones. */
export function toCollaborators(state: CollaboratorsState): ReadonlyMap<UserEmail, Collaborator> {
  const shown = new Map<UserEmail, Collaborator>();
  for (const [user, [latest]] of state) {
    if (latest === undefined || latest.value === null) continue;
    shown.set(user, { user, permissions: latest.value, updatedAt: latest.hlc.ms });
  }
  return shown;
}
