import { missingSteps, type MissingStep } from '../../api/hosts/missing-steps.ts';
import type { DataResource, PlannedSwitch } from '../../api/inventory/inventory-types.ts';
import { wholeInventory } from '../../api/inventory/inventory.ts';
import type { Networks } from '../../api/inventory/target-networks.ts';
import { hostLosses, sceneOf } from '../../api/survival/host-losses.ts';
import type { HostLoss, UplinkLoss } from '../../api/survival/loss-types.ts';
import { diagnose } from './diagnose.ts';
import type { Examination, ProblemResource } from './problem-types.ts';
import { problemResource } from './problem.ts';
import type { OwnSight } from './sight.ts';
import { hostRuntimes } from '../../deploys/stack/host-runtimes.ts';
import type { HostRuntime } from '../../deploys/stack/runtime-types.ts';
import { uplinkLosses } from '../../api/survival/uplink-losses.ts';
import type { UpgradeStepsResource } from '../../api/hosts/upgrade-step.ts';
import { unfinishedUpgrade } from './checks/upgrade-steps.ts';
import { markEffects } from './silent-hosts.ts';

export type DoctorResource = {
  readonly problems: readonly ProblemResource[];
  /** Ops that threw when applied. They are stored and forwarded, but skipped. */
  readonly quarantined: readonly { readonly op: string; readonly reason: string }[];
  /** The number of ops whose parents have not arrived yet. */
  readonly waiting: number;
  readonly losses: readonly HostLoss[];
  /** What each volume, database and host folder would survive. Absent if there are none. */
  readonly data?: readonly DataResource[];
  /** Present if most data is on one host, and these switches would even that out. */
  readonly spread?: readonly PlannedSwitch[];
  /** Absent for a cluster in one place. */
  readonly uplinks?: readonly UplinkLoss[];
  /** What is not set up yet. */
  readonly missing: readonly MissingStep[];
  /** Which runtime each host uses, and why. Absent on a removed host. */
  readonly runtimes?: readonly HostRuntime[];
  /** What is left until the cluster equals a new one. Absent if nothing is open. */
  readonly upgrade_steps?: UpgradeStepsResource;
};

export function doctorResource(
  sight: OwnSight,
  examinations: readonly Examination[],
  networks: Networks = new Map(),
  spread: readonly PlannedSwitch[] = [],
  steps?: UpgradeStepsResource,
): DoctorResource {
  const { self, view, statuses, servers, now } = sight;
  const isRemoved = view.members.get(self)?.state === 'removed';
  const runtimes = isRemoved ? [] : hostRuntimes(view, statuses);
  const scene = sceneOf(view, statuses, servers, now);
  const uplinks = uplinkLosses(scene);
  const data = isRemoved ? [] : wholeInventory({ ...scene, networks, showsTargets: true });
  return {
    problems: [...markEffects(sight, diagnose(sight, examinations)), ...unfinishedUpgrade(steps)].map(
      problemResource,
    ),
    quarantined: isRemoved ? [] : [...view.quarantined].map(([op, reason]) => ({ op, reason })),
    waiting: isRemoved ? 0 : view.waiting,
    ...(runtimes.length > 0 && { runtimes }),
    losses: hostLosses(view, statuses, servers, now),
    ...(uplinks.length > 0 && { uplinks }),
    ...(data.length > 0 && { data }),
    ...(spread.length > 0 && { spread }),
    missing: missingSteps(scene),
    ...(steps && { upgrade_steps: steps }),
  };
}
