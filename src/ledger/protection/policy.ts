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
