import { dequal } from 'dequal';
import { mustSuitData } from '../addons/must-suit-data.ts';
import { notFound, PlatformError } from '../../errors.ts';
import type { AppId, PipelineId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp, mustRelease } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { formationNow } from '../releases/decide-release.ts';
import { releaseDraft } from '../releases/release-draft.ts';
import { promoteDescription } from '../releases/release-text.ts';
import { configKeyOf, type PipelineState } from './fold-pipelines.ts';
import { promotionRequest, type Pipeline } from './pipeline-types.ts';
import { currentRelease } from '../releases/current-release.ts';
import { isInReach } from '../reach.ts';
import { fallbackOf, otherCodeSince } from '../outcomes/fallback.ts';
import { outcomeOf } from '../outcomes/outcome-of.ts';
import type { Release } from '../releases/release-types.ts';
import { slugKey } from '../releases/type-images.ts';
import { givenField } from '../given.ts';
import { keepReviewsClosed } from './keep-reviews-closed.ts';

const NAME_PATTERN = /^[a-z][a-z0-9-]{2,29}$/;
const TARGETS_MAX = 100;
const CONFIG_KEYS_MAX = 500;

/** Returns a pipeline's registers and view, or throws Heroku's 404. */
export function mustPipeline(fold: Fold, id: PipelineId): { state: PipelineState; pipeline: Pipeline } {
  const state = fold.state.pipelines.pipelines.get(id);
  const pipeline = fold.view.pipelines.get(id);
  if (state !== undefined && pipeline !== undefined) return { state, pipeline };
  throw notFound('pipeline', "Couldn't find that pipeline.");
}

export function setPipeline(
  fold: Fold,
  command: CommandOf<'pipeline.set'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { pipeline: id } = command;
  const state = fold.state.pipelines.pipelines.get(id);
  if (state === undefined) {
    const name = mustFreeName(fold, command.name ?? '', id);
    const owner = command.owner ?? user;
    return [
      {
        parents: [],
        body: { kind: 'pipeline.set', pipeline: id, name, owner, ...givenField(command.given) },
      },
    ];
  }
  const { pipeline } = mustPipeline(fold, id);
  const name = command.name === undefined ? pipeline.name : mustFreeName(fold, command.name, id);
  const owner = command.owner ?? pipeline.owner;
  const given = givenField((command.owner === undefined ? pipeline : command).given);
  if (name === pipeline.name && owner === pipeline.owner && dequal(given.given, pipeline.given)) return [];
  return [
    { parents: headsOf(state.set), body: { kind: 'pipeline.set', pipeline: id, name, owner, ...given } },
  ];
}

/** The pipeline's apps remain, but no longer belong to a pipeline. */
export function removePipeline(fold: Fold, command: CommandOf<'pipeline.remove'>): readonly OpDraft[] {
  const { pipeline } = mustPipeline(fold, command.pipeline);
  return [
    ...keepReviewsClosed(fold, ({ coupling }) => coupling?.pipeline === pipeline.id),
    { parents: [], body: { kind: 'pipeline.remove', pipeline: pipeline.id } },
  ];
}

export function configurePipeline(
  fold: Fold,
  { pipeline: id, stage, config }: CommandOf<'pipeline.config'>,
): readonly OpDraft[] {
  const { state, pipeline } = mustPipeline(fold, id);
  const keys = Object.keys(config);
  const existing = keys.filter((key) => pipeline.config.has(configKeyOf(stage, key))).length;
  const added = keys.filter((key) => config[key] !== null).length - existing;
  if (added > 0 && pipeline.config.size + added > CONFIG_KEYS_MAX) {
    throw new PlatformError(
      'invalid_params',
      `Cannot set ${added} more config vars on the pipeline "${pipeline.name}": the limit is ${CONFIG_KEYS_MAX}`,
    );
  }
  if (keys.length === 0) return [];
  const parents = keys.flatMap((key) => headsOf(state.config.get(configKeyOf(stage, key))));
  return [{ parents: [...new Set(parents)], body: { kind: 'pipeline.config', pipeline: id, stage, config } }];
}

export function setReview(fold: Fold, command: CommandOf<'pipeline.review'>): readonly OpDraft[] {
  const { state, pipeline } = mustPipeline(fold, command.pipeline);
  const { review } = command;
  if (JSON.stringify(review) === JSON.stringify(pipeline.review)) return [];
  return [
    { parents: headsOf(state.review), body: { kind: 'pipeline.review', pipeline: pipeline.id, review } },
  ];
}

export function couple(fold: Fold, command: CommandOf<'coupling.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { coupling } = command;
  if (coupling !== null) mustPipeline(fold, coupling.pipeline);
  const is = app.coupling;
  if (coupling?.pipeline === is?.pipeline && coupling?.stage === is?.stage) return [];
  const keepsRole =
    coupling?.pipeline === is?.pipeline && coupling?.stage !== 'review' && is?.stage !== 'review';
  return [
    ...keepReviewsClosed(fold, ({ id }) => id === app.id && !keepsRole),
    { parents: headsOf(state.coupling), body: { kind: 'coupling.set', app: app.id, coupling } },
  ];
}

/** Records a promotion of the source app's current release. Later releases of the source do not affect it. */
export function createPromotion(
  fold: Fold,
  command: CommandOf<'promotion.create'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { promotion, pipeline: id, source, targets } = command;
  // A retried request.
  if (fold.view.promotions.has(promotion)) return [];
  const { pipeline } = mustPipeline(fold, id);
  const app = mustMemberOf(fold, pipeline, source);
  const release = command.release === undefined ? currentRelease(app) : mustRelease(app, command.release);
  if (command.release !== undefined && !(release?.slug && isInReach(app, release.slug)))
    throw refused(
      app,
      `Kith has no slug of ${release?.label}`,
      `Choose a later release: kith releases -a ${app.name}`,
    );
  if (release === undefined || release.slug === null) {
    throw refused(app, 'it has no code yet', 'Deploy it first: git push kith main');
  }
  mustNotHaveFailed(app, release);
  if (targets.length === 0) {
    throw refused(
      app,
      'there is no app to promote it to',
      'Name one with `--to`, or add one to the pipeline',
    );
  }
  if (targets.length > TARGETS_MAX) {
    throw refused(
      app,
      `${targets.length} target apps exceed the limit of ${TARGETS_MAX}`,
      'Promote to fewer apps at a time',
    );
  }
  if (targets.includes(source)) {
    throw refused(app, 'an app cannot be promoted to itself', 'Choose another app in the pipeline');
  }
  for (const target of targets) mustMemberOf(fold, pipeline, target);
  const { slug, op } = release;
  const description = promoteDescription(app.name, release, slug);
  const about = { promotion, pipeline: id, source, release: op, slug, description };
  const body = { kind: 'promotion.create', ...about, targets: [...new Set(targets)], user } as const;
  return [{ parents: [op], body }];
}

/** Visitors' errors do not count, because anyone may be able to provoke them. */
function mustNotHaveFailed(app: App, release: Release): void {
  const judged = earlierFailure(app, release) ?? release;
  const outcome = outcomeOf(app, judged);
  if (outcome?.state !== 'failed' || outcome.cause === 'visitor_errors') return;
  throw refused(
    app,
    `${judged.label} failed: ${outcome.reason}`,
    `Deploy a fix or roll back, and wait until that is live: kith ps:wait -a ${app.name}`,
  );
}

/** A config change or a retry gives failed code a new release, which proves nothing until it has an outcome. */
function earlierFailure(app: App, release: Release): Release | undefined {
  const fallback = fallbackOf(app, release);
  const hasSameCode = ({ slug }: Release): boolean =>
    (slug && slugKey(slug)) === (release.slug && slugKey(release.slug));
  if (fallback === undefined || hasSameCode(fallback) || outcomeOf(app, release)?.state !== 'pending')
    return undefined;
  // A stand-in is newer than the failure that it stands in for.
  return otherCodeSince(app, { ...fallback, number: fallback.standsIn ?? fallback.number }).find(
    (each) => hasSameCode(each) && outcomeOf(app, each)?.state === 'failed',
  );
}

/** One target's release: the promoted slug with the target's own config. */
export function promote(fold: Fold, command: CommandOf<'release.promote'>): readonly OpDraft[] {
  const promotion = fold.view.promotions.get(command.promotion);
  if (promotion === undefined || !promotion.targets.includes(command.app)) {
    throw notFound('pipeline_promotion', "Couldn't find that promotion.");
  }
  const on = mustApp(fold, command.app);
  const request = promotionRequest(promotion.promotion, command.app);
  if (fold.view.requests.has(request)) return [];
  const { slug, description, user } = promotion;
  mustSuitData(fold.view, on.app, slug);
  const by = { user, request };
  const { config = {} } = command;
  const release = releaseDraft(on.state, by, { cause: 'promote', description, slug, config });
  return [{ ...release, parents: [...release.parents, promotion.op] }, ...formationNow(on, slug, by)];
}

function mustMemberOf(fold: Fold, pipeline: Pipeline, id: AppId): App {
  const { app } = mustApp(fold, id);
  if (app.coupling?.pipeline === pipeline.id) return app;
  throw new PlatformError(
    'invalid_params',
    `Cannot promote from or to "${app.name}": it is not in the pipeline "${pipeline.name}"`,
    { hint: `Add it: kith pipelines:add ${pipeline.name} -a ${app.name} --stage production` },
  );
}

function mustFreeName(fold: Fold, name: string, id: PipelineId): string {
  if (!NAME_PATTERN.test(name)) {
    throw new PlatformError('invalid_params', `"${name}" is not a valid pipeline name`, {
      hint: 'Names start with a letter and have 3 to 30 lower-case letters, digits and dashes',
    });
  }
  const other = [...fold.view.pipelines.values()].find((each) => each.name === name && each.id !== id);
  if (other === undefined) return name;
  throw new PlatformError('invalid_params', `Name ${name} is already taken`);
}

function refused(app: App, reason: string, hint: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot promote "${app.name}": ${reason}`, { hint });
}
