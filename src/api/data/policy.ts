import type { Policy } from '../../ledger/protection/protection-types.ts';
import { WAIT_MS } from '../../data/live-copies/failover-wait.ts';
import { formatDuration } from '../../lib/text/duration.ts';
import { formatMiB } from '../../lib/text/format-size.ts';

export const FAILOVER_COST =
  'With automatic failover, a takeover loses the last seconds of writes, and an app with a volume stops if its host is cut off for most of the wait';

/** What every volume and database gets unless it opts out. */
export type PolicyResource = {
  readonly copies: boolean;
  readonly failover: boolean;
  /** How long a volume waits for a silent host. Absent in an older cluster that has not chosen, which is fast. */
  readonly pace?: 'fast' | 'patient';
  readonly backups: boolean;
  /** Whether schedules that an older policy made still use a target that was named for other data. */
  readonly outside: boolean;
  readonly cron: string;
  readonly time_zone: string;
  readonly keep: number;
  /** The days between test restores. 0 means never. */
  readonly test_days: number;
  readonly test_budget_mib: number;
  /** Whether sites for apps back up to this cluster. These four are absent until an admin sets one. */
  readonly sites?: boolean;
  readonly sites_cron?: string;
  readonly sites_quota_mib?: number;
  readonly sites_budget_mib?: number | null;
  /** Why the policy changes nothing at present. */
  readonly why_paused: string | null;
};

export type PolicyEffect = {
  /** A `change` is still to come. A `gap` is what the policy cannot give, and an `opt-out` what a user has chosen. */
  readonly kind: 'change' | 'gap' | 'opt-out';
  /** Such as `volume data of notes`. */
  readonly subject: string;
  /** Continues the subject. */
  readonly text: string;
};

export type PolicyPlanResource = PolicyResource & { readonly effects: readonly PolicyEffect[] };

export const EFFECT_TITLES = [
  ['change', 'Changes'],
  ['gap', 'Not possible now'],
  ['opt-out', 'Left as you chose'],
] as const;

export function policyResource(policy: Policy, borrows: boolean, whyPaused: string | null): PolicyResource {
  return {
    copies: policy.hasCopies,
    failover: policy.hasFailover,
    ...(policy.pace !== undefined && { pace: policy.pace }),
    backups: policy.hasBackups,
    outside: policy.usesOutside && borrows,
    cron: policy.cron,
    time_zone: policy.zone,
    keep: policy.keep,
    test_days: policy.proofDays,
    test_budget_mib: policy.proofBudgetMiB,
    ...(policy.sites && {
      sites: policy.sites.isOn,
      sites_cron: policy.sites.cron ?? policy.cron,
      sites_quota_mib: policy.sites.quotaMiB,
      sites_budget_mib: policy.sites.budgetMiB,
    }),
    why_paused: whyPaused,
  };
}

/** Values by label. */
export function describePolicy(policy: PolicyResource): Readonly<Record<string, string>> {
  const { cron, time_zone: zone, keep, test_days: days, pace = 'fast' } = policy;
  const [, minute = '', hour] = /^(\d+) (\d+) \* \* \*$/.exec(cron) ?? [];
  const time =
    hour === undefined ? `at "${cron}"` : `daily at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`;
  const every = days === 1 ? 'day' : `${days} days`;
  return {
    'Live copies': policy.copies ? 'with two or more hosts' : 'off',
    Failover: policy.failover
      ? `with three or more hosts, after ${formatDuration(WAIT_MS[pace])} (${pace})`
      : 'off',
    Backups: policy.backups ? `${time} (${zone}), keeping ${keep}` : 'off',
    ...(policy.backups &&
      policy.outside && { 'Outside backups': 'to targets that you chose for other data' }),
    'Test restores': days === 0 ? 'off' : `every ${every}, within ${formatMiB(policy.test_budget_mib)}`,
    ...(policy.sites !== undefined && { 'Backups of sites': policy.sites ? sitesText(policy) : 'off' }),
  };
}

function sitesText({
  sites_cron: cron,
  sites_quota_mib: quota = 0,
  sites_budget_mib: budget,
}: PolicyResource): string {
  const traffic = budget == null ? '' : ` and ${formatMiB(budget)} of traffic a month`;
  return `at "${cron}", each within ${formatMiB(quota)} of disk${traffic}`;
}
