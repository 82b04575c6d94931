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
  /** The dynos have stayed up, and this records that errors began or ended. It overrules records without the mark. */
  readonly isAboutErrors?: true;
};
