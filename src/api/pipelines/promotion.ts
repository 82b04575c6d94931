import { notFound } from '../../errors.ts';
import type { PromotionId, ReleaseId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { promotionRequest, type Promotion } from '../../ledger/pipelines/pipeline-types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import { releaseUuid, uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { newestReleases, releasesOfOps, compareReleases } from '../../ledger/releases/release-history.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import type { Outcome } from '../../ledger/outcomes/outcome-types.ts';
import { isUndeployed, servesWithErrors } from '../../ledger/outcomes/is-undeployed.ts';
import { isAllOrNothing } from '../../ledger/releases/release-status.ts';
import { slugKey } from '../../ledger/releases/type-images.ts';
import { hasSameCode } from '../../ledger/outcomes/fallback.ts';

export type PromotionStatus = 'pending' | 'completed';

export type PromotionResource = {
  readonly id: string;
  readonly pipeline: { readonly id: string };
  readonly source: {
    readonly app: { readonly id: string };
    readonly release: { readonly id: string } | null;
  };
  readonly status: PromotionStatus;
  /** Kith extension, present in a new promotion whose release is not live, or not the newest. */
  readonly warnings?: readonly string[];
  readonly created_at: string;
  readonly updated_at: string;
};

export type PromotionTargetResource = {
  readonly id: string;
  readonly app: { readonly id: string };
  readonly pipeline_promotion: { readonly id: string };
  readonly release: { readonly id: string } | null;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly error_message: string | null;
  /** Kith extension: the outcome of the release, but `live` if it serves in spite of errors. */
  readonly outcome: Outcome | null;
};

export function promotionResource(view: View, promotion: Promotion): PromotionResource {
  const { promotion: id, pipeline, source, createdAt } = promotion;
  const targets = promotionTargets(view, promotion);
  const isDone = targets.every(({ status }) => status !== 'pending');
  const app = view.apps.get(source);
  const [release] = app === undefined ? [] : releasesOfOps(app, [promotion.release]);
  return {
    id,
    pipeline: { id: pipeline },
    source: { app: { id: source }, release: release === undefined ? null : { id: releaseUuid(release.id) } },
    status: isDone ? 'completed' : 'pending',
    created_at: isoTime(createdAt),
    updated_at: isoTime(createdAt),
  };
}

/** What the user may not expect of the release that a promotion took. */
export function promotionWarnings(view: View, promotion: Promotion, isNamed: boolean): readonly string[] {
  const app = view.apps.get(promotion.source);
  const [release] = app === undefined ? [] : releasesOfOps(app, [promotion.release]);
  if (app === undefined || release === undefined) return [];
  const taken = `Kith promotes ${release.label} of ${app.name}`;
  const own = outcomeOf(app, release);
  const warnings: string[] = [];
  if (own?.state === 'failed') warnings.push(`${taken}, although it failed: ${own.reason}`);
  if (own?.state === 'pending' || own?.state === 'superseded')
    warnings.push(`${taken}, which has not been live`);
  const newest = isNamed ? undefined : newestReleases(app).find(({ cause }) => isAllOrNothing(cause));
  if (newest?.slug && release.slug && slugKey(newest.slug) !== slugKey(release.slug)) {
    const outcome = outcomeOf(app, newest);
    const why = outcome?.state === 'failed' ? `failed: ${outcome.reason}` : 'has not taken over';
    warnings.push(
      `${taken}, which still serves. That is not the newest code, because ${newest.label} ${why}`,
    );
  }
  return warnings;
}

/** The status of each target, derived only from its releases. */
export function promotionTargets(
  view: View,
  { promotion, targets }: Promotion,
): readonly PromotionTargetResource[] {
  return targets.map((target) => {
    const app = view.apps.get(target);
    const release = app === undefined ? undefined : releaseOf(app, promotion);
    const { status, error } = statusOf(app, release);
    return {
      id: uuidOf('promotion-target', `${promotion}/${target}`),
      app: { id: target },
      pipeline_promotion: { id: promotion },
      release: release === undefined ? null : { id: releaseUuid(release.id) },
      status,
      error_message: error,
      outcome: app === undefined || release === undefined ? null : outcomeOfStart(app, release),
    };
  });
}

/** Clients exit with 1 for a target that has failed, which they never did while its release serves. */
function outcomeOfStart(app: App, release: Release): Outcome | null {
  return servesWithErrors(app, release)
    ? { state: 'live', cause: null, reason: null }
    : outcomeOf(app, release);
}

export function mustFindPromotion(view: View, id: string): Promotion {
  const found = view.promotions.get(id.toLowerCase() as PromotionId);
  if (found !== undefined) return found;
  throw notFound('pipeline_promotion', `Couldn't find the promotion "${id}".`);
}

/** The release that a promotion created on a target. If both sides of a partition created one, returns the earliest. */
function releaseOf(app: App, promotion: PromotionId): Release | undefined {
  const request = promotionRequest(promotion, app.id);
  return [...app.releases.values()]
    .filter((release) => release.cause === 'promote' && release.request === request)
    .sort((a, b) => a.number - b.number || compare(a.id, b.id))[0];
}

function statusOf(
  app: App | undefined,
  release: Release | undefined,
): { status: PromotionTargetResource['status']; error: string | null } {
  if (app === undefined || (app.destroyed && release?.status !== 'succeeded'))
    return { status: 'failed', error: 'The app was destroyed' };
  if (release === undefined) return { status: 'pending', error: null };
  const outcome = outcomeOf(app, release);
  // Heroku's clients read only the status.
  const isOpen = isUndeployed(app, release);
  if (isOpen && outcome?.state === 'superseded') {
    // A config change keeps the code, so its release decides.
    const next = [...app.releases.values()]
      .filter(({ number, status }) => number > release.number && status === 'succeeded')
      .sort(compareReleases)[0];
    if (next !== undefined && hasSameCode(next, release)) return statusOf(app, next);
    return { status: 'failed', error: `${release.label} was replaced before it was live` };
  }
  const status =
    isOpen && (outcome?.state === 'pending' || outcome?.state === 'failed') ? outcome.state : release.status;
  return { status, error: status === 'failed' ? (outcome?.reason ?? null) : null };
}

const compare = (a: ReleaseId, b: ReleaseId): number => (a < b ? -1 : Number(a > b));
