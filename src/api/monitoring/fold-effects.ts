import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';

export type FoldedProblem = ProblemResource & { readonly effects: readonly ProblemResource[] };

/** The API lists each effect of a dead host, because programs look for their ids. People get one finding for the host. */
export function foldEffects(problems: readonly ProblemResource[]): readonly FoldedProblem[] {
  const byHost = Map.groupBy(problems, ({ silent_peer }) => silent_peer);
  return problems.flatMap((each) => {
    if (each.silent_peer === undefined) return { ...each, effects: [] };
    if (each.id !== 'peer_not_alive') return [];
    return { ...each, effects: (byHost.get(each.silent_peer) ?? []).filter((other) => other !== each) };
  });
}
