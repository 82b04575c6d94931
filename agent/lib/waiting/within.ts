/** Waits up to `ms` for `work`. A result that arrives after the timeout is passed to `onLate` for cleanup. */
export async function within<T>(
  work: Promise<T>,
  ms: number,
  errorOf: () => Error,
  onLate?: (value: T) => void,
): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(errorOf());
    // A late error has nobody left to hear it.
    void work.then(onLate, () => undefined);
  }, ms);
  try {
    return await Promise.race([work, promise]);
  } finally {
    clearTimeout(timer);
  }
}
