import type { UpgradeStepsResource } from '../../../api/hosts/upgrade-step.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Stands for the list in commands that are too old to show it. */
export function unfinishedUpgrade(list: UpgradeStepsResource | undefined): readonly Problem[] {
  const open = list?.steps.filter(({ state }) => state !== 'declined') ?? [];
  if (open.length === 0) return [];
  const step = open.find(({ id }) => id.startsWith('installation:'));
  const renewal = step?.command == null ? null : { ...step.command, note: step.note ?? '' };
  return [problem('upgrade_unfinished', { count: open.length, renewal })];
}
