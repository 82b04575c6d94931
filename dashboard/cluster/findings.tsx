import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { OverviewResource } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { counted, namesOf } from '../lib/format.ts';
import { healthOf } from '../lib/health.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { ProblemLink } from '../manual/problem-link.tsx';
import { Notice } from '../parts/notice.tsx';
import { lazy } from '../parts/lazy.tsx';
import { useSteady } from '../lib/steady.ts';
import { missing } from './first-steps.tsx';
import { shownFindings, type Focus } from '../lib/shown-findings.ts';
import { STEPS_LINK, useRoute, type Route } from '../lib/route.ts';
import type { ProblemResource } from '../../src/monitoring/problems/problem-types.ts';
import { batchesOf, countSteps, isOpen } from '../../src/hosts/upgrades/finish/step-lists.ts';
import { foldEffects, type FoldedProblem } from '../../src/api/monitoring/fold-effects.ts';
import { Paragraphs } from '../parts/basics.tsx';

const RemedyButton = lazy(async () => (await import('../remedies/remedy-button.tsx')).RemedyButton);

/** The findings of `kith doctor`. Those that do not concern the open page are folded. */
export function Findings({ overview }: { readonly overview: OverviewResource }): VNode | null {
  const { peers, apps } = overview;
  const route = useRoute();
  const focus = focusOf(route, overview);
  // An app's page has its own notice for this, with more buttons.
  const isOnPage = ({ id, app }: ProblemResource): boolean =>
    id === 'release_failed' &&
    route.page === 'apps' &&
    app === route.name &&
    apps.some((each) => each.name === app && each.failed_release !== undefined);
  // An examination asks every host, so it is rare unless a host or an app changes state.
  const version = [
    ...peers.map(({ state, draining, runtime }) => `${state} ${draining} ${runtime}`),
    ...apps.map((app) => healthOf(app, peers).state),
  ].join();
  const doctor = useResource(overview.sees_cluster ? '/kith/doctor' : null, {
    everyMs: 30_000,
    // Copies catch up soon after their host returns, which the overview does not show.
    firstPausesMs: [7_000, 7_000, 15_000],
    version,
  });
  const { data, error } = useSteady(doctor);
  useEffect(() => missing.set(doctor.data?.missing ?? []), [doctor.data]);
  if (!overview.sees_cluster) return null;
  const listed = (data?.problems ?? []).filter((each) => each.id !== 'upgrade_unfinished' && !isOnPage(each));
  // Only an admin has the host's button. The others keep those of their own volumes.
  const problems: readonly FoldedProblem[] = mayAdminister()
    ? foldEffects(listed)
    : listed.map((each) => ({ ...each, effects: [] }));
  const steps = focus.tag === 'home' && mayAdminister() ? data?.upgrade_steps : undefined;
  const shown = shownFindings(problems, focus);
  const folded = problems.filter((problem) => !shown.includes(problem));
  if (!mayAdminister() && focus.tag !== 'cluster' && shown.length === 0) return null;
  // Above a failed install or an app without backups, a green banner would read as a verdict on that.
  if (focus.tag !== 'home' && error === null && problems.length === 0) return null;
  const notice = ({ id, app, severity, message, hint, remedy, effects }: FoldedProblem): VNode => (
    <Notice tone={severity} {...(id === 'peer_not_alive' ? withHeadline(message) : { message })} hint={hint}>
      <ProblemLink id={id} />
      {effects.length > 0 && (
        <details>
          <summary>{counted(effects.length, 'effect')}</summary>
          <Paragraphs texts={effects.map((each) => each.message)} />
        </details>
      )}
      {(id === 'volume_copy_kept' || id === 'database_copy_kept') && mayAdminister() && (
        <div class="remedy">
          <a class="button" href={apps.some(({ name }) => name === app) ? `#/apps/${app}/files` : '#/files'}>
            Open the kept data
          </a>
        </div>
      )}
      {remedy && (
        <div class="remedy">
          <RemedyButton remedy={remedy} overview={overview} />
        </div>
      )}
    </Notice>
  );
  return (
    <section class="findings" aria-label="Findings">
      {error && <Notice tone="warning" message="Cannot check for problems" hint={error.message} />}
      {!error && data === null && <Notice tone="info" message="Checking for problems…" />}
      {!error && data !== null && problems.length === 0 && <Notice tone="good" message="No problems found" />}
      {shown.map(notice)}
      {steps && (
        <Notice tone="info" message={`Left to finish the upgrade: ${countSteps(batchesOf(steps, isOpen))}`}>
          <div class="remedy">
            <a class="button" href={STEPS_LINK}>
              Show the steps
            </a>
          </div>
        </Notice>
      )}
      {folded.length > 0 && (
        <details>
          <summary>
            {counted(folded.length, shown.length > 0 ? 'more problem' : 'finding')}
            {focus.tag === 'apps' && ' in the cluster'}
          </summary>
          {folded.map(notice)}
        </details>
      )}
    </section>
  );
}

/** Leaves only the first sentence in bold. */
function withHeadline(text: string): { readonly message: string; readonly detail?: string } {
  const end = text.indexOf('. ');
  return end < 0 ? { message: text } : { message: text.slice(0, end), detail: text.slice(end + 2) };
}

function focusOf({ page, name }: Route, { apps }: OverviewResource): Focus {
  if (page !== 'apps' && page !== 'projects') return { tag: page === '' ? 'home' : 'cluster' };
  const own = apps.filter((app) => (page === 'apps' ? app.name : app.project?.name) === name);
  return {
    tag: 'apps',
    names: own.map((app) => app.name),
    isDatabaseDown: own.some((app) => app.database_down === true),
  };
}

/** Replaces the findings while the peer that serves this page does not respond. */
export function LostPeer({ peers }: { readonly peers: readonly PeerResource[] }): VNode {
  const others = peers.filter(
    ({ self, state, addresses }) => !self && state === 'alive' && addresses.api !== null,
  );
  return (
    <div role="alert">
      <Notice
        tone="error"
        message={`${namesOf(peers.filter(({ self }) => self))} is not responding`}
        hint="This page shows the last known state, and reconnects automatically."
      >
        <p class="row">
          {others.map(({ name, addresses }) => (
            <a href={`${location.protocol}//${addresses.api}/${location.hash}`}>Continue on {name}</a>
          ))}
        </p>
      </Notice>
    </div>
  );
}
