import type { AppId, PromotionId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import { promotionRequest, type Promotion } from './pipeline-types.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';

const PROMOTION = 'promotion/';
const SETUP = 'setup/';
const REVIEW = 'review/';

const appsWithSetup = valuesWhere(({ destroyed, setup }: App) => !destroyed && setup !== null);

/** Duties for unfinished promotions, unfinished app setups, and review apps that can go stale. */
export function pipelineDuties(view: View): readonly Duty[] {
  const duties: Duty[] = [];
  for (const promotion of view.promotions.values()) {
    if (done.has(promotion)) continue;
    if (targetsLeft(view, promotion).length > 0) {
      duties.push({ kind: 'promotion', key: PROMOTION + promotion.promotion });
    } else if (promotion.targets.every((target) => view.apps.has(target))) {
      done.add(promotion);
    }
  }
  for (const app of appsWithSetup(view.apps)) {
    if (app.setup?.settled === null) duties.push({ kind: 'setup', key: SETUP + app.id });
    else if (goesStale(view, app)) duties.push({ kind: 'review', key: REVIEW + app.id });
  }
  return duties;
}

/**
 * Cache of finished promotions, because every ledger change scans all promotions ever made. It needs no invalidation:
 * releases and app deletions are permanent, and a fold from scratch creates new `Promotion` objects.
 */
const done = new WeakSet<Promotion>();

/** The live target apps that have no release from this promotion yet. */
export function targetsLeft(view: View, { promotion, targets }: Promotion): readonly AppId[] {
  return targets.filter((target) => {
    const app = view.apps.get(target);
    return app !== undefined && !app.destroyed && !view.requests.has(promotionRequest(promotion, target));
  });
}

function goesStale(view: View, { setup }: App): boolean {
  const pipeline = setup?.review == null ? undefined : view.pipelines.get(setup.review.pipeline);
  return pipeline?.review?.destroysStale === true;
}

export function promotionOf({ key }: Duty): PromotionId {
  return key.slice(PROMOTION.length) as PromotionId;
}

/** The app that a `setup` or `review` duty is about. */
export function appOfDuty({ key }: Duty): AppId {
  return key.slice(key.indexOf('/') + 1) as AppId;
}
