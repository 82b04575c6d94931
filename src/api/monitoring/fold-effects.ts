import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';

export type FoldedProblem = ProblemResource & { readonly effects: readonly ProblemResource[] };

/** The API lists every problem of a group, because programs look for their ids. People get one entry for it. */
export function foldEffects(problems: readonly ProblemResource[]): readonly FoldedProblem[] {
  return [...Map.groupBy(problems, (each) => each.group ?? each).values()].flatMap(([first, ...rest]) =>
    // The first already names all the silent hosts of its group.
    first === undefined ? [] : { ...first, effects: rest.filter(({ id }) => id !== 'peer_not_alive') },
  );
}

/** Whether an effect shows its next step under its cause. A pinned app can go on without its host. */
export function keepsOwnStep({ remedy }: ProblemResource): boolean {
  return remedy?.type === 'unpin';
}

export type ProblemSection = {
  readonly tag: 'harm' | 'problems' | 'advice';
  readonly title: string;
  readonly problems: readonly FoldedProblem[];
};

/** The parts of the list in `kith doctor` and in the dashboard, most urgent first. None is empty. */
export function sectionsOf(problems: readonly FoldedProblem[]): readonly ProblemSection[] {
  const byTag = Map.groupBy(problems, (each): ProblemSection['tag'] => {
    if ([each, ...each.effects].some((one) => one.hurts_visitors)) return 'harm';
    return each.severity === 'info' ? 'advice' : 'problems';
  });
  const titles = [
    ['harm', 'Visitors suffer now'],
    ['problems', byTag.has('harm') ? 'Other problems' : 'Problems'],
    ['advice', 'Advice'],
  ] as const;
  return titles.flatMap(([tag, title]) => {
    const own = byTag.get(tag);
    return own === undefined ? [] : { tag, title, problems: own };
  });
}
