/* The voters' side of the rules in `src/data/live-copies/pledge.ts`. */
import type { Roles } from '../../../ledger/volumes/roles-types.ts';
import { isNewer, isPledged } from '../../../ledger/volumes/roles.ts';
import type { Stance } from '../../live-copies/stance.ts';
import type { Votes } from '../ballot.ts';
import { RESEND_MS } from '../timing.ts';
import type { Heard } from '../voting.ts';
import type { MirrorState, MirrorTurn } from './mirror-state.ts';

/** Whether this voter may cast these votes. A refusal is like a lost message. */
export function mayCast({ state, world }: MirrorTurn, next: Votes): boolean {
  const { roles, accepted } = state.votes;
  if (next.roles === roles && next.accepted === accepted) return true;
  return !endsLease(roles, next.accepted?.next ?? next.roles) || world.pledgedMs(roles) === 0;
}

/** Lets the writer notice a claim, and the winner learn that the writer's dynos have stopped. */
export function fence({ state, world, effects, span, every }: MirrorTurn, heard: Heard | null): void {
  const { votes } = state;
  const { roles } = votes;
  const message = heard === null || isNewer(roles, heard.message.votes.roles) ? null : heard.message;
  if (endsLease(roles, message?.votes.accepted?.next ?? roles)) state.contested = roles;
  if (roles.waitMs === undefined || roles.primary.peer === world.place.peer) return;
  if (every('stopped', RESEND_MS, world.place.peer === world.self && world.pledgedMs(roles) === 0))
    effects.push({ tag: 'send', to: roles.primary.peer, message: { kind: 'tell', votes, hasStopped: true } });
  if (roles.primary.peer !== world.self) return;
  const hasWaited = span(`won ${roles.version}`, true) >= roles.waitMs;
  if (roles.isEarly !== true || message?.hasStopped === true || hasWaited) state.fenced = roles;
}

/** Report this after each step, before you perform its effects. */
export function stanceOf({ votes: { roles, accepted }, fenced }: MirrorState): Stance {
  return {
    roles,
    ...(accepted !== null && accepted.next.epoch > roles.epoch && { hasYielded: true }),
    ...(fenced === roles && { isFenced: true }),
  };
}

/** What holds whether or not the next votes reach the disk. Report it in the same turn as the step, before you store them. */
export function stanceWhileStoring(before: MirrorState, next: MirrorState): Stance {
  const [old, { roles }] = [before.votes.roles, next.votes];
  if (roles !== old && next.entered === roles) return { roles, isUntold: true };
  if (roles === old || roles.isInSync) return stanceOf(next);
  return roles.primary.peer === old.primary.peer ? stanceOf(before) : { roles: old, hasYielded: true };
}

function endsLease(roles: Roles, next: Roles): boolean {
  return isPledged(roles) && next.epoch > roles.epoch && next.isEarly !== true;
}
