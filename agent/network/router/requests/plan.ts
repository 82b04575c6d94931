import type { HCode } from '../../../../src/lib/reports/router-codes.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Failure } from './failures.ts';
import type { Asker } from './loads.ts';
import type { Awaited } from '../routes.ts';
import type { RequestPolicy } from '../../../../src/network/routing/request-policy.ts';
import type { Visit } from '../../../../src/network/routing/entrance.ts';

/** What to do next with a request. */
export type Step =
  | { readonly tag: 'try'; readonly target: RouteTarget }
  | { readonly tag: 'hold'; readonly until: Awaited }
  | { readonly tag: 'refuse'; readonly refusal: Refusal };

/** Why a request is not served. */
export type Refusal = HCode | 'no-such-app' | 'redirect' | Failure;

/** A request's result, for the log line. */
export type Outcome = {
  /** Null if the dyno's response was forwarded in full. */
  readonly code: HCode | null;
  readonly target: RouteTarget | null;
  /** The dyno's response status, or null if it did not respond. */
  readonly status: number | null;
  readonly connectMs: number | null;
  readonly serviceMs: number | null;
  readonly bytes: number;
  /** The client had not sent the whole request. */
  readonly isUploading: boolean;
  /** How long it waited for an overloaded dyno. */
  readonly queuedMs: number;
};

/**
 * The routing policy of an `Exchange`. `NearPlan` handles a client's request: it chooses a dyno, retries and logs.
 * `FarPlan` handles another router's request for one specific dyno.
 */
export interface Plan {
  readonly asker: Asker;
  readonly visit: Visit;
  /** Whether the request comes from another router. */
  readonly isRelay: boolean;
  readonly firstByteMs: number;
  readonly idleMs: number;
  /** If set, the final response head must pass through its `amend`. */
  readonly policy?: RequestPolicy | null;
  /** Whether the app has the rule `compression`. Only the router next to the client applies it. */
  readonly compresses?: boolean;
  /** @param isOverdue the request's hold timeout has expired */
  next(isOverdue: boolean): Step;
  /** Returns an available dyno on a different peer from `target`, if any. */
  elsewhere(target: RouteTarget): RouteTarget | null;
  /**
   * Builds the head each time the request is sent.
   * @param closes asks the dyno to close the connection after responding
   */
  requestHead(target: RouteTarget, connectMs: number, closes: boolean): string;
  /** Returns whether the request must be sent again, in other words, because the app answered `status`. */
  rephrase?(status: number): boolean;
  onFailure(target: RouteTarget, failure: Failure, isReused: boolean): void;
  /** Whether a request that a dyno may have seen can be sent to another. */
  readonly mayRepeat: boolean;
  /** Returns the complete error response as latin1, or null to abort the connection instead. */
  refusal(refusal: Refusal, keepsAlive: boolean): string | null;
  onDone(outcome: Outcome): void;
}
