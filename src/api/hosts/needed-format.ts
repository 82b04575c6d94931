/*
 * The lowest format that a new member must have. It follows from the ledger, so all peers agree on it, it covers
 * features that were turned on under older agents, and it falls when a feature is removed.
 *
 * List a feature here if an agent that ignores it does harm. Work that is only given to newer peers needs no entry.
 */
import { PlatformError } from '../../errors.ts';
import type { JoinRequest } from '../../interfaces/mesh.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import { hasSealedWords } from '../../ledger/containers/sealed-settings.ts';
import * as formats from '../../ledger/format.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { PER_TYPE_ARCH } from '../../ledger/releases/type-images.ts';
import { isRehearsal } from '../../ledger/safeguards/standing.ts';
import { routingRules } from '../../ledger/traffic/routing-rules.ts';
import { isPortRule } from '../../ledger/traffic/web-ports-of.ts';
import type { View } from '../../ledger/view.ts';
import { hasLimitSettings } from '../../limits/own-limits.ts';
import { isDotted } from '../../settings/dotted-names.ts';
import { liveApps } from '../app.ts';
import { healthChecksOf } from '../dynos/health-check.ts';

export type NeededFormat = { readonly format: number; readonly feature: string };
type Feature = readonly [format: number, name: string, isUsed: (view: View) => boolean];

const inApps =
  (isUsed: (app: App) => boolean) =>
  (view: View): boolean =>
    liveApps(view).some(isUsed);

const FEATURES: readonly Feature[] = [
  [
    formats.FORMAT_WITH_UPKEEP,
    'singletons or pins',
    inApps((app) => app.pins.size > 0 || app.formation.keys().some((type) => isSingleton(app, type))),
  ],
  [formats.FORMAT_WITH_UPKEEP, 'canaries', inApps(({ canary }) => canary !== null)],
  [formats.FORMAT_WITH_UPKEEP, 'HTTPS rules', inApps(({ redirect, hsts }) => (redirect ?? hsts) !== null)],
  [formats.FORMAT_WITH_UPKEEP, 'affinity', inApps(({ features }) => features.has('http-session-affinity'))],
  [formats.FORMAT_WITH_CONTAINERS, 'container settings', inApps(({ containers }) => containers.size > 0)],
  [formats.FORMAT_WITH_PULLS, 'pulled images', inApps((app) => runningImage(app) !== null)],
  [
    formats.FORMAT_WITH_REGISTRY,
    'apps with several images',
    inApps(({ recent }) => recent.slugs[0]?.slug.arch === PER_TYPE_ARCH),
  ],
  [formats.FORMAT_WITH_GROUPS, 'service names', inApps(({ group }) => group !== null)],
  [formats.FORMAT_WITH_SHARES, 'shared volumes', inApps(({ shares }) => shares.size > 0)],
  [
    formats.FORMAT_WITH_HEALTH_CHECKS,
    'health checks',
    inApps((app) => healthChecksOf(app).some(({ checks }) => checks.length > 0)),
  ],
  [formats.FORMAT_WITH_JOB_PAUSES, 'paused jobs', inApps(({ jobPause }) => jobPause?.isPaused === true)],
  [formats.FORMAT_WITH_SEALED_WORDS, 'sealed Compose commands', inApps(hasSealedWords)],
  [formats.FORMAT_WITH_WAYS_IN, 'routing rules', inApps(({ routing }) => 'gate' in routingRules(routing))],
  [formats.FORMAT_WITH_WAYS_IN, 'published ports', inApps(({ published }) => published.size > 0)],
  [formats.FORMAT_WITH_WAYS_IN, 'private names', guardsPrivateNames],
  [
    formats.FORMAT_WITH_FOLLOWERS,
    'database followers',
    inApps(({ volumes }) => volumes.values().some(({ roles }) => roles !== undefined)),
  ],
  [
    formats.FORMAT_WITH_MIRRORS,
    'live copies',
    inApps(({ volumes }) => volumes.values().some(({ mirror }) => mirror !== undefined)),
  ],
  [
    formats.FORMAT_WITH_PRIVILEGES,
    'privileges, network modes or unsized dynos',
    inApps(({ containers }) =>
      containers
        .values()
        .some(
          ({ privileges, settings }) =>
            privileges !== undefined ||
            settings.isOffline === true ||
            settings.capDrop !== undefined ||
            hasLimitSettings(settings),
        ),
    ),
  ],
  [
    formats.FORMAT_WITH_PRIVILEGES,
    'open apps or shared networks',
    inApps(({ group }) => group?.isOpen === true || group?.networks !== undefined),
  ],
  [formats.FORMAT_WITH_PRIVILEGES, 'web ports', inApps(({ routing }) => routing.keys().some(isPortRule))],
  [
    formats.FORMAT_WITH_PRIVILEGES,
    'config vars with dots',
    inApps(({ config }) => config.entries().some(([name, { value }]) => isDotted(name) && value !== null)),
  ],
  [
    formats.FORMAT_WITH_OUTCOMES,
    'the wait for tunnels',
    inApps(({ containers }) => containers.values().some(({ settings }) => settings.needsTunnel === true)),
  ],
  [formats.FORMAT_WITH_OUTCOMES, 'monorepos', inApps(({ layout }) => layout !== null)],
  [formats.FORMAT_WITH_OUTCOMES, 'signed upgrades', ({ upgradeKey }) => upgradeKey !== null],
  [formats.FORMAT_WITH_VERIFIED_COPIES, 'a rehearsal', isRehearsal],
  [
    formats.FORMAT_WITH_BUFFERING,
    'buffered uploads',
    inApps(({ routing, recent }) =>
      routing.has('buffering')
        ? routing.get('buffering') === 'on'
        : recent.slugs[0]?.slug.wantsBuffering === true,
    ),
  ],
];

/** The feature in use that needs the highest format, or null if any agent will do. */
export function neededFormat(view: View): NeededFormat | null {
  const found = FEATURES.toSorted(([a], [b]) => b - a).find(([, , isUsed]) => isUsed(view));
  return found === undefined ? null : { format: found[0], feature: found[1] };
}

/** Old agents print this refusal, so its code must be one that format 1 knows. */
export function mustHaveNeededFormat(view: View, request: JoinRequest): void {
  const { invite, format } = request;
  const needed = neededFormat(view);
  const assumed = format ?? assumedFormat(view, request);
  if (needed === null || assumed >= needed.format || view.invites.get(invite)?.allowsOlder === true) return;
  const found = format === undefined ? 'runs Kith 0.1.0, which may be too old' : `has format ${format}`;
  throw new PlatformError(
    'conflict',
    `Cannot join: the cluster uses ${needed.feature}, so its agents need format ${needed.format} or newer. This host ${found}`,
    {
      hint: "Install the cluster's version of Kith on this host, then use the same invite. To admit this agent even though it may ignore that feature, run `kith invite --allow-older` on a member",
    },
  );
}

/** Kith 0.1.0 states no format, and its request only shows a range. Without `strict-joins`, a doubt admits the host. */
function assumedFormat({ safeguards }: View, { canStream }: JoinRequest): number {
  const [lowest, highest] =
    canStream === true
      ? [formats.FORMAT_WITH_STREAMED_JOINS, formats.FORMAT_WITH_CHECKED_JOINS - 1]
      : [1, formats.FORMAT_WITH_STREAMED_JOINS - 1];
  return safeguards.has('strict-joins') ? lowest : highest;
}

/** Nearly every cluster has private names, so without the safeguard, no upgraded cluster could add a host of 0.1.0. */
function guardsPrivateNames({ safeguards, names }: View): boolean {
  return safeguards.has('private-names') && safeguards.has('strict-joins') && names.size > 0;
}
