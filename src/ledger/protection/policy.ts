import { remembered } from '../../lib/collections/remembered.ts';
import type { Register } from '../register.ts';
import type { View } from '../view.ts';
import type { Policy } from './protection-types.ts';

/** Also stands for an older cluster without a policy, so it has no pace. */
export const POLICY_OFF: Policy = {
  hasCopies: false,
  hasFailover: false,
  hasBackups: false,
  usesOutside: true,
  cron: '0 3 * * *',
  zone: 'UTC',
  keep: 7,
  proofDays: 0,
  proofBudgetMiB: 10 * 1024,
};

export const DEFAULT_POLICY: Policy = {
  ...POLICY_OFF,
  hasCopies: true,
  hasFailover: true,
  pace: 'patient',
  hasBackups: true,
  proofDays: 7,
};

export function policyOf({ protection }: Pick<View, 'protection'>): Policy {
  return protection ?? POLICY_OFF;
}

/** The latest write wins. If its host had not heard of `sites`, they stay, because only their secret opens the backups. */
export const toProtection = remembered((writes: Register<Policy>): Pick<View, 'protection'> => {
  const latest = writes[0]?.value;
  if (latest === undefined) return {};
  const sites = writes.find(({ value }) => value.sites !== undefined)?.value.sites;
  return { protection: sites === undefined ? latest : { ...latest, sites } };
});
