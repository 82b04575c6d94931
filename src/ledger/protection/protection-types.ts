import type { Sealed } from '../values.ts';
import type { StepMark } from '../upgrades/upgrade-types.ts';

/** What every volume and database gets unless it opts out. `src/data/protection/plan-protection.ts` applies it. */
export type Policy = {
  readonly hasCopies: boolean;
  readonly hasFailover: boolean;
  /** How long volumes wait for a silent host. A cluster from before format 17 has none, and is fast. */
  readonly pace?: 'fast' | 'patient';
  readonly hasBackups: boolean;
  /** False ends the schedules that `isBorrowed` finds. Agents before format 24 make such schedules while it is true. */
  readonly usesOutside: boolean;
  readonly cron: string;
  readonly zone: string;
  readonly keep: number;
  /** The days between two test restores of the same data. 0 turns them off. */
  readonly proofDays: number;
  /** The disk space that one test restore may take. */
  readonly proofBudgetMiB: number;
  readonly sites?: SitesPolicy;
};

/** How an office backs up its sites for apps. */
export type SitesPolicy = {
  readonly isOn: boolean;
  /** Each site's passphrase is derived from it. It stays while backups are off, so that they still open. */
  readonly secret: Sealed;
  /** Null for the policy's own time. */
  readonly cron: string | null;
  /** For each site, on the office's disk. */
  readonly quotaMiB: number;
  /** A site sends no more backups once its link has carried this much in a month. */
  readonly budgetMiB: number | null;
};

export type ProtectionBody = { readonly kind: 'protection.set'; readonly policy: Policy } & StepMark;
export type ProtectionCommand = {
  readonly type: 'protection.set';
  readonly policy: Policy;
  readonly isStep?: true;
};
