import type { App } from '../../ledger/apps/app-types.ts';
import { privateSuffixes } from '../../ledger/https/private-names.ts';
import { appOfRule, rulesOfKind } from '../../ledger/traffic/routing-rules.ts';
import { STOPPED_REUSE } from '../../ledger/traffic/stopped-reuse.ts';
import type { View } from '../../ledger/view.ts';
import { exactDuration } from '../../lib/text/duration.ts';
import { liveApps } from '../app.ts';
import { HIDDEN } from './parse-rule.ts';
import { NO_TIMEOUT } from '../../ledger/traffic/image-timeouts.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { WayInResource } from '../ways/way-resources.ts';
import { idleRules } from '../idle-settings.ts';
import { hasLogin } from '../../ledger/traffic/openings.ts';
import { inheritedBy, withInherited, type AccessRule } from '../../ledger/pipelines/review-rules.ts';
import { LOCKED_LOGIN, unlockHint } from '../../ledger/traffic/locked-login.ts';

export type RoutingResource = {
  /** The rules that are set, as `PATCH` takes them. Passwords are hidden. */
  readonly rules: Readonly<Record<string, string>>;
  /** The value of `buffering` while that rule is not set. The buildpack chooses it. */
  readonly buffering_default: 'on' | 'off';
  /** The value of `compression` while that rule is not set. */
  readonly compression_default: 'on' | 'off';
  /** `APP.SUFFIX` answers only to the home network. Empty while the setting `private-names` is off. */
  readonly private_suffixes: readonly string[];
  /** The rules of other apps that send requests to this one. */
  readonly from: readonly { readonly app: string; readonly key: string }[];
  /** The rules that a review app has from the other apps of its pipeline. Absent if there are none. */
  readonly inherited?: readonly AccessRule[];
  /** Effects of the rules that are easy to miss. */
  readonly notes: readonly string[];
  readonly ways_in: readonly WayInResource[];
  /** After a change: the protections that it has ended. Absent if there are none. */
  readonly warnings?: readonly string[];
  /** After a change: the rules to remove that were not set. Absent if there are none. */
  readonly not_set?: readonly string[];
};

/** Shown for an app that was destroyed, or that may no longer be used. */
const GONE_APP = '(gone)';

export function routingResource(
  view: View,
  app: App,
  hostDomain: string | null,
  hasHashes = false,
): Omit<RoutingResource, 'ways_in'> {
  const shown = [...app.routing].map(([key, value]): [string, string] => [
    key,
    key.startsWith('basic-auth:') && !hasHashes ? HIDDEN : shownValue(view, key, value),
  ]);
  const inherited = [...new Set(inheritedBy(view, app).map(({ rule }) => rule))];
  const applied = withInherited(view, app);
  return {
    rules: Object.fromEntries(shown.sort(([a], [b]) => (a < b ? -1 : 1))),
    buffering_default: currentSlug(app)?.wantsBuffering === true ? 'on' : 'off',
    compression_default: 'on',
    private_suffixes: view.settings.has('private-names') ? privateSuffixes(view, hostDomain) : [],
    from: liveApps(view).flatMap(({ name, routing }) =>
      [...routing].filter((rule) => appOfRule(...rule) === app.id).map(([key]) => ({ app: name, key })),
    ),
    ...(inherited.length > 0 && { inherited }),
    notes: [...notesOf(applied), ...lockNotes(app), ...pathNotes(view, applied)],
  };
}

function shownValue(view: View, key: string, value: string): string {
  if (key === 'timeout' && value === NO_TIMEOUT) return 'none';
  if (key === 'timeout' || key === 'idle') return exactDuration(Number(value));
  if (key === 'keepalive' && value === STOPPED_REUSE) return 'off';
  const id = appOfRule(key, value);
  if (id === null) return value;
  const other = view.apps.get(id);
  return value.replace(id, other?.destroyed === false ? other.name : GONE_APP);
}

function notesOf(app: App): readonly string[] {
  const { routing } = app;
  const slug = currentSlug(app);
  return [
    ...idleRules(app),
    ...(slug?.wantsBuffering === true && !routing.has('buffering')
      ? ['The buildpack turned buffering on, so chunked uploads reach the app with a Content-Length']
      : []),
    ...(routing.get('keepalive') === STOPPED_REUSE
      ? ['The router turned keepalive off, because the app sent bytes after the end of a response']
      : []),
  ];
}

/** The paths that lead to a more open app than this one. */
function* pathNotes(view: View, { name, routing }: App): Generator<string> {
  const server = appOfRule('forward-auth', routing.get('forward-auth') ?? '');
  const exempt = routing.get('exempt')?.split(',') ?? [];
  for (const [key, value] of routing) {
    const other = key.startsWith('path:') ? view.apps.get(value as App['id']) : undefined;
    if (other?.destroyed !== false) continue;
    const prefix = key.slice(key.indexOf('/'));
    const isFree = other.id === server || exempt.some((each) => `${prefix}/`.startsWith(`${each}/`));
    if (hasLogin(routing) && !hasLogin(other.routing) && !isFree)
      yield `${key} asks for the login of "${name}". If it must not, add ${prefix} to the rule exempt`;
    if (routing.has('allow') && !other.routing.has('allow'))
      yield `${key} answers only the allowed networks of "${name}"`;
  }
}

function lockNotes({ name, routing }: App): readonly string[] {
  const users = rulesOfKind(routing, 'basic-auth');
  if (routing.get(LOCKED_LOGIN.key) === LOCKED_LOGIN.hash && users.length === 1)
    return [`Nobody can sign in, because "${name}" has lost its earlier login. ${unlockHint(name)}`];
  return users
    .filter(([user, hash]) => hash === LOCKED_LOGIN.hash && `basic-auth:${user}` !== LOCKED_LOGIN.key)
    .map(
      ([user]) =>
        `${user} has no password yet. Run \`kith routing:set basic-auth:${user}=PASSWORD -a ${name}\``,
    );
}
