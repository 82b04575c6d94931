import type { UpgradeStepsResource } from '../../api/hosts/upgrade-step.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Stands for the list in commands that are too old to show it. */
export function unfinishedUpgrade(list: UpgradeStepsResource | undefined): readonly Problem[] {
  const open = list?.steps.filter(({ state }) => state !== 'declined') ?? [];
  if (open.length === 0) return [];
  const renewal = open.find(({ id }) => id.startsWith('installation:'))?.command ?? null;
  return [problem('upgrade_unfinished', { count: open.length, renewal })];
}
