import { addAbortListener } from 'node:events';

/** Stops waiting for `work` when the signal aborts, and rejects with its reason. The work itself goes on. */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  // A derived signal, because Node warns about many listeners on one.
  using _ = addAbortListener(AbortSignal.any([signal]), () => reject(signal.reason));
  return await Promise.race([work, promise]);
}
