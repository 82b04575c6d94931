import type { View } from '../../ledger/view.ts';
import type { Problem } from './problem-types.ts';

/** Completes each clue with what the problem involves. Most checks know only a host's name. */
export function withClues({ members }: View, problems: readonly Problem[]): readonly Problem[] {
  return problems.map((each) => {
    const { clue, involves } = each;
    const app = clue === undefined ? (each.app ?? involves?.app) : clue.app;
    const host =
      clue?.host ??
      each.host ??
      members.values().find(({ name, state }) => state !== 'removed' && name === involves?.hosts[0])?.peer;
    return (app ?? host) === undefined ? each : { ...each, clue: { ...clue, app, host } };
  });
}
