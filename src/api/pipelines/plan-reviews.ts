import type { AppId, PipelineId, SetupId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Pipeline } from '../../ledger/pipelines/pipeline-types.ts';
import type { View } from '../../ledger/view.ts';
import type { PullRequest } from '../deploys/git-host.ts';
import { uuidOf } from '../../lib/names/uuids.ts';

/** Automatic review apps per pipeline. The newest pull requests go first; the rest wait until one is closed. */
export const REVIEW_APPS_MAX = 20;

/** A pull request whose commit is known. */
export type ReadyRequest = PullRequest & { readonly commit: string };

export type ReviewStep =
  | { readonly do: 'create'; readonly app: AppId; readonly setup: SetupId; readonly request: ReadyRequest }
  /** The app is set up and should now follow its branch. */
  | { readonly do: 'connect'; readonly app: App; readonly request: PullRequest }
  /** The branch has a new commit. */
  | { readonly do: 'update'; readonly app: App; readonly commit: string }
  /** Report that the setup failed. The app is already destroyed. */
  | { readonly do: 'tell'; readonly app: App; readonly commit: string; readonly reason: string }
  | { readonly do: 'destroy'; readonly app: App };

/**
 * The pipeline that creates review apps from the pull requests of this app's repository, or null. If several apps in a
 * pipeline are connected to repositories, only the first is used.
 */
export function reviewedBy(view: View, { id, coupling }: App): Pipeline | null {
  const pipeline = coupling === null ? undefined : view.pipelines.get(coupling.pipeline);
  if (pipeline?.review?.automatic !== true || coupling?.stage === 'review') return null;
  return reviewSourceOf(view, pipeline)?.id === id ? pipeline : null;
}

/** The app whose repository supplies a pipeline's pull requests. Reading them requires a token. */
export function reviewSourceOf(view: View, { id }: Pick<Pipeline, 'id'>): App | null {
  const [first] = [...view.apps.values()]
    .filter(
      ({ destroyed, coupling, repository }) =>
        !destroyed &&
        coupling?.pipeline === id &&
        coupling.stage !== 'review' &&
        repository !== null &&
        repository.token !== null,
    )
    .toSorted((a, b) => (a.id < b.id ? -1 : 1));
  return first ?? null;
}

/** This derived id marks a review app as created automatically rather than manually. */
function setupIdOf(pipeline: PipelineId, app: AppId): SetupId {
  return uuidOf('review-setup', `${pipeline}/${app}`) as SetupId;
}

/** All review apps of a pipeline, including destroyed ones. */
function reviewAppsOf(view: View, { id }: Pipeline): readonly App[] {
  return [...view.apps.values()].filter(({ setup }) => setup?.review?.pipeline === id);
}

function isAutomatic({ id }: Pipeline, { id: app, setup }: App): boolean {
  return setup?.setup === setupIdOf(id, app);
}

/** Whether an automatic review app is set up but not yet connected to its branch. */
export function hasNewcomer(view: View, pipeline: Pipeline): boolean {
  return reviewAppsOf(view, pipeline).some(
    (app) =>
      !app.destroyed && app.setup?.settled != null && app.repository === null && isAutomatic(pipeline, app),
  );
}

/**
 * The steps that bring the review apps in line with the open pull requests.
 * @param skipped commits that get no new app
 */
export function planReviews(
  view: View,
  pipeline: Pipeline,
  open: readonly PullRequest[],
  skipped: ReadonlySet<string | null> = new Set(),
): readonly ReviewStep[] {
  const all = reviewAppsOf(view, pipeline);
  const own = all.filter((app) => isAutomatic(pipeline, app));
  // Skip forks, which would run untrusted code with the pipeline's config vars.
  const wanted = open
    .filter((request): request is ReadyRequest => !request.isFork && request.commit !== null)
    .toSorted((a, b) => b.number - a.number);
  const numbers = new Set(open.map(({ number }) => number));
  const closed = own.filter(
    ({ destroyed, setup }) => !destroyed && !numbers.has(setup?.review?.prNumber ?? 0),
  );
  const steps = wanted.flatMap((request) => stepFor(pipeline, request, all, own) ?? []);
  const kept = own.filter(({ destroyed }) => !destroyed).length - closed.length;
  return [
    ...closed.map((app): ReviewStep => ({ do: 'destroy', app })),
    ...steps.filter((step) => step.do !== 'create'),
    ...steps
      .filter((step) => step.do === 'create' && !skipped.has(step.request.commit))
      .slice(0, Math.max(0, REVIEW_APPS_MAX - kept)),
  ];
}

function stepFor(
  pipeline: Pipeline,
  request: ReadyRequest,
  all: readonly App[],
  own: readonly App[],
): ReviewStep | null {
  const { number, commit } = request;
  const its = ({ setup }: App): boolean => setup?.review?.prNumber === number;
  const live = all.find((app) => !app.destroyed && its(app));
  if (live !== undefined) {
    // Skip apps that were created manually or are still being set up.
    if (!own.includes(live) || live.setup?.settled == null) return null;
    if (live.repository === null) return { do: 'connect', app: live, request };
    const { deploy, asked } = live.repository;
    const isKnown = deploy?.commit === commit || asked?.commit === commit;
    return isKnown ? null : { do: 'update', app: live, commit };
  }
  const ofCommit = own.filter((app) => its(app) && app.setup?.version === commit);
  // Every peer derives the same id, so two peers create only one app. A reopened pull request gets a new id.
  const round = ofCommit.filter(wasClosed).length;
  const app = uuidOf('review-app', `${pipeline.id}/${number}/${commit}/${round}`) as AppId;
  const tried = ofCommit.find(({ id }) => id === app);
  if (tried === undefined) return { do: 'create', app, setup: setupIdOf(pipeline.id, app), request };
  // The app failed or a user destroyed it. Only a new commit gets a new app.
  const reason = tried.setup?.settled?.status === 'failed' ? tried.setup.settled.reason : null;
  return reason === null ? null : { do: 'tell', app: tried, commit, reason };
}

/**
 * Whether the app was destroyed because its pull request closed, in which case it was disconnected first. Apps
 * destroyed manually are not recreated.
 */
function wasClosed({ destroyed, repository, setup }: App): boolean {
  return destroyed && repository === null && setup?.settled?.status !== 'failed';
}
