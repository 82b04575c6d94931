import type { View } from '../view.ts';
import type { Policy } from './protection-types.ts';

export const DEFAULT_POLICY: Policy = {
  hasCopies: true,
  hasFailover: true,
  pace: 'patient',
  hasBackups: true,
  usesOutside: true,
  cron: '0 3 * * *',
  zone: 'UTC',
  keep: 7,
  proofDays: 7,
  proofBudgetMiB: 10 * 1024,
};

export const POLICY_OFF: Policy = {
  ...DEFAULT_POLICY,
  hasCopies: false,
  hasFailover: false,
  hasBackups: false,
  proofDays: 0,
};

export function policyOf({ protection }: Pick<View, 'protection'>): Policy {
  return protection ?? POLICY_OFF;
}
