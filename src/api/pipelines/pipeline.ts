import { notFound, PlatformError } from '../../errors.ts';
import type { PipelineId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { STAGES, type Stage, type Coupling, type Pipeline } from '../../ledger/pipelines/pipeline-types.ts';
import type { View } from '../../ledger/view.ts';
import { isAllowed, seesAllApps, type Caller, mayView } from '../access.ts';
import { appRef, liveApps, type AppRef } from '../app.ts';
import { sameUser } from '../../rights.ts';
import { userUuid, uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type PipelineResource = {
  readonly id: string;
  readonly name: string;
  readonly owner: { readonly id: string; readonly type: string; readonly email: string };
  readonly generation: { readonly id: string; readonly name: 'cedar' };
  readonly created_at: string;
  readonly updated_at: string;
};

export type CouplingResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly pipeline: { readonly id: string; readonly name: string };
  readonly stage: Stage;
  readonly created_at: string;
  readonly updated_at: string;
};

/** An app that is in a pipeline. */
export type Coupled = { readonly app: App; readonly pipeline: Pipeline; readonly coupling: Coupling };

export type PipelineTransferResource = {
  readonly pipeline: { readonly id: string };
  readonly previous_owner: { readonly id: string; readonly type: string };
  readonly new_owner: { readonly id: string; readonly type: string };
};

export type PipelineRepoResource = {
  readonly id: string;
  readonly full_name: string;
  readonly pipeline: { readonly id: string };
};

export function pipelineResource({ id, name, owner, createdAt, updatedAt }: Pipeline): PipelineResource {
  return {
    id,
    name,
    owner: { id: userUuid(owner), type: 'user', email: owner },
    generation: { id: uuidOf('generation', 'cedar'), name: 'cedar' },
    created_at: isoTime(createdAt),
    updated_at: isoTime(updatedAt),
  };
}

export function couplingResource({ app, pipeline, coupling }: Coupled): CouplingResource {
  return {
    id: couplingUuid(app),
    app: appRef(app),
    pipeline: { id: pipeline.id, name: pipeline.name },
    stage: coupling.stage,
    created_at: isoTime(coupling.updatedAt),
    updated_at: isoTime(coupling.updatedAt),
  };
}

/** An app is in at most one pipeline, so the app's id identifies the coupling. */
export function couplingUuid(app: App): string {
  return uuidOf('coupling', app.id);
}

export function stageResources() {
  return STAGES.map((name) => ({ id: uuidOf('stage', name), name }));
}

/** The app's pipeline and stage. Null if it is not in a pipeline, or the pipeline was removed. */
export function coupledOf(view: View, app: App): Coupled | null {
  const { coupling } = app;
  const pipeline = coupling === null ? undefined : view.pipelines.get(coupling.pipeline);
  return coupling === null || pipeline === undefined ? null : { app, pipeline, coupling };
}

/** All apps that are in a pipeline, sorted by stage and name. */
export function couplingsIn(view: View): readonly Coupled[] {
  return liveApps(view)
    .flatMap((app) => coupledOf(view, app) ?? [])
    .sort((a, b) => STAGES.indexOf(a.coupling.stage) - STAGES.indexOf(b.coupling.stage));
}

/** The pipelines that the caller may view, sorted by name. */
export function visiblePipelines(view: View, caller: Caller): readonly Pipeline[] {
  const coupled = couplingsIn(view);
  return [...view.pipelines.values()]
    .filter((pipeline) => isVisible(pipeline, coupled, caller))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Finds a pipeline that the caller may view, by id or name.
 * @throws PlatformError `not_found`
 */
export function mustFindPipeline(view: View, idOrName: string, caller: Caller): Pipeline {
  const found =
    view.pipelines.get(idOrName.toLowerCase() as PipelineId) ??
    [...view.pipelines.values()].find(({ name }) => name === idOrName);
  if (found !== undefined && isVisible(found, couplingsIn(view), caller)) return found;
  throw notFound(
    'pipeline',
    `Couldn't find the pipeline "${idOrName}".`,
    'List pipelines with `kith pipelines`',
  );
}

/** @throws PlatformError `forbidden` unless the caller owns the pipeline or is an admin */
export function mustOwnPipeline({ owner, name }: Pipeline, caller: Caller): void {
  if (caller.role === 'admin' || sameUser(owner, caller.user)) return;
  throw new PlatformError('forbidden', `You do not have permission to change the pipeline "${name}".`, {
    resource: 'pipeline',
    hint: `It belongs to ${owner}`,
  });
}

/**
 * Guards creating a review app and adding an app. View access is not enough: a review app receives the pipeline's
 * config vars, and an added app can receive the other apps' code.
 * @throws PlatformError `forbidden` unless the caller owns the pipeline, is an admin, or may deploy one of its apps
 */
export function mustWorkWithPipeline(view: View, pipeline: Pipeline, caller: Caller): void {
  const isOneOfIts = ({ pipeline: { id }, app }: Coupled): boolean =>
    id === pipeline.id && isAllowed(view, caller, 'deploy', app);
  if (!couplingsIn(view).some(isOneOfIts)) mustOwnPipeline(pipeline, caller);
}

export function mustBeStage(name: string): Stage {
  const stage = STAGES.find((each) => each === name);
  if (stage !== undefined) return stage;
  throw notFound('stage', `Couldn't find the stage "${name}".`, `Available stages: ${STAGES.join(', ')}`);
}

function isVisible(pipeline: Pipeline, coupled: readonly Coupled[], caller: Caller): boolean {
  if (seesAllApps(caller) || sameUser(pipeline.owner, caller.user)) return true;
  return coupled.some((each) => each.pipeline.id === pipeline.id && mayView(caller, each.app));
}
