/*
 * A safeguard is a safer rule that would break an existing cluster. The founding op lists the safeguards that its agent
 * knew, so each is on in clusters created after it, and off in older ones until an admin applies its step.
 *
 * To add one, name it here, describe it in `src/hosts/upgrades/safeguard-steps.ts`, and check
 * `view.safeguards.has(NAME)`.
 */
import type { StepMark } from '../upgrades/upgrade-types.ts';

export const SAFEGUARDS = [
  'end-links',
  'reserve-names',
  'private-names',
  'local-names',
  'restic-backups',
  'newest-stack',
  'wait-for-tunnels',
  'strict-joins',
  'hide-server-logs',
  'strict-root',
  'merge-events',
  'keep-reserve',
  'heroku-push',
  'heroku-redis',
  'check-releases',
  'save-before-updates',
  'strict-deploys',
  'strict-takeovers',
  'week-of-logs',
  'strict-builds',
  'patch-stacks',
] as const;
export type Safeguard = (typeof SAFEGUARDS)[number];

/** What an admin can turn off for the whole cluster. */
export const CLUSTER_SETTINGS = ['private-names', 'local-names', 'check-releases', 'patch-stacks'] as const;
export type ClusterSetting = (typeof CLUSTER_SETTINGS)[number];

/** See standing.ts. */
export const RESTORED_STANDINGS = ['rehearsal', 'provisional'] as const;
export type ClusterStanding = (typeof RESTORED_STANDINGS)[number] | 'real';

/** Whether hosts look for new releases of Kith. It is stored like a safeguard, but is off in new clusters too. */
export const RELEASE_CHECK = 'release-check';

/** `name` is any text, because newer agents know more safeguards. */
export type SafeguardBody = {
  readonly kind: 'safeguard.set';
  readonly name: string;
  readonly isOn: boolean;
} & StepMark;

export type SafeguardCommand =
  | {
      readonly type: 'safeguard.set';
      readonly changes: Readonly<Partial<Record<Safeguard, boolean>>>;
      readonly isStep?: true;
    }
  | { readonly type: 'upgrade.check'; readonly isOn: boolean }
  | { readonly type: 'cluster.standing'; readonly standing: ClusterStanding };
