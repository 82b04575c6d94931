import { liveApps } from '../../api/app.ts';
import { healthChecksOf } from '../../api/dynos/health-check.ts';
import { peerRef } from '../../api/peer-names.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton, RULES_FORMAT } from '../../ledger/apps/placement-rules.ts';
import { hasSealedWords } from '../../ledger/containers/sealed-settings.ts';
import {
  FORMAT_WITH_BUFFERING,
  FORMAT_WITH_CONTAINERS,
  FORMAT_WITH_GROUPS,
  FORMAT_WITH_HEALTH_CHECKS,
  FORMAT_WITH_OUTCOMES,
  FORMAT_WITH_PRIVILEGES,
  FORMAT_WITH_REGISTRY,
  FORMAT_WITH_SEALED_WORDS,
  FORMAT_WITH_SHARES,
  FORMAT_WITH_VERIFIED_COPIES,
  FORMAT_WITH_WAYS_IN,
} from '../../ledger/format.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { PER_TYPE_ARCH } from '../../ledger/releases/type-images.ts';
import { isRehearsal } from '../../ledger/safeguards/standing.ts';
import { isPortRule } from '../../ledger/traffic/web-ports-of.ts';
import type { View } from '../../ledger/view.ts';
import { hasLimitSettings } from '../../limits/own-limits.ts';
import type { Harm } from '../kinds/hosts.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { isDotted } from '../../settings/dotted-names.ts';
import { haveUpgraded } from '../../upgraded.ts';

type Feature = {
  /** Follows "runs an older agent, which ignores". */
  readonly rules: string;
  readonly format: number;
  readonly isUsed: (app: App) => boolean;
  readonly needsDocker?: true;
  readonly harm?: Harm;
};

const FEATURES: readonly Feature[] = [
  {
    rules: 'health checks',
    format: FORMAT_WITH_HEALTH_CHECKS,
    isUsed: (app) => healthChecksOf(app).some(({ checks }) => checks.length > 0),
  },
  {
    rules: 'canaries, HTTPS redirects and HSTS',
    format: RULES_FORMAT,
    isUsed: ({ canary, redirect, hsts }) => (canary ?? redirect ?? hsts) !== null,
  },
  {
    rules: 'session affinity',
    format: RULES_FORMAT,
    isUsed: ({ features }) => features.has('http-session-affinity'),
  },
  {
    rules: 'apps with several images',
    format: FORMAT_WITH_REGISTRY,
    isUsed: ({ recent }) => recent.slugs[0]?.slug.arch === PER_TYPE_ARCH,
  },
  {
    rules: 'container settings, and runs pulled images wrongly',
    format: FORMAT_WITH_CONTAINERS,
    isUsed: (app) => app.containers.size > 0 || runningImage(app) !== null,
    needsDocker: true,
  },
  {
    rules: 'the limits of unsized dynos, and runs them as Basic',
    format: FORMAT_WITH_PRIVILEGES,
    isUsed: ({ containers }) => containers.values().some(({ settings }) => hasLimitSettings(settings)),
  },
  {
    rules: 'config vars with dots, and runs dynos without them',
    format: FORMAT_WITH_PRIVILEGES,
    isUsed: ({ current, releases }) =>
      current !== null && releases.get(current)?.config.keys().some(isDotted) === true,
  },
  {
    rules: 'the sealed values in Compose commands, and cannot start those services',
    format: FORMAT_WITH_SEALED_WORDS,
    isUsed: hasSealedWords,
    needsDocker: true,
  },
  {
    rules: 'shared volumes, and runs their dynos without them',
    format: FORMAT_WITH_SHARES,
    isUsed: ({ shares }) => shares.size > 0,
  },
  {
    rules: 'privileges, and lets users other than admins change apps that have them',
    format: FORMAT_WITH_PRIVILEGES,
    isUsed: ({ containers }) => containers.values().some(({ privileges }) => privileges !== undefined),
  },
  {
    rules: 'the settings for monorepos, and cannot build those apps',
    format: FORMAT_WITH_OUTCOMES,
    isUsed: ({ layout }) => layout !== null,
  },
  {
    rules: 'singletons and pins',
    format: RULES_FORMAT,
    isUsed: (app) => app.pins.size > 0 || app.formation.keys().some((type) => isSingleton(app, type)),
  },
  { rules: 'service names', format: FORMAT_WITH_GROUPS, isUsed: ({ group }) => group !== null },
  {
    rules: 'open apps and shared networks',
    format: FORMAT_WITH_PRIVILEGES,
    isUsed: ({ group }) => group?.isOpen === true || group?.networks !== undefined,
  },
  {
    rules: 'routing rules, and serves its own dynos without them',
    format: FORMAT_WITH_WAYS_IN,
    // The router sets `keepalive` by itself.
    isUsed: ({ routing }) => routing.keys().some((key) => key !== 'keepalive'),
    harm: 'own-dynos',
  },
  {
    rules: 'rules for web ports',
    format: FORMAT_WITH_PRIVILEGES,
    isUsed: ({ routing }) => routing.keys().some(isPortRule),
    harm: 'own-dynos',
  },
  {
    rules: 'the rule buffering, so chunked uploads may reach its dynos empty',
    format: FORMAT_WITH_BUFFERING,
    // A slug that asks for buffering may have its own fallback.
    isUsed: ({ routing }) => routing.get('buffering') === 'on',
    harm: 'own-dynos',
  },
];

/** The features in use that a member's agent does not know. */
export function ignoredFeatures(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  const withDocker = statuses.filter(({ facts }) => facts?.runtime === 'docker');
  const found = FEATURES.flatMap(({ rules, format, isUsed, needsDocker, harm }) => {
    const older = olderAgents(view, needsDocker ? withDocker : statuses, rules, format, harm);
    return older.length > 0 && liveApps(view).some(isUsed) ? older : [];
  });
  if (view.upgradeKey !== null)
    found.push(...olderAgents(view, statuses, 'the signatures of upgrades', FORMAT_WITH_OUTCOMES));
  if (isRehearsal(view))
    found.push(...olderAgents(view, statuses, 'the rehearsal', FORMAT_WITH_VERIFIED_COPIES));
  if (view.safeguards.has('private-names'))
    found.push(...olderAgents(view, statuses, 'private names', FORMAT_WITH_WAYS_IN, 'minor'));
  return found;
}

export function olderAgents(
  view: View,
  statuses: readonly PeerStatus[],
  rules: string,
  format: number,
  harm: Harm = 'major',
): readonly Problem[] {
  return olderHosts(view, statuses, format).map((host) =>
    problem('placement_rules_ignored', { host, rules, harm }),
  );
}

export function olderHosts(view: View, statuses: readonly PeerStatus[], format: number): readonly string[] {
  return statuses
    .filter((each) => view.members.get(each.peer)?.state === 'member' && !haveUpgraded([each], format))
    .map(({ peer }) => peerRef(view, peer).name);
}
