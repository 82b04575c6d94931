import type { UserEmail } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import { sameUser } from '../../rights.ts';
import { userUuid } from '../../lib/names/uuids.ts';

/**
 * Finds a user known to the cluster, by e-mail address or id.
 * @param self the caller, needed because the local socket's user may not be in the ledger
 */
export function findUser(view: View, asked: string, self: UserEmail): UserEmail | null {
  if (asked === '~') return self;
  const known = new Set<UserEmail>([self]);
  for (const { user } of view.tokens.values()) known.add(user);
  for (const user of view.users.keys()) known.add(user);
  for (const { owner, collaborators } of view.apps.values()) {
    known.add(owner);
    for (const { user } of collaborators.values()) known.add(user);
  }
  return [...known].find((user) => sameUser(user, asked) || userUuid(user) === asked) ?? null;
}
