import type { BodyOf } from '../../api/endpoint.ts';
import type { protectionEndpoints } from '../../api/endpoints/protection.ts';
import { parseBackupTimes } from '../backups/next-backup.ts';
import { DEFAULT_POLICY } from '../../ledger/protection/policy.ts';
import type { Policy, SitesPolicy } from '../../ledger/protection/protection-types.ts';
import { changedSetting } from '../../lib/changed-setting.ts';

type Change = BodyOf<typeof protectionEndpoints.set>;

export const SITE_QUOTA_MIB = 20 * 1024;

/** @param localZone the default time zone */
export function changedPolicy(
  before: Policy,
  { enabled, ...change }: Change,
  localZone: string = DEFAULT_POLICY.zone,
): Policy {
  const { cron, zone } = parseBackupTimes(
    changedSetting(change.cron, before.cron, DEFAULT_POLICY.cron),
    changedSetting(change.time_zone, before.zone, localZone),
  );
  const days = enabled === true ? before.proofDays || DEFAULT_POLICY.proofDays : 0;
  // An older cluster keeps its timing until an admin names a pace.
  const resetsPace = change.failover === true && before.pace !== undefined;
  const pace = change.pace ?? (resetsPace ? DEFAULT_POLICY.pace : before.pace);
  return {
    hasCopies: change.copies ?? enabled ?? before.hasCopies,
    hasFailover: change.failover ?? (change.pace !== undefined || (enabled ?? before.hasFailover)),
    ...(pace !== undefined && { pace }),
    hasBackups: change.backups ?? enabled ?? before.hasBackups,
    usesOutside: change.outside ?? before.usesOutside,
    cron,
    zone,
    keep: changedSetting(change.keep, before.keep, DEFAULT_POLICY.keep),
    proofDays: changedSetting(
      change.test_days,
      enabled === undefined ? before.proofDays : days,
      DEFAULT_POLICY.proofDays,
    ),
    proofBudgetMiB: changedSetting(
      change.test_budget_mib,
      before.proofBudgetMiB,
      DEFAULT_POLICY.proofBudgetMiB,
    ),
    ...(before.sites && { sites: changedSites(before.sites, change, zone) }),
  };
}

function changedSites(before: SitesPolicy, change: Change, zone: string): SitesPolicy {
  const { sites_cron: cron, sites_budget_mib: budgetMiB = before.budgetMiB } = change;
  return {
    isOn: change.sites ?? before.isOn,
    secret: before.secret,
    cron: cron === undefined ? before.cron : cron && parseBackupTimes(cron, zone).cron,
    quotaMiB: changedSetting(change.sites_quota_mib, before.quotaMiB, SITE_QUOTA_MIB),
    budgetMiB,
  };
}
