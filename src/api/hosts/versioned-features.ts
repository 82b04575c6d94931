/* List a feature here if an agent that ignores it does harm. Work that is only given to newer peers needs no entry. */
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import type { ContainerSettings } from '../../ledger/containers/container-types.ts';
import { hasSealedWords } from '../../ledger/containers/sealed-settings.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import * as formats from '../../ledger/format.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { PER_TYPE_ARCH } from '../../ledger/releases/type-images.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import { isHeaderRule, routingRules } from '../../ledger/traffic/routing-rules.ts';
import { isPortRule } from '../../ledger/traffic/web-ports-of.ts';
import type { View } from '../../ledger/view.ts';
import { hasLimitSettings } from '../../lib/limits/own-limits.ts';
import { isDotted } from '../../lib/settings/dotted-names.ts';
import { liveApps } from '../app.ts';
import { healthChecksOf } from '../dynos/health-check.ts';
import { extraHostsOf } from '../../ledger/containers/extra-hosts.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import { isMarkedExtra } from '../../lib/databases/servers.ts';
import { beganInDatabaseZero } from '../../data/databases/redis/database-zero.ts';
import { liveAddons } from '../../ledger/addons/attachments.ts';
import { portAccess } from '../../ledger/published-ports/port-access.ts';
import { inheritedBy } from '../../ledger/pipelines/review-rules.ts';
import { hasLogin } from '../../ledger/traffic/openings.ts';
import { rootApps } from '../../ledger/ways/root-apps.ts';
import { sparedTargets } from '../../ledger/backups/spared-targets.ts';

/**
 * What follows if an older agent ignores a feature. With `own-dynos`, only that host's dynos lack it. An agent claims
 * dynos by itself, so only a drain keeps them away.
 */
export type Harm = 'major' | 'minor' | 'own-dynos';

type Feature = {
  readonly format: number;
  readonly name: string;
  /** Follows "runs an older agent, which ignores NAME". */
  readonly effect?: string;
  /** Whether `doctor` reports older members. */
  readonly isUsed: (view: View) => boolean;
  /** Whether the cluster refuses older joiners, if that differs from `isUsed`. */
  readonly isNeeded?: (view: View) => boolean;
  readonly needsDocker?: true;
  readonly harm?: Harm;
};

export const PUBLISHED_PORTS: Feature = {
  format: formats.FORMAT_WITH_WAYS_IN,
  name: 'published ports',
  effect: ': it accepts none, and its dynos get no traffic from them',
  isUsed: inApps(({ published }) => published.size > 0),
  harm: 'own-dynos',
};

export const LIMITED_PORTS: Feature = {
  format: formats.FORMAT_WITH_SAFE_DEFAULTS,
  name: 'the allowed networks of published ports',
  effect: ', and lets everyone connect to them',
  isUsed: inApps((app) =>
    app.published.values().some((port) => port.allow !== undefined && portAccess(app, port).allow.length > 0),
  ),
};

export const VERSIONED_FEATURES: readonly Feature[] = [
  {
    format: formats.FORMAT_WITH_UPKEEP,
    name: 'singletons and pins',
    isUsed: inApps((app) => app.pins.size > 0 || app.formation.keys().some((type) => isSingleton(app, type))),
  },
  {
    format: formats.FORMAT_WITH_UPKEEP,
    name: 'canaries, HTTPS redirects and HSTS',
    isUsed: inApps(({ canary, redirect, hsts }) => (canary ?? redirect ?? hsts) !== null),
  },
  {
    format: formats.FORMAT_WITH_UPKEEP,
    name: 'session affinity',
    isUsed: inApps(({ features }) => features.has('http-session-affinity')),
  },
  {
    format: formats.FORMAT_WITH_CONTAINERS,
    name: 'container settings',
    effect: ', and runs pulled images wrongly',
    isUsed: inApps((app) => app.containers.size > 0 || runningImage(app) !== null),
    needsDocker: true,
  },
  {
    format: formats.FORMAT_WITH_REGISTRY,
    name: 'apps with several images',
    isUsed: inApps(({ recent }) => recent.slugs[0]?.slug.arch === PER_TYPE_ARCH),
  },
  { format: formats.FORMAT_WITH_GROUPS, name: 'service names', isUsed: inApps((app) => app.group !== null) },
  {
    format: formats.FORMAT_WITH_SHARES,
    name: 'shared volumes',
    effect: ', and runs their dynos without them',
    isUsed: inApps(({ shares }) => shares.size > 0),
  },
  {
    format: formats.FORMAT_WITH_HEALTH_CHECKS,
    name: 'health checks',
    isUsed: inApps((app) => healthChecksOf(app).some(({ checks }) => checks.length > 0)),
  },
  {
    format: formats.FORMAT_WITH_JOB_PAUSES,
    name: 'paused jobs',
    isUsed: inApps(({ jobPause }) => jobPause?.isPaused === true),
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_SEALED_WORDS,
    name: 'the sealed values in Compose commands',
    effect: ', and cannot start those services',
    isUsed: inApps(hasSealedWords),
    needsDocker: true,
  },
  {
    format: formats.FORMAT_WITH_WAYS_IN,
    name: 'routing rules',
    effect: ', and serves its own dynos without them',
    // The router sets `keepalive` by itself, and a response without compression does no harm.
    isUsed: inApps(({ routing }) =>
      routing.keys().some((key) => key !== 'keepalive' && key !== 'compression'),
    ),
    isNeeded: inApps(({ routing }) => 'gate' in routingRules(routing)),
    harm: 'own-dynos',
  },
  PUBLISHED_PORTS,
  LIMITED_PORTS,
  {
    format: formats.FORMAT_WITH_WAYS_IN,
    name: 'private names',
    isUsed: ({ safeguards }) => safeguards.has('private-names'),
    // Nearly every cluster has them, so without `strict-joins`, no upgraded cluster could add a host of 0.1.0.
    isNeeded: ({ safeguards, names }) =>
      safeguards.has('private-names') && safeguards.has('strict-joins') && names.size > 0,
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_FOLLOWERS,
    name: 'database followers',
    effect: ', and may send apps to the wrong copy',
    isUsed: inApps(({ volumes }) => volumes.values().some(({ roles }) => roles !== undefined)),
  },
  {
    format: formats.FORMAT_WITH_MIRRORS,
    name: 'live copies',
    isUsed: inApps(({ volumes }) => volumes.values().some(({ mirror }) => mirror !== undefined)),
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'privileges',
    effect: ', and lets users other than admins change apps that have them',
    isUsed: inApps(({ containers }) => containers.values().some((one) => one.privileges !== undefined)),
  },
  {
    format: formats.FORMAT_WITH_STRICT_ROOT,
    name: 'the safeguard strict-root',
    effect: ', and lets users other than admins change apps that equal root',
    isUsed: (view) =>
      view.safeguards.has('strict-root') &&
      rootApps(view)
        .values()
        .some(({ tag }) => tag !== 'privilege'),
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'offline dynos and dropped capabilities',
    isUsed: inSettings(({ isOffline, capDrop }) => isOffline === true || capDrop !== undefined),
    needsDocker: true,
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'the limits of unsized dynos',
    effect: ', and runs them as Basic',
    isUsed: inSettings(hasLimitSettings),
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'open apps and shared networks',
    isUsed: inApps(({ group }) => group?.isOpen === true || group?.networks !== undefined),
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'rules for web ports',
    isUsed: inApps(({ routing }) => routing.keys().some(isPortRule)),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_PRIVILEGES,
    name: 'config vars with dots',
    effect: ', and runs dynos without them',
    isUsed: inApps(({ config }) =>
      config.entries().some(([key, { value }]) => isDotted(key) && value !== null),
    ),
  },
  {
    format: formats.FORMAT_WITH_OUTCOMES,
    name: 'the wait for tunnels',
    isUsed: inSettings(({ needsTunnel }) => needsTunnel === true),
    needsDocker: true,
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_OUTCOMES,
    name: 'the settings for monorepos',
    effect: ', and cannot build those apps',
    isUsed: inApps(({ layout }) => layout !== null),
  },
  {
    format: formats.FORMAT_WITH_OUTCOMES,
    name: 'the signatures of upgrades',
    isUsed: ({ upgradeKey }) => upgradeKey !== null,
  },
  {
    format: formats.FORMAT_WITH_SEPARATE_REDIS,
    name: 'separate Redis servers',
    effect: ', and looks for all add-ons on one server',
    isUsed: inApps(isMarkedExtra),
  },
  {
    format: formats.FORMAT_WITH_PROJECTS,
    name: 'restore points',
    effect: ', and may delete their backups',
    isUsed: inApps(({ restorePoints }) => restorePoints !== undefined),
    harm: 'minor',
  },
  {
    format: formats.FORMAT_WITH_THEFTS,
    name: 'stolen hosts',
    effect: ', and keeps the CA that the thief has',
    isUsed: ({ thefts }) => thefts !== undefined,
  },
  {
    format: formats.FORMAT_WITH_SKIPPED_ENTRYPOINTS,
    name: 'skip_entrypoint',
    effect: ', so a job may start a second server on its volume',
    isUsed: inApps(({ jobs }) => jobs.values().some(({ skipsEntrypoint }) => skipsEntrypoint === true)),
  },
  { format: formats.FORMAT_WITH_SITES, name: 'sites', isUsed: ({ sites }) => (sites?.links.size ?? 0) > 0 },
  { format: formats.FORMAT_WITH_VERIFIED_COPIES, name: 'the rehearsal', isUsed: isRehearsal },
  {
    format: formats.FORMAT_WITH_VARIANTS,
    name: 'releases for several architectures',
    isUsed: inApps((app) => variantsOf(app, app.recent.slugs[0]?.slug ?? null).length > 0),
  },
  {
    format: formats.FORMAT_WITH_EXTRA_HOSTS,
    name: 'extra_hosts and host_ports',
    isUsed: inApps(({ containers }) =>
      containers
        .values()
        .some(({ settings, privileges = [] }) => extraHostsOf({ ...settings, privileges }).length > 0),
    ),
  },
  {
    format: formats.FORMAT_WITH_EXTRA_HOSTS,
    name: 'docker_defaults',
    // It does harm only as a type's sole setting. An older agent then sees none, and takes the type's dynos for outdated.
    isUsed: inApps(({ containers }) =>
      containers
        .values()
        .some(
          ({ settings, mayBeRoot }) => !mayBeRoot && Object.keys(settings).join() === 'hasDockerDefaults',
        ),
    ),
  },
  {
    format: formats.FORMAT_WITH_RESPONSE_RULES,
    name: 'rules for response headers',
    effect: ", so its visitors get the app's headers unchanged",
    isUsed: inApps(({ routing }) => routing.keys().some(isHeaderRule)),
  },
  {
    format: formats.FORMAT_WITH_BUFFERING,
    name: 'the rule buffering',
    effect: ', so chunked uploads may reach its dynos empty',
    // A slug that asks for buffering has its own fallback if it was built while an older agent was a member.
    isUsed: inApps(({ routing }) => routing.get('buffering') === 'on'),
    isNeeded: inApps(({ routing, recent }) =>
      routing.has('buffering')
        ? routing.get('buffering') === 'on'
        : recent.slugs[0]?.slug.wantsBuffering === true,
    ),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_EXPOSED_PORTS,
    name: "a Dockerfile's exposed port",
    effect: ', so its dynos must listen on a random $PORT',
    isUsed: inApps(({ recent }) => recent.slugs[0]?.slug.webPort !== undefined),
    needsDocker: true,
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_REDIS_DATABASE_ZERO,
    name: 'Redis add-ons in database 0',
    effect: ', and may let another add-on reach their keys',
    isUsed: (view) => liveAddons(view).some(beganInDatabaseZero),
  },
  {
    format: formats.FORMAT_WITH_WAYS_BACK,
    name: 'restored apps',
    effect: ', and treats them and their data as destroyed',
    isUsed: inApps(({ fate }) => fate !== undefined),
  },
  {
    format: formats.FORMAT_WITH_SITE_REPAIRS,
    name: 'held sites',
    effect: ', and may send them another release',
    isUsed: (view) => liveApps(view).some(({ id }) => (view.rollouts?.get(id)?.pinned.size ?? 0) > 0),
  },
  {
    format: formats.FORMAT_WITH_FALLBACKS,
    name: 'releases that are held back',
    effect: ', and runs the failed release',
    isUsed: inApps(({ heldBack }) => heldBack !== undefined),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_LAST_WORD,
    name: 'new config vars for the last live code',
    effect: ', and runs the failed code or the old vars',
    isUsed: inApps((app) => currentRelease(app)?.standsIn !== undefined),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_SLUG_PORTS,
    name: 'loopback, or port for an app that buildpacks have built',
    effect: ', and cannot reach those dynos',
    isUsed: inApps((app) =>
      app.containers
        .values()
        .some(
          ({ settings }) =>
            settings.isLoopback === true || (settings.isPortForSlug === true && runningImage(app) === null),
        ),
    ),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_DENY,
    name: 'the rule deny',
    effect: ', and lets those visitors in',
    isUsed: inApps(({ routing }) => routing.has('deny')),
  },
  {
    format: formats.FORMAT_WITH_FOLDER_BACKUPS,
    name: 'backups of host folders',
    effect: ', and leaves them out',
    isUsed: ({ backedUpFolders }) => (backedUpFolders?.size ?? 0) > 0,
  },
  {
    format: formats.FORMAT_WITH_DYNO_DATA,
    name: "volumes from a dyno's files",
    effect: ', and its dynos do not find those databases',
    isUsed: inApps(({ volumes }) => volumes.values().some(({ links = [] }) => links.length > 0)),
    harm: 'own-dynos',
  },
  {
    format: formats.FORMAT_WITH_SAFE_DEFAULTS,
    name: 'the setting delete-old-backups=off',
    effect: ', and may delete the backups of the original cluster',
    isUsed: (view) => sparedTargets(view).length > 0,
  },
  {
    format: formats.FORMAT_WITH_SAFE_DEFAULTS,
    name: 'the logins and allowed networks that paths and review apps inherit',
    effect: ', and lets visitors past them',
    isUsed: (view) => liveApps(view).some((app) => hasGuardedPath(app) || inheritedBy(view, app).length > 0),
  },
];

function hasGuardedPath({ routing }: App): boolean {
  return (hasLogin(routing) || routing.has('allow')) && routing.keys().some((key) => key.startsWith('path:'));
}

function inApps(isUsed: (app: App) => boolean): Feature['isUsed'] {
  return (view) => liveApps(view).some(isUsed);
}

function inSettings(isUsed: (settings: ContainerSettings) => boolean): Feature['isUsed'] {
  return inApps(({ containers }) => containers.values().some(({ settings }) => isUsed(settings)));
}
