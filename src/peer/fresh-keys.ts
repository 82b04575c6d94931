/* People prepare one SD card and copy it. This decides whether a host gives up its keys when it accepts an invite. */
import { dequal } from 'dequal';
import type { Token } from '../ledger/access/access-types.ts';
import { emptyFold } from '../ledger/fold.ts';
import { hostTokenNames } from '../ledger/issued/fold-issued.ts';
import { DEFAULT_POLICY } from '../ledger/protection/policy.ts';
import { linksOf } from '../ledger/sites/links.ts';
import type { View } from '../ledger/view.ts';
import type { SiteToken } from '../sites/link/invite-token.ts';

/** What Kith writes by itself, what a fresh start keeps, and what is checked by name. All else must be empty. */
const EXPECTED: readonly (keyof View)[] = [
  ...(['cluster', 'clusterName', 'ca', 'dataKey', 'issued', 'timeline', 'requests', 'known'] as const),
  ...(['settings', 'unmigrated', 'policyAtFounding', 'steps', 'webPorts', 'stacks', 'stackOrder'] as const),
  ...(['format', 'members', 'tokens', 'users', 'protection', 'sites'] as const),
];

export type Provenance = {
  /** The peer's key was made in another place. */
  readonly isCopy: boolean;
  /** The agent has not stopped since it founded the cluster, so nobody has taken its card out. */
  readonly isFounder: boolean;
  /** The invite came with an API token, which its sender expects to keep working. */
  readonly hasLogin: boolean;
};

type Invite = Pick<SiteToken, 'site' | 'purpose'>;

/** The original takes fresh keys too, because the spare cards in a drawer have its old ones. */
export function needsFreshKeys(
  view: View,
  invite: Invite,
  { isCopy, isFounder, hasLogin }: Provenance,
): boolean {
  return (isCopy || (!isFounder && !hasLogin && view.sites === undefined)) && isUnused(view, invite);
}

/** Whether the cluster holds nothing of a user's, apart from a link that `invite` replaces. */
export function isUnused(view: View, invite: Invite | null): boolean {
  const empty = emptyFold().view;
  const isEmpty = (key: keyof View): boolean => sizeOf(view[key]) === 0 || dequal(view[key], empty[key]);
  const { protection: policy } = view;
  return (
    view.members.size === 1 &&
    view.tokens.values().every(isFromInstall) &&
    view.users
      .keys()
      .every((user) => view.tokens.values().some((token) => token.user.toLowerCase() === user)) &&
    (policy === undefined || dequal(policy, { ...DEFAULT_POLICY, zone: policy.zone })) &&
    linksOf(view).every(
      ({ id, side, purpose, order }) =>
        side === 'site' &&
        purpose === 'apps' &&
        invite?.purpose === 'apps' &&
        (id !== invite.site || order === null),
    ) &&
    (Object.keys(view) as (keyof View)[]).every((key) => EXPECTED.includes(key) || isEmpty(key))
  );
}

/** The host's own token, or the session of a sign-in link. */
function isFromInstall({ user, description, session }: Token): boolean {
  const own = hostTokenNames(user.slice(user.indexOf('@') + 1));
  return session !== undefined || (user === own.user && description === own.description);
}

function sizeOf(value: unknown): unknown {
  return typeof value === 'object' && value !== null && 'size' in value ? value.size : null;
}
