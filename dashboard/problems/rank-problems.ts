import type { FoldedProblem } from '../../src/api/monitoring/fold-effects.ts';

/** Orders the problems for a page about `apps`. Those of equal rank keep their causes ahead of them. */
export function rankProblems(
  problems: readonly FoldedProblem[],
  apps: readonly { readonly name: string }[],
): readonly FoldedProblem[] {
  const rankOf = ({ id, app, remedy }: FoldedProblem): number => {
    // A silent host explains the most.
    if (id === 'peer_not_alive') return 0;
    if (remedy?.type === 'promote_follower' || remedy?.type === 'recover_volume') return 1;
    if (apps.some(({ name }) => name === app)) return 2;
    return id === 'stack_pending' || id === 'upgrade_unfinished' ? 3 : 4;
  };
  return problems.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** The first sentence. */
export const headlineOf = (message: string): string => message.split('. ', 1)[0] ?? message;
