import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { foldEffects, sectionsOf, type FoldedProblem } from '../../src/api/monitoring/fold-effects.ts';
import type { AppOverview, OverviewResource } from '../../src/api/monitoring/overview.ts';
import { missing } from '../cluster/first-steps.tsx';
import { plainWords } from '../lib/plain-words.ts';
import { useResource, type Resource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { useSteady } from '../lib/steady.ts';
import { lazy } from '../parts/lazy.tsx';
import type { PageProps } from '../props.ts';
import { headlineOf, rankProblems } from './rank-problems.ts';
import { shownProblems } from '../../src/api/monitoring/shown-problems.ts';

const ProblemList = lazy(async () => (await import('./problem-list.tsx')).ProblemList);

/** More would push the tiles off the screen. */
const IN_FULL_MAX = 2;

/** One line that opens to the list of `kith doctor`. The home page shows what hurts visitors in full. */
export function Problems({ route, overview }: PageProps): VNode | null {
  const { data, error } = useSteady(useProblems(overview));
  const isHome = route.page === '';
  const ranked = rankProblems(data ?? [], appsOnPage({ route, overview }));
  const harm = sectionsOf(ranked).find(({ tag }) => tag === 'harm')?.problems ?? [];
  const inFull = isHome ? harm.slice(0, IN_FULL_MAX) : [];
  const rest = ranked.filter((each) => !inFull.includes(each));
  // Above a failed install or an app without backups, "No problems found" would read as a verdict on that.
  if (ranked.length === 0 && error === null && !(isHome && overview.sees_cluster)) return null;
  return (
    <section class="problems" aria-label="Problems">
      {error && <p class="slim warning">Cannot check for problems: {error.message}</p>}
      {!error && data === null && <p class="slim info">Checking for problems…</p>}
      {!error && data?.length === 0 && <p class="slim good">No problems found</p>}
      {inFull.length > 0 && <ProblemList problems={inFull} overview={overview} />}
      <Line problems={rest} overview={overview} />
    </section>
  );
}

type LineProps = { readonly problems: readonly FoldedProblem[]; readonly overview: OverviewResource };

function Line({ problems, overview }: LineProps): VNode | null {
  const [isOpen, setOpen] = useState(false);
  // The open list would cover the page that one of its links leads to.
  useEffect(() => {
    const close = (): void => setOpen(false);
    addEventListener('hashchange', close);
    return () => removeEventListener('hashchange', close);
  }, []);
  const [section] = sectionsOf(problems);
  const first = section?.problems[0];
  if (section === undefined || first === undefined) return null;
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary class={`slim ${section.tag === 'harm' ? 'error' : first.severity}`}>
        <span>
          <b>{section.tag === 'problems' ? 'Problem' : section.title}:</b>{' '}
          {plainWords(headlineOf(first.message)).replaceAll('`', '')}
        </span>
        {problems.length > 1 && <small>{problems.length - 1} more</small>}
      </summary>
      {isOpen && <ProblemList problems={problems} overview={overview} />}
    </details>
  );
}

function useProblems({ peers, apps, sees_cluster }: OverviewResource): Resource<readonly FoldedProblem[]> {
  // An examination asks every host, so it is rare unless a host or an app changes state.
  const version = [
    ...peers.map(({ state, draining, runtime }) => `${state} ${draining} ${runtime}`),
    ...apps.map(({ state }) => state),
  ].join();
  const doctor = useResource(sees_cluster ? '/kith/doctor?polled=true' : null, {
    everyMs: 30_000,
    // Copies catch up soon after their host returns, which the overview does not show.
    firstPausesMs: [7_000, 7_000, 15_000],
    version,
  });
  useEffect(() => missing.set(doctor.data?.missing ?? []), [doctor.data]);
  const all = sees_cluster
    ? doctor.data === null
      ? undefined
      : shownProblems(doctor.data)
    : apps.flatMap(({ problems = [] }) => problems);
  if (all === undefined) return { ...doctor, data: null };
  // Only an admin has the host's button. The others keep those of their own volumes.
  const data = mayAdminister()
    ? foldEffects(all)
    : all.filter(({ id }) => id !== 'upgrade_unfinished').map((each) => ({ ...each, effects: [] }));
  return { ...doctor, data };
}

function appsOnPage({ route: { page, name }, overview: { apps } }: PageProps): readonly AppOverview[] {
  if (page !== 'apps' && page !== 'projects') return [];
  return apps.filter((app) => (page === 'apps' ? app.name : app.project?.name) === name);
}
