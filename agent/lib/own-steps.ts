/* This cluster's upgrade steps, for the API and for a site's office. Import it on demand. */
import type { UpgradeStepResource } from '../../src/api/hosts/upgrade-step.ts';
import type { CommandContext } from '../../src/ledger/command.ts';
import { chooseSteps, type StepWish } from '../../src/hosts/upgrades/choose-steps.ts';
import { listSteps } from '../../src/hosts/upgrades/list-steps.ts';
import { type SightParts, stepSight } from './step-sight.ts';

export async function ownSteps(parts: SightParts): Promise<readonly UpgradeStepResource[]> {
  return listSteps(await stepSight(parts));
}

/** Records the choice, and does not wait for the steps. */
export async function chooseOwnSteps(
  parts: SightParts,
  { action, steps, declined }: StepWish,
  by: CommandContext,
): Promise<void> {
  await parts.localPeer.command(chooseSteps(await stepSight(parts), action, steps, declined), by);
}
