/** Opens something. It must give up soon after `signal` aborts, and ignore the signal once it has succeeded. */
export type Attempt<T> = (signal: AbortSignal) => Promise<T>;

/**
 * Starts each attempt when an earlier one fails, or after `staggerMs`. Earlier attempts go on, so a slow one can still win.
 * @param discard closes what a later finisher opened
 * @throws AggregateError with the errors in the order of the attempts
 * @see RFC 8305, Happy Eyeballs
 */
export function firstToOpen<T>(
  attempts: readonly Attempt<T>[],
  staggerMs: number,
  discard: (late: T) => void,
  signal: AbortSignal,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const won = new AbortController();
  const within = AbortSignal.any([signal, won.signal]);
  const errors: unknown[] = [];
  let started = 0;
  let failed = 0;
  let timer: NodeJS.Timeout | undefined;

  const succeed = (opened: T): void => {
    if (won.signal.aborted) return discard(opened);
    clearTimeout(timer);
    won.abort();
    resolve(opened);
  };
  const startNext = (): void => {
    clearTimeout(timer);
    const at = started;
    const attempt = attempts[at];
    if (attempt === undefined || within.aborted) {
      if (failed === started) reject(new AggregateError(started === 0 ? [signal.reason] : errors));
      return;
    }
    started += 1;
    if (started < attempts.length) timer = setTimeout(startNext, staggerMs);
    attempt(within).then(succeed, (error: unknown) => {
      errors[at] = error;
      failed += 1;
      startNext();
    });
  };
  startNext();
  return promise;
}
