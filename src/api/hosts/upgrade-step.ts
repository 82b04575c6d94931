/**
 * `pending`: an admin can apply it. `manual`: somebody has to run its `command`. `blocked`: its `note` says what must
 * happen first. `queued` and `applying`: an admin has asked for it. A step that is done leaves the list.
 */
export type UpgradeStepState =
  | 'pending'
  | 'manual'
  | 'blocked'
  | 'queued'
  | 'applying'
  | 'failed'
  | 'declined';

/** One way in which this cluster differs from a new one. */
export type UpgradeStepResource = {
  /** Its kind, and its subject if the kind has several, as in `server-scripts:kith-postgresql`. */
  readonly id: string;
  readonly gain: string;
  readonly cost: string;
  /** What scripts could notice. */
  readonly for_scripts: string;
  readonly state: UpgradeStepState;
  /** What it would affect in this cluster, what it waits for, or why it failed. */
  readonly note: string | null;
  /** What to run for a `manual` step, and on which host. */
  readonly command: { readonly text: string; readonly host: string } | null;
};

export type SiteStepsResource = {
  readonly name: string;
  /** As of the site's last report. */
  readonly steps: readonly UpgradeStepResource[];
  /** Why the office cannot see or apply the site's steps now. */
  readonly note: string | null;
};

export type UpgradeStepsResource = {
  /** In the order in which Kith applies them. */
  readonly steps: readonly UpgradeStepResource[];
  /** Absent if the cluster has no sites for apps. */
  readonly sites?: readonly SiteStepsResource[];
};
