/*
 * An upgrade replaces the agents. The steps in this table give the cluster the rest of what a new one has.
 * To add one, list it in its family. Unless it is always manual, give it a `write`, or a performer in
 * `agent/hosts/upgrades/steps/`.
 */
import type { StepOrder } from '../../ledger/upgrades/upgrade-types.ts';
import type { View } from '../../ledger/view.ts';
import { INSTALLATION_STEPS } from './installation-steps.ts';
import { SERVER_STEPS } from './server-steps.ts';
import type { Difference, StepSight, UpgradeStep } from './step-types.ts';
import { POLICY_STEPS } from './policy-steps.ts';
import { PORT_STEPS } from './port-steps.ts';
import { upgradeResource } from '../../api/hosts/upgrade.ts';
import { FORMAT_STEPS } from './format-steps.ts';

/** In the order in which Kith applies them: ports, database servers, the policy, and then the manual steps. */
export const UPGRADE_STEPS = {
  ...FORMAT_STEPS,
  ...PORT_STEPS,
  ...SERVER_STEPS,
  ...POLICY_STEPS,
  ...INSTALLATION_STEPS,
} satisfies Readonly<Record<string, UpgradeStep>>;

export type StepKind = keyof typeof UPGRADE_STEPS;
export type FoundStep = Difference & { readonly id: string; readonly kind: StepKind };
export type OpenOrder = StepOrder & Pick<FoundStep, 'id' | 'kind'>;

export const STEP_KINDS = Object.keys(UPGRADE_STEPS) as readonly StepKind[];

const WHILE_ROLLING: Difference = { state: 'blocked', note: 'The hosts are still upgrading' };

export function findSteps(sight: StepSight): readonly FoundStep[] {
  const isRolling = upgradeResource(sight.view, sight.peers).state === 'rolling';
  return STEP_KINDS.flatMap((kind) =>
    UPGRADE_STEPS[kind].find(sight).map((found: Difference) => ({
      ...found,
      ...(isRolling && found.state === 'pending' && WHILE_ROLLING),
      kind,
      id: found.subject === undefined ? kind : `${kind}:${found.subject}`,
    })),
  );
}

export function kindOf(id: string): StepKind | undefined {
  return STEP_KINDS.find((kind) => kind === id.split(':')[0]);
}

/** In the order of the table, and without the kinds that only newer agents know. */
export function openOrders({ steps }: Pick<View, 'steps'>): readonly OpenOrder[] {
  return STEP_KINDS.flatMap((kind) =>
    [...(steps ?? [])]
      .flatMap(([id, record]) =>
        record.tag === 'ordered' && kindOf(id) === kind ? { ...record, id, kind } : [],
      )
      .toSorted((a, b) => (a.id < b.id ? -1 : 1)),
  );
}
