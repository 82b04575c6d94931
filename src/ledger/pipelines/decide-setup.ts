import { notFound } from '../../errors.ts';
import { createApp, mustApp } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import { draftRef } from '../draft-ref.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { mustPipeline } from './decide-pipeline.ts';
import type { PipelineId } from '../../ids.ts';
import type { Layout } from '../apps/layout.ts';

/**
 * Creates the app and its setup in one write, so that a crash cannot leave an unfinished app that no peer will
 * complete. The same write adds a review app to its pipeline.
 */
export function createSetup(
  fold: Fold,
  { app, setup, layout: given, ...creation }: CommandOf<'setup.create'>,
  by: CommandContext,
): readonly OpDraft[] {
  // A retried request.
  if (fold.view.apps.get(app)?.setup?.setup === setup.setup) return [];
  const { review } = setup;
  if (review !== null) mustPipeline(fold, review.pipeline);
  const coupling = review === null ? [] : [{ pipeline: review.pipeline, stage: 'review' } as const];
  const layout = review === null ? (given ?? null) : reviewLayout(fold, review.pipeline);
  return [
    ...createApp(fold, { ...creation, type: 'app.create', app }, { ...by, request: null }),
    // A peer may start the setup as soon as it has that op, so the layout comes before it.
    ...(layout === null
      ? []
      : [{ parents: [], body: { kind: 'layout.set', app, layout } } satisfies OpDraft]),
    { parents: [draftRef(0)], body: { kind: 'setup.create', app, ...setup, user: by.user } },
    ...coupling.map((place): OpDraft => ({
      parents: [draftRef(0)],
      body: { kind: 'coupling.set', app, coupling: place },
    })),
  ];
}

/** The layout of the app that supplies the pull requests, or else of another app in the pipeline. */
function reviewLayout({ view }: Fold, pipeline: PipelineId): Layout | null {
  const apps = [...view.apps.values()]
    .filter(
      ({ destroyed, coupling }) =>
        !destroyed && coupling?.pipeline === pipeline && coupling.stage !== 'review',
    )
    .toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const source =
    apps.find(({ repository }) => repository?.token != null) ?? apps.find(({ layout }) => layout !== null);
  return source?.layout ?? null;
}

export function settleSetup(fold: Fold, { app: id, settled }: CommandOf<'setup.settle'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const { created } = state.setup;
  if (created === null || created.body.setup !== settled.setup) {
    throw notFound('app_setup', "Couldn't find that app setup.");
  }
  if (app.setup?.settled != null) return [];
  const end: OpDraft = { parents: [created.id], body: { kind: 'setup.settle', app: id, ...settled } };
  return settled.status === 'succeeded'
    ? [end]
    : [end, { parents: [], body: { kind: 'app.destroy', app: id } }];
}
