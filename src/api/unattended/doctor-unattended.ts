import type { Problem } from '../../examination.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { hideUrlSecrets } from '../../names/secret-url.ts';
import { plainLine } from '../../text/plain-text.ts';
import { liveApps } from '../app.ts';
import { peerRef } from '../peer-names.ts';
import { releaseProblem } from './release-problem.ts';

const CAUSE_CHARS_MAX = 500;

/** Failed deploys, updates and upgrades, as the ledger records them. */
export function unattendedProblems(view: View): readonly Problem[] {
  return [
    ...liveApps(view).flatMap((app) => releaseProblem(app) ?? []),
    ...liveApps(view).flatMap((app) => [
      ...repositoryProblems(app).map((problem): Problem => ({
        ...problem,
        remedy: { type: 'deploy_repository', app: app.name },
      })),
      ...setupProblems(app),
      ...updateProblems(app),
    ]),
    ...upgradeProblems(view).map((problem): Problem => ({ ...problem, remedy: { type: 'upgrade' } })),
  ];
}

function* repositoryProblems(app: App): Generator<Problem> {
  const { id: about, name, repository } = app;
  if (repository === null) return;
  const { trouble, statusTrouble, deploy } = repository;
  const hint = `See \`kith repo -a ${name}\`. After a fix, retry with \`kith repo:deploy -a ${name}\``;
  // A refused token causes both.
  if (trouble !== null)
    yield warning('repository_failing', about, `"${name}" cannot deploy from its git host`, trouble, hint);
  else if (statusTrouble != null)
    yield warning(
      'repository_status_failing',
      about,
      `Commit statuses or review apps of "${name}" fail`,
      statusTrouble,
      hint,
    );
  if (deploy?.status !== 'failed') return;
  const hasBuild = app.recent.failedBuilds.some(({ id }) => app.builds.get(id)?.commit === deploy.commit);
  yield warning(
    hasBuild ? 'commit_build_failed' : 'commit_not_fetched',
    `${about} ${deploy.commit}`,
    `Commit ${deploy.commit.slice(0, 8)} of "${name}" was not deployed`,
    hasBuild ? 'its build failed' : deploy.reason,
    `See \`kith repo -a ${name}\`. Push a fix, or retry with \`kith repo:deploy -a ${name}\``,
  );
}

function* setupProblems({ id, name, setup, recent }: App): Generator<Problem> {
  if (setup?.settled?.status !== 'failed') return;
  const { at, reason } = setup.settled;
  // A later deploy has overtaken the setup.
  if ((recent.slugs[0]?.hlc.ms ?? 0) > at) return;
  const title = `The ${setup.review === null ? 'app' : 'review app'} "${name}" could not be set up`;
  yield warning(
    'setup_failed',
    id,
    title,
    reason,
    `See \`kith logs -a ${name}\`. Deploy a fix, or destroy the app`,
  );
}

function* updateProblems({ id, name, imageTrial: trial, current, releases }: App): Generator<Problem> {
  if (trial?.state !== 'undone' || current === null) return;
  if (releases.get(current)?.slug?.id !== releases.get(trial.from)?.slug?.id) return;
  const title = `An automatic update of "${name}" was undone`;
  yield warning(
    'update_undone',
    id,
    title,
    trial.notes.join('. '),
    `The old image runs. See \`kith logs -a ${name}\``,
  );
}

function* upgradeProblems(view: View): Generator<Problem> {
  if (view.upgrade === null) return;
  const { id, version, reports } = view.upgrade;
  for (const [peer, { stage, note }] of reports) {
    if (stage !== 'failed' || view.members.get(peer)?.state === 'removed') continue;
    const title = `The upgrade to Kith ${version} failed on "${peerRef(view, peer).name}"`;
    yield warning(
      'upgrade_failed',
      `${id} ${peer}`,
      title,
      note,
      'See `kith upgrade:status`. Fix the cause, then run `kith upgrade:retry`',
    );
  }
}

function warning(id: string, about: string, title: string, cause: string | null, hint: string): Problem {
  const message = cause === null ? title : `${title}: ${plainLine(hideUrlSecrets(cause), CAUSE_CHARS_MAX)}`;
  return { id, severity: 'warning', message, hint, about };
}
