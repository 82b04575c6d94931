import { digest } from '../codec.ts';
import type { CommandContext } from '../command.ts';
import type { Op, OpDraft } from '../op.ts';
import type { UserEmail } from '../values.ts';

/** The user of the work that agents do by themselves. */
export const KITH_USER = 'kith';
/** Owns the extra Redis servers, and counts as an admin. An add-on's user must not, as a server's config gives all rights in it. */
export const SERVER_OWNER = 'local@kith';
/** Add-on providers write as `SERVICE@addons.heroku.com`. */
export const PROVIDER_DOMAIN = '@addons.heroku.com';
const USER_LENGTH_MAX = 320;
/** 50 bits, which need only differ among one user's recent acts. */
const ACT_LENGTH = 10;

export function withActor(
  drafts: readonly OpDraft[],
  { user: actor, act }: CommandContext,
): readonly OpDraft[] {
  if (actor === KITH_USER) return drafts;
  const by = { actor, ...(act !== undefined && { act: digest(act).slice(0, ACT_LENGTH) }) };
  return drafts.map((draft) => ({ ...draft, ...by }));
}

/** Ops of any kind name the user who caused them since format 15, and that user's act since format 20. */
export function readActor({ body }: Pick<Op, 'body'>): Pick<OpDraft, 'actor' | 'act'> {
  const { actor, act } = (body ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof actor !== 'string') return {};
  return {
    actor: actor.slice(0, USER_LENGTH_MAX),
    ...(typeof act === 'string' && { act: act.slice(0, ACT_LENGTH) }),
  };
}

/** False for the names under which agents work. An act comes from outside, so its user counts under any name. */
export function isByPerson({
  user,
  act,
}: {
  readonly user: UserEmail | null;
  readonly act?: string;
}): boolean {
  if (user === null) return false;
  return (
    act !== undefined || !(user === KITH_USER || user === SERVER_OWNER || user.endsWith(PROVIDER_DOMAIN))
  );
}
