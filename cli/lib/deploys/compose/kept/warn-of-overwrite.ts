import type { Screen } from '../../../print/screen.ts';
import { stepsOf } from '../apply/compare.ts';
import type { KeptRun } from './keep-run.ts';

/** Local files win over an edit in the dashboard, because scripts rely on that. */
export function warnOfOverwrite(screen: Screen, { kept, changes }: KeptRun): void {
  if (kept?.latest?.via !== 'dashboard' || changes.flatMap(stepsOf).length === 0) return;
  const { number, user } = kept.latest;
  screen.warn(
    `Your files replace revision ${number}, which ${user} made in the dashboard. It stays in the history on the project's page`,
  );
}
