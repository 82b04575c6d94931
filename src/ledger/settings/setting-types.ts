import type { PeerId } from '../../ids.ts';
import type { StepMark } from '../upgrades/upgrade-types.ts';

/** What an admin can turn off for the whole cluster. */
export const CLUSTER_SETTINGS = ['private-names', 'local-names', 'check-releases', 'patch-stacks'] as const;
export type ClusterSetting = (typeof CLUSTER_SETTINGS)[number];

/** These always hold. Up to format 23 they could be off, so ledgers store them like settings. See `migration/`. */
export const RULES = [
  'end-links',
  'reserve-names',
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
  'save-before-updates',
  'strict-deploys',
  'strict-takeovers',
  'week-of-logs',
  'strict-builds',
] as const;
export type Rule = (typeof RULES)[number];

/** A founding op lists those that its agent knew. The others are off until an op sets them. */
export const SETTINGS_AND_RULES = [...CLUSTER_SETTINGS, ...RULES] as const;
export type SettingOrRule = ClusterSetting | Rule;

/** See standing.ts. */
export const RESTORED_STANDINGS = ['rehearsal', 'provisional'] as const;
export type ClusterStanding = (typeof RESTORED_STANDINGS)[number] | 'real';

/** Whether hosts look for new releases of Kith. It is stored like a setting, but is off in new clusters. */
export const RELEASE_CHECK = 'release-check';

/** `name` is any text, because newer agents may know more settings. */
export type SettingBody = {
  readonly kind: 'safeguard.set';
  readonly name: string;
  readonly isOn: boolean;
} & StepMark;

export type SettingCommand =
  | { readonly type: 'settings.set'; readonly changes: Readonly<Partial<Record<ClusterSetting, boolean>>> }
  | {
      readonly type: 'settings.migrate';
      /** The hosts whose volumes' disk has only its reserve left. */
      readonly inReserve: readonly PeerId[];
      /** This host's setting `--domain`. */
      readonly hostDomain: string | null;
      /** False on a rented server. */
      readonly isAtHome: boolean;
    }
  | { readonly type: 'upgrade.check'; readonly isOn: boolean }
  | { readonly type: 'cluster.standing'; readonly standing: ClusterStanding };
