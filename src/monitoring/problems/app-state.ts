import type { ProcessHealth } from '../metrics/process-health.ts';
import type { Problem, ProblemResource } from './problem-types.ts';
import { KINDS, problemResource } from './problem.ts';
import type { AppOverview, AppState } from '../../api/monitoring/overview.ts';

type Known = Pick<AppOverview, 'maintenance' | 'formation' | 'idle' | 'database_down' | 'awaits_answer'>;

/** These say no more than the app's own pages. Other kinds may name other apps, or the targets of backups. */
const OWN_KINDS = new Set([
  'app_errors',
  'requests_failing',
  'page_broken',
  'app_slow',
  'release_failed',
  'release_suspect',
  'job_failed',
  'job_stuck',
  'jobs_left_paused',
  'certificate_expired',
  'routing_app_gone',
]);

/** The word on an app's tile. `problems` are those of the app, including the unlisted ones. */
export function appState(
  app: Known,
  processes: readonly ProcessHealth[],
  problems: readonly Problem[],
): AppState {
  const has = (id: string): boolean => problems.some((each) => each.id === id);
  if (app.maintenance) return 'maintenance';
  if (app.formation.length === 0) return has('release_failed') ? 'release failed' : 'not deployed';
  if (processes.every(({ wanted, idle }) => wanted + idle === 0)) return 'stopped';
  if (app.database_down === true) return 'database down';
  // A dyno with a volume stops before its replacement starts, which is no reason for "down".
  const isStarting =
    !has('dyno_crashing') &&
    processes.some(({ dynos }) => dynos.some(({ phase }) => phase !== 'up' && phase !== 'crashed'));
  const runsNothing = processes.every(({ up }) => up === 0);
  if (problems.some((each) => each.id === 'app_down' && (each.hurts_visitors ?? runsNothing)))
    return isStarting ? 'starting' : 'down';
  if (problems.some((each) => each.hurts_visitors && each.id !== 'app_slow')) return 'errors';
  if (has('app_slow')) return 'slow';
  if (has('release_failed')) return 'release failed';
  if (app.idle === true) return 'idle';
  if (processes.some(({ up, wanted }) => up < wanted)) return isStarting ? 'starting' : 'degraded';
  if (has('release_suspect')) return 'degraded';
  if (problems.some((each) => isAboutDynos(each) && each.severity !== 'info')) return 'degraded';
  return app.awaits_answer === true ? 'starting' : 'up';
}

/** The problems of an app that anyone who may view it can read. */
export function viewersProblems(problems: readonly Problem[]): readonly ProblemResource[] {
  return problems.filter((each) => each.isUnlisted !== true && isForAppViewers(each.id)).map(problemResource);
}

export function isForAppViewers(id: string): boolean {
  return isAboutDynos({ id }) || OWN_KINDS.has(id);
}

function isAboutDynos({ id }: Pick<Problem, 'id'>): boolean {
  return KINDS.get(id)?.subject === 'process';
}
