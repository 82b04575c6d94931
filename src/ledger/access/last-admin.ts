import { PlatformError } from '../../errors.ts';
import { sameUser } from '../../rights.ts';
import type { UserEmail } from '../values.ts';
import type { View } from '../view.ts';
import { actorOf, OFFICE_PREFIX } from './permissions.ts';

/**
 * Throws if the user must stay an admin. Another admin who asks is signed in, and may remove anybody but the last one.
 * If two admins step down across a split, a host's socket is the way back.
 */
export function mustLeaveAdmin(view: View, user: UserEmail, by: UserEmail): void {
  const admins = [...view.users.values()]
    .filter((each) => each.role === 'admin' && !each.user.startsWith(OFFICE_PREFIX))
    .map((each) => each.user);
  const others = admins.filter((admin) => !sameUser(admin, user));
  if (others.length === admins.length) return;
  const isByOther = !sameUser(by, user) && actorOf(view, by).role === 'admin';
  if (others.some((admin) => isByOther || canSignIn(view, admin))) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot remove or demote "${user}". The cluster has no other admin who can sign in`,
    {
      hint: 'Another admin needs a password, a passkey or a token that never expires. Add one under People in the dashboard, or run `kith tokens:create USER --role admin`',
    },
  );
}

/** Leaves out links, sessions and tokens that expire, and a host's own token, which needs a shell on that host. */
function canSignIn({ credentials, tokens, issued }: View, user: UserEmail): boolean {
  return (
    credentials.some((each) => each.user === user && each.type !== 'invitation') ||
    tokens
      .values()
      .some(
        (each) =>
          sameUser(each.user, user) &&
          !each.revoked &&
          each.expiresAt === null &&
          each.scopes.includes('global') &&
          issued.passes.get(each.op)?.type === 'token',
      )
  );
}
