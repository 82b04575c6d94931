import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';

export type FoldedProblem = ProblemResource & { readonly effects: readonly ProblemResource[] };

/** The API lists every problem of a group, because programs look for their ids. People get one finding for it. */
export function foldEffects(problems: readonly ProblemResource[]): readonly FoldedProblem[] {
  return [...Map.groupBy(problems, (each) => each.group ?? each).values()].flatMap(([first, ...rest]) =>
    // The first already names all the silent hosts of its group.
    first === undefined ? [] : { ...first, effects: rest.filter(({ id }) => id !== 'peer_not_alive') },
  );
}
