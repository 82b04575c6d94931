/* An app's *footing* says which image of a stack it is known to work on. `src/ledger/cluster/stack-image.ts` reads it. */
import type { AppId, BlobId } from '../../ids.ts';

export const HOLD_REASON_LENGTH_MAX = 300;

export type StackHold = {
  readonly image: BlobId;
  /** The app's `retryMark` at the failure. */
  readonly mark: string;
  readonly reason: string;
  /** A person has asked for the hold. It covers all later images, and only a person ends it. */
  readonly isAsked?: true;
};

/** Times are wall ms: when the first dyno began to work on `to`, and when all had passed. */
export type StackMove = {
  readonly from: { readonly id: BlobId; readonly bytes: number };
  readonly to: BlobId;
  readonly at: number;
  readonly doneAt?: number;
};

export type Footing = {
  /** Absent until an image is proven. Until then, the one that built the slug counts. */
  readonly proven?: { readonly id: BlobId; readonly bytes: number };
  /** The image before `proven`, for a host that has nothing newer yet. */
  readonly earlier?: BlobId;
  readonly held?: StackHold;
  /** The latest move to a new image, which a person can take back. */
  readonly move?: StackMove;
  /** Since when a dyno that has to stop is outdated, in wall ms. */
  readonly waitsSince?: number;
  /** An image that the app could not try, because it did not run. */
  readonly missed?: BlobId;
};

/** `key` is a `stackKey`. */
export type FootingBody = {
  readonly kind: 'stack.footing';
  readonly app: AppId;
  readonly key: string;
  readonly footing: Footing;
};

/** Writes nothing unless the footing is still `from`, so that no host overwrites a hold that it has not seen. */
export type FootingCommand = Omit<FootingBody, 'kind'> & {
  readonly type: 'stack.footing';
  readonly from: Footing;
};

/** Puts the app back on its former images, or ends every hold. */
export type StackHoldCommand = { readonly type: 'stack.hold'; readonly app: AppId; readonly isOn: boolean };
