/** Why a dyno keeps serving although it fails its check. `shared`: no other dyno passes either. */
export type Excuse = 'shared' | 'database';

/** Times are mono ms. */
export type Reprieve = {
  /** Null while the dyno only waits for an excuse, or recovers. */
  readonly excuse: Excuse | null;
  /** The first failure from then on restarts the dyno. */
  readonly endsAt: number;
  /** When to try a successor. */
  readonly renewsAt: number;
};
