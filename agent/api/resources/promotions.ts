import type { PromotionId } from '../../../src/ids.ts';
import type { Promotion } from '../../../src/ledger/pipelines/pipeline-types.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { promotionEndpoints } from '../../../src/api/endpoints/pipelines.ts';
import { mustFindPipeline } from '../../../src/api/pipelines/pipeline.ts';
import {
  mustFindPromotion,
  promotionResource,
  promotionTargets,
  promotionWarnings,
} from '../../../src/api/pipelines/promotion.ts';
import type { PromotionResource } from '../../../src/api/pipelines/promotion.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { keepMounts } from './keep-mounts.ts';
import { route } from '../router.ts';
import { mustFindRelease } from '../../../src/api/deploys/release.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';

export const promotionRoutes = [
  route(promotionEndpoints.create, create),
  route(promotionEndpoints.info, (request) => ok(promotionResource(request.view(), mustFind(request)))),
  route(promotionEndpoints.targets, (request) => ok(promotionTargets(request.view(), mustFind(request)))),
];

/** Only records the promotion. The peer that gets the duty creates the releases. */
async function create(
  request: ApiRequest,
  body: BodyOf<typeof promotionEndpoints.create>,
): Promise<Reply<PromotionResource>> {
  const pipeline = mustFindPipeline(request.view(), body.pipeline.id, request.caller);
  // Requires `deploy`, because the targets receive the source app's code.
  const source = request.appNamed(body.source.app.id, 'deploy');
  const targets = body.targets.map(({ app }) => request.appNamed(app.id, 'deploy').id);
  const named = body.source.release?.id ? mustFindRelease(source, body.source.release.id) : undefined;
  for (const id of targets)
    await keepMounts(request.api, request.appNamed(id, 'deploy'), (named ?? currentRelease(source))?.slug);
  const promotion = request.freshId('promotion') as PromotionId;
  await request.command({
    type: 'promotion.create',
    promotion,
    pipeline: pipeline.id,
    source: source.id,
    ...(named && { release: named.id }),
    targets,
  });
  const view = request.view();
  const made = mustFindPromotion(view, promotion);
  const warnings = promotionWarnings(view, made, named !== undefined);
  return created({ ...promotionResource(view, made), ...(warnings.length > 0 && { warnings }) });
}

function mustFind(request: ApiRequest): Promotion {
  const promotion = mustFindPromotion(request.view(), request.param('promotion'));
  // Visible to users who may view the pipeline, and to all users once the pipeline is removed.
  if (request.view().pipelines.has(promotion.pipeline))
    mustFindPipeline(request.view(), promotion.pipeline, request.caller);
  return promotion;
}
