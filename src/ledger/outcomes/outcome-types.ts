export type Failure = {
  /**
   * `release_command`, `crash`, `health_check`, `unplaced`, `timeout`, `errors` or `visitor_errors`. Newer agents may
   * record other causes.
   */
  readonly cause: string;
  /** A sentence without a full stop. It never quotes the app's output, which may hold secrets. */
  readonly reason: string;
};

/** What became of a release. The API shows it in this form. */
export type Outcome =
  | { readonly state: 'pending' | 'live' | 'superseded'; readonly cause: null; readonly reason: null }
  /** No dyno should run, so nothing can be said yet. Scaling up makes it `pending`. */
  | { readonly state: 'idle'; readonly cause: null; readonly reason: string }
  | ({ readonly state: 'failed' } & Failure);

/** What a peer saw of a release's dynos. */
export type Launch = {
  /** A canary runs only some web dynos, so its release is judged again when it is promoted. */
  readonly isCanary: boolean;
  /** Null if all dynos came up and stayed up. */
  readonly failure: Failure | null;
  /** Kith's own request got a status below 500. */
  readonly hasAnswered?: true;
  /**
   * The dynos have stayed up, and this records that errors began or ended, or that a worker has crashed at every start
   * since. It overrules records without the mark.
   */
  readonly isAboutErrors?: true;
  /** What follows from the failure. Absent if the release has no fallback, or an older agent was a member. */
  readonly hold?: Hold;
  readonly aftermath?: Aftermath;
};

/** What is still open about a live release. A peer watches it until neither field is left. */
export type Aftermath = {
  /** Counts these records, and the highest applies. */
  readonly turn: number;
  readonly warning?: Warning;
  /** The process types that can still send the release back by crashing at every start. */
  readonly workers?: readonly string[];
};

/** Something that Kith tells about a live release, and leaves to the owner. */
export type Warning = {
  /** `crashes`, `front_page` or `pages`. Newer agents may record other causes. */
  readonly cause: string;
  /** A sentence without a full stop. */
  readonly reason: string;
  /** What `/` returns, for the cause `front_page`. */
  readonly status?: number;
};

/**
 * In the order in which they can follow each other within a round:
 *
 * - `trying`: the release stays current, and its fallback covers what it can
 * - `accepted`: the release serves in spite of the failure, and needs its fallback no more
 * - `held`: the fallback is current
 * - `excused`: like `held`, and something else was broken too
 * - `ended`: like `held`, and Kith does not try the release again
 */
export const HOLD_STAGES = ['trying', 'accepted', 'held', 'excused', 'ended'] as const;

export type Hold = {
  /** How often the release has become current again after it was held back. */
  readonly round: number;
  readonly stage: (typeof HOLD_STAGES)[number];
  /** The process type that failed, or has never stayed up. Empty if only some dynos lack a host. */
  readonly type: string;
  /** Going back would not help, so the failure of that type does not hold the release back. */
  readonly isTolerated?: true;
};
