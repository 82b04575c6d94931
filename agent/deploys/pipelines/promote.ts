/*
 * How a slug is promoted:
 *
 * 1. `agent/api/resources/promotions.ts` writes one `promotion.create` with the slug and the target apps
 *    (`src/ledger/pipelines/decide-pipeline.ts`). Nothing is released yet.
 * 2. The promotion is a duty until every target has its release (`src/ledger/pipelines/pipeline-duties.ts`). Meanwhile
 *    it protects the slug from garbage collection (`src/hosts/blobs/reach.ts`).
 * 3. The assigned peer sends `release.promote` for each target. The release uses the promotion's name as its request
 *    id, so repeating the write has no effect.
 * 4. `src/api/pipelines/promotion.ts` derives the promotion's status from the targets' releases.
 */

import type { Logger } from 'pino';
import { wouldGainWorkers } from '../../../src/deploys/builds/precedents.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { promotionOf, targetsLeft } from '../../../src/ledger/pipelines/pipeline-duties.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

export type PromoteParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'seal'>;
  readonly log: Logger;
};

/** Creates the promotion's missing releases. Peers that run them fetch the slug, as for any release. */
export async function carryPromotion(
  { localPeer, log }: PromoteParts,
  duty: Duty,
  signal: AbortSignal,
): Promise<void> {
  const id = promotionOf(duty);
  const promotion = localPeer.view().promotions.get(id);
  if (promotion === undefined) return;
  const failures: unknown[] = [];
  for (const app of targetsLeft(localPeer.view(), promotion)) {
    signal.throwIfAborted();
    try {
      const view = localPeer.view();
      const target = view.apps.get(app);
      const config =
        target !== undefined && wouldGainWorkers(view, target, promotion.slug)
          ? { WEB_CONCURRENCY: localPeer.seal(app, 'WEB_CONCURRENCY', '1') }
          : {};
      await localPeer.command(
        { type: 'release.promote', app, promotion: id, config },
        { user: promotion.user, request: null },
      );
    } catch (err) {
      // One failed target must not block the others.
      log.info({ app, promotion: id, err }, 'failed to promote to a target app');
      failures.push(err);
    }
  }
  if (failures.length > 0) throw failures[0];
}
