/* What the CLI and the dashboard say about a user with whom an app was shared. */
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { isLoopback, parsePlace } from '../../place.ts';
import type { SignInResource } from '../monitoring/overview.ts';

export type FirstLinkResource = {
  /** Null if the user is not new, or keeps an earlier link. */
  readonly link: SignInResource | null;
  readonly has_earlier_link: boolean;
  /** The other apps that the user owns or was added to. */
  readonly other_apps: readonly string[];
};

const BEYOND_ONE_APP: Readonly<Record<string, string>> = {
  admin: 'is an admin, and so can see and change all apps',
  member: 'is a member, and so can see all apps and their logs, and create apps',
  viewer: 'is a viewer, and so can see all apps and their logs',
};

export const OUTSIDE_HOME =
  'This host answers only its own networks. For a user elsewhere, run `sudo kith service:install --public-api on` on it';
export const ONLY_LOOPBACK =
  'This host has only a loopback address, so the link works only on the host itself';

/** Null if the role shows only the apps that the user owns or was added to. */
export function describeWideRole(user: string, role: string): string | null {
  const rights = BEYOND_ONE_APP[role];
  return rights === undefined ? null : `${user} ${rights}`;
}

export function narrowingHint(user: string): string {
  return `To limit them to their own and shared apps, an admin runs \`kith members:set ${shellQuote(user)} --role collaborator\``;
}

export function describeOtherApps(user: string, { other_apps: apps }: FirstLinkResource): string | null {
  return apps.length === 0 ? null : `${user} also has access to ${apps.join(', ')}`;
}

/** A host's API address as `HOST:PORT`, unless other computers cannot use it. */
export function outwardAddress(api: string | null): string | null {
  const place = parsePlace(api ?? '');
  return place === null || isLoopback(place.host) ? null : api;
}
