import { liveApps } from '../../../api/app.ts';
import { channelName, lastTold } from '../../../api/monitoring/channel.ts';
import { peerRef } from '../../../api/peer-names.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import type { Setup } from '../../../ledger/pipelines/setup-types.ts';
import { currentRelease } from '../../../ledger/releases/current-release.ts';
import { realName } from '../../../lib/settings/dotted-names.ts';
import { ownersChanges, readyFallback } from '../../../ledger/outcomes/fallback.ts';
import { holdOf } from '../../../ledger/outcomes/standing.ts';
import { newestOutcome, warningOf } from '../../../ledger/outcomes/outcome-of.ts';
import type { View } from '../../../ledger/view.ts';
import { hideUrlSecrets } from '../../../lib/names/secret-url.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { plainLine } from '../../../lib/text/plain-text.ts';
import { hasErrors, wayBack } from '../../../ledger/outcomes/has-errors.ts';
import { storyOf } from '../../../api/deploys/story-of.ts';

const CAUSE_CHARS_MAX = 500;
const NAMES_MAX = 5;
const SETUP_SHOWN_MS = 24 * 3_600_000;

export function releaseProblems(app: App): readonly Problem[] {
  return [...failedRelease(app), ...suspectRelease(app)];
}

function suspectRelease(app: App): readonly Problem[] {
  const release = currentRelease(app);
  const warning = release && warningOf(app, release);
  if (release === undefined || warning === undefined) return [];
  const { id, label } = release;
  return [
    problem('release_suspect', {
      app: app.name,
      id: app.id,
      release: id,
      label,
      why: warning.reason,
      previous: warning.previous,
    }),
  ];
}

/** Names only, because the values are secret. */
function unusedVars(app: App): readonly string[] {
  const current = currentRelease(app);
  // A release that stays for the sake of a volume still leaves the visitors to its fallback.
  const release = (current && holdOf(current)?.type === 'web' && readyFallback(app)) || current;
  const names = release === undefined ? [] : ownersChanges(app, app, release).map(realName);
  if (names.length === 0) return [];
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return [`Your change of ${names.sort().slice(0, NAMES_MAX).join(', ')}${more} is not in use`];
}

/** Reports the app's newest release if it has failed. */
function failedRelease(app: App): readonly Problem[] {
  const newest = newestOutcome(app);
  if (newest?.outcome.state !== 'failed') return [];
  const { id: release, label, slug } = newest.release;
  const given = { app: app.name, id: app.id, release, label, slug: slug?.id ?? null };
  const { reason, cause } = newest.outcome;
  const story = storyOf(app, newest.release);
  const why = [reason, ...unusedVars(app), ...(story?.state ?? [])].join('. ');
  if (story !== null && cause !== 'release_command') {
    const fallback = { steps: story.steps, isKept: release !== app.current };
    return [problem('release_failed', { ...given, why, isCommand: false, fallback })];
  }
  const errors = hasErrors(newest.outcome) && {
    back: wayBack(app.name, release !== app.current),
    isCurrent: release === app.current,
  };
  return [problem('release_failed', { ...given, ...errors, why, isCommand: cause === 'release_command' })];
}

export function* failedDeploys({
  name: app,
  recent,
  imageTrial: trial,
  current,
  releases,
}: App): Generator<Problem> {
  for (const { id, user } of recent.failedBuilds.toReversed())
    yield problem('build_failed', { app, id, user });
  if (trial?.state !== 'undone') return;
  const isPast = current === null || releases.get(current)?.slug?.id !== releases.get(trial.from)?.slug?.id;
  yield problem('update_undone', { app, id: trial.request, why: shown(trial.notes.join('. ')), isPast });
}

/** Failed fetches, setups and upgrades, as the ledger records them. */
export function unattendedProblems(view: View, now: number): readonly Problem[] {
  return [
    ...liveApps(view).flatMap((app) => [...repositoryProblems(app)]),
    ...setupProblems(view, now),
    ...upgradeProblems(view),
  ];
}

export function channelProblems({ channels }: View, showsRecipients: boolean): readonly Problem[] {
  return [...channels.values()].flatMap((channel) => {
    const last = lastTold(channel);
    const why = last?.error ?? last?.refused;
    const given = { id: channel.id, name: channelName(channel), isPartial: last?.error === null };
    return why === undefined
      ? []
      : problem('notification_failed', { ...given, ...(showsRecipients && { why }) });
  });
}

function* repositoryProblems({ id, name: app, repository, recent, builds }: App): Generator<Problem> {
  if (repository === null) return;
  const { trouble, statusTrouble, deploy } = repository;
  // A refused token causes both.
  if (trouble !== null) yield problem('repository_failing', { app, id, why: shown(trouble) });
  else if (statusTrouble != null)
    yield problem('repository_status_failing', { app, id, why: shown(statusTrouble) });
  if (deploy?.status !== 'failed') return;
  const { commit, reason } = deploy;
  yield recent.failedBuilds.some((build) => builds.get(build.id)?.commit === commit)
    ? problem('commit_build_failed', { app, id, commit, why: 'its build failed' })
    : problem('commit_not_fetched', { app, id, commit, why: shown(reason) });
}

/** A failed setup destroys its app, so only time or the next attempt can end the problem. */
function* setupProblems(view: View, now: number): Generator<Problem> {
  const newest = new Map<string, { readonly app: App; readonly setup: Setup }>();
  for (const app of view.apps.values()) {
    const { setup } = app;
    if (setup === null) continue;
    const { review, user, createdAt } = setup;
    const series = review === null ? user : `${review.pipeline} ${review.branch}`;
    if (createdAt >= (newest.get(series)?.setup.createdAt ?? 0)) newest.set(series, { app, setup });
  }
  for (const {
    app,
    setup: { settled, review },
  } of newest.values()) {
    if (settled?.status !== 'failed' || now - settled.at > SETUP_SHOWN_MS) continue;
    yield problem('setup_failed', {
      app: app.name,
      id: app.id,
      why: app.recent.failedBuilds.length > 0 ? 'its build failed' : shown(settled.reason),
      review: review && { ...review, pipeline: view.pipelines.get(review.pipeline)?.name ?? 'PIPELINE' },
    });
  }
}

function* upgradeProblems(view: View): Generator<Problem> {
  if (view.upgrade === null) return;
  const { id, version, reports } = view.upgrade;
  for (const [peer, { stage, note }] of reports) {
    if (stage !== 'failed' || view.members.get(peer)?.state === 'removed') continue;
    yield problem('upgrade_failed', { host: peerRef(view, peer).name, peer, id, version, why: shown(note) });
  }
}

function shown(cause: string | null): string | null {
  return cause === null ? null : plainLine(hideUrlSecrets(cause), CAUSE_CHARS_MAX);
}
