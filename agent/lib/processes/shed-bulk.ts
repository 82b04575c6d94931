import { PlatformError } from '../../../src/errors.ts';

const running = new Set<AbortController>();

/** Registers a build or backup that ends before the memory guard kills a dyno. */
export function sheddable(): Disposable & { readonly signal: AbortSignal } {
  const work = new AbortController();
  running.add(work);
  return { signal: work.signal, [Symbol.dispose]: () => void running.delete(work) };
}

/** Returns whether there was any work to end. */
export function shedBulk(): boolean {
  const all = [...running];
  running.clear();
  for (const work of all) work.abort(new PlatformError('unavailable', 'The host ran out of memory'));
  return all.length > 0;
}
