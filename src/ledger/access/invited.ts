/*
 * `kith access:add` gives a new user a link but no role, and using the link makes them a collaborator. Until then they
 * have a collaborator's rights, and any wider role ends the link.
 */
import type { Credential } from '../credentials/credential-types.ts';
import type { UserEmail } from '../values.ts';
import type { View } from '../view.ts';

/** The links of users who have no role yet, including expired links. */
export function firstLinks({ credentials, users }: View): readonly Credential[] {
  return credentials.filter(({ type, user }) => type === 'invitation' && !users.has(user));
}

export function isInvited(view: View, name: UserEmail): boolean {
  return firstLinks(view).some(({ user }) => user === name.toLowerCase());
}
