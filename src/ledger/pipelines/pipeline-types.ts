import type { AppId, OpId, PipelineId, PromotionId, ReleaseId } from '../../ids.ts';
import type { Sealed, UserEmail } from '../values.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { Given } from '../given.ts';

/** Pipeline stages, in promotion order. */
export const STAGES = ['test', 'review', 'development', 'staging', 'production'] as const;
export type Stage = (typeof STAGES)[number];

/** An app's place in a pipeline. */
export type CouplingPlace = { readonly pipeline: PipelineId; readonly stage: Stage };

/** How a pipeline makes review apps, and when it removes them. */
export type ReviewSettings = {
  /** Prefix for review app names. If null, the pipeline's name is used. */
  readonly baseName: string | null;
  /** Whether review apps are destroyed after `staleDays` without a deploy. */
  readonly destroysStale: boolean;
  readonly staleDays: number;
  /** Whether each open pull request in a connected repository gets a review app. */
  readonly automatic?: boolean;
  readonly given?: Given;
};

/** The branch or pull request that a review app runs. */
export type ReviewOf = {
  readonly pipeline: PipelineId;
  readonly branch: string;
  readonly prNumber: number | null;
};

/**
 * The synthetic request id of a promoted release, which limits each target to one release. Clients cannot send a
 * Request-Id of this form.
 */
export function promotionRequest(promotion: string, target: AppId): string {
  return `promotion/${promotion}/${target}`;
}

/** The synthetic request id of an app setup's release. */
export function setupRequest(setup: string): string {
  return `setup/${setup}`;
}

/** Pipelines, the apps in them, and promotions from one to the next. */
export type PipelineBody =
  /** Creates, renames or transfers a pipeline. */
  | {
      readonly kind: 'pipeline.set';
      readonly pipeline: PipelineId;
      readonly name: string;
      readonly owner: UserEmail;
      readonly given?: Given;
    }
  | { readonly kind: 'pipeline.remove'; readonly pipeline: PipelineId }
  /** Config vars that apps of a stage start with. */
  | {
      readonly kind: 'pipeline.config';
      readonly pipeline: PipelineId;
      readonly stage: Stage;
      readonly config: Readonly<Record<string, Sealed | null>>;
    }
  | {
      readonly kind: 'pipeline.review';
      readonly pipeline: PipelineId;
      readonly review: ReviewSettings | null;
    }
  /** Sets the app's pipeline and stage. An app belongs to at most one pipeline. */
  | { readonly kind: 'coupling.set'; readonly app: AppId; readonly coupling: CouplingPlace | null }
  /**
   * Requests a release of this slug in each target, with the target's own config. The peer with the promotion's duty
   * creates them.
   */
  | {
      readonly kind: 'promotion.create';
      readonly promotion: PromotionId;
      readonly pipeline: PipelineId;
      readonly source: AppId;
      readonly release: OpId;
      readonly slug: SlugRef;
      readonly description: string;
      readonly targets: readonly AppId[];
      readonly user: UserEmail;
    };

export type PipelineCommand =
  /** Creates a pipeline, or updates the given fields. */
  | {
      readonly type: 'pipeline.set';
      readonly pipeline: PipelineId;
      readonly name?: string;
      readonly owner?: UserEmail;
      /** Counts only together with `owner`. */
      readonly given?: Given;
    }
  | { readonly type: 'pipeline.remove'; readonly pipeline: PipelineId }
  | {
      readonly type: 'pipeline.config';
      readonly pipeline: PipelineId;
      readonly stage: Stage;
      readonly config: Readonly<Record<string, Sealed | null>>;
    }
  | {
      readonly type: 'pipeline.review';
      readonly pipeline: PipelineId;
      readonly review: ReviewSettings | null;
    }
  | { readonly type: 'coupling.set'; readonly app: AppId; readonly coupling: CouplingPlace | null }
  /** Requests that the source app's current slug be released in each target. */
  | {
      readonly type: 'promotion.create';
      readonly promotion: PromotionId;
      readonly pipeline: PipelineId;
      readonly source: AppId;
      /** The default is the source's current release. */
      readonly release?: ReleaseId;
      readonly targets: readonly AppId[];
    }
  /** Creates one target's release for a promotion. Idempotent. */
  | {
      readonly type: 'release.promote';
      readonly app: AppId;
      readonly promotion: PromotionId;
      /** Vars that the target needs for this slug. */
      readonly config?: Readonly<Record<string, Sealed>>;
    };

export type Pipeline = {
  readonly id: PipelineId;
  /** Unique. */
  readonly name: string;
  readonly owner: UserEmail;
  readonly given?: Given;
  readonly createdAt: number;
  readonly updatedAt: number;
  /** Config vars that apps of a stage start with, by `STAGE KEY`. */
  readonly config: ReadonlyMap<string, Sealed>;
  /** Null if review apps are disabled. */
  readonly review: ReviewSettings | null;
};

export type Coupling = CouplingPlace & { readonly updatedAt: number };

/** A request to release a slug in each target app. The targets' releases show the outcome. */
export type Promotion = {
  readonly promotion: PromotionId;
  /** The `promotion.create` op. */
  readonly op: OpId;
  readonly pipeline: PipelineId;
  readonly source: AppId;
  /** The op of the release that was promoted. */
  readonly release: OpId;
  readonly slug: SlugRef;
  readonly description: string;
  readonly targets: readonly AppId[];
  readonly user: UserEmail;
  readonly createdAt: number;
};
