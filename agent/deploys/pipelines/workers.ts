import type { Duty } from '../../../src/ledger/duty.ts';
import { carryPromotion } from './promote.ts';
import type { PromoteParts } from './promote.ts';
import { setUp } from './set-up.ts';
import type { SetUpParts } from './set-up.ts';
import { watchReviewApp } from './watch-review-app.ts';

type Worker = (duty: Duty, signal: AbortSignal) => Promise<void>;

/** Workers for the pipeline duties: promotions, app setups and the removal of stale review apps. */
export function pipelineWorkers(parts: SetUpParts & PromoteParts): {
  readonly [Kind in 'promotion' | 'setup' | 'review']: Worker;
} {
  return {
    promotion: (duty, signal) => carryPromotion(parts, duty, signal),
    setup: (duty, signal) => setUp(parts, duty, signal),
    review: (duty) => watchReviewApp(parts, duty),
  };
}
