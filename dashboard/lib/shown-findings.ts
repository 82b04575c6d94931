import type { ProblemResource } from '../../src/monitoring/problems/problem-types.ts';

const SHOWN_MAX = 2;

/** What the open page is about. */
export type Focus =
  | { readonly tag: 'home' | 'cluster' }
  | { readonly tag: 'apps'; readonly names: readonly string[]; readonly isDatabaseDown: boolean };

/** The findings that stay unfolded at the top of a page. */
export function shownFindings<Found extends ProblemResource>(
  problems: readonly Found[],
  focus: Focus,
): readonly Found[] {
  const relevant = problems.filter((each) => concerns(each, focus));
  // Other findings must not fold away a button that ends an outage, or the progress that deploys wait for.
  const kept = new Set([
    ...relevant.slice(0, SHOWN_MAX),
    ...relevant
      .filter(({ severity, remedy }) => severity === 'error' && remedy !== undefined)
      .slice(0, SHOWN_MAX),
    ...relevant.filter(bringsDataBack).slice(0, SHOWN_MAX),
    ...relevant.filter(({ id }) => id === 'stack_pending'),
  ]);
  // A silent host explains the most, so it comes first.
  const hosts = relevant.filter(({ remedy }) => remedy?.type === 'retire_host').slice(0, SHOWN_MAX);
  return [...new Set([...hosts, ...relevant.filter((each) => kept.has(each))])];
}

function concerns(problem: ProblemResource, focus: Focus): boolean {
  const { app, severity } = problem;
  if (problem.id === 'stack_pending') return true;
  if (focus.tag === 'home') return severity === 'error' || bringsDataBack(problem);
  if (severity === 'info') return false;
  if (focus.tag !== 'apps') return app === undefined || bringsDataBack(problem);
  if (app === undefined) return severity === 'error';
  return focus.names.includes(app) || (focus.isDatabaseDown && problem.id === 'database_down');
}

function bringsDataBack({ remedy }: ProblemResource): boolean {
  return remedy?.type === 'promote_follower' || remedy?.type === 'recover_volume';
}
