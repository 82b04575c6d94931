/** Waits up to `ms` for `work`. A result that arrives after the timeout is passed to `onLate` for cleanup. */
export async function within<T>(
  work: Promise<T>,
  ms: number,
  errorOf: () => Error,
  onLate?: (value: T) => void,
): Promise<T> {
  let isLate = false;
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    isLate = true;
    reject(errorOf());
  }, ms);
  void work.then(
    (value) => {
      if (isLate) onLate?.(value);
    },
    // The race below reports this error, unless it has already timed out.
    () => undefined,
  );
  try {
    return await Promise.race([work, promise]);
  } finally {
    clearTimeout(timer);
  }
}
