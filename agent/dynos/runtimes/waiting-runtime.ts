import { PlatformError } from '../../../src/errors.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { DynoFreezer } from './freezing/dyno-freezer.ts';

/** Stands in for the Docker runtime, which cannot open without the stack. It is unavailable, so it gets no dynos. */
export function waitingRuntime(reason: string): Runtime {
  const nothing = (): Promise<void> => Promise.resolve();
  const refuse = (): Promise<never> =>
    Promise.reject(
      new PlatformError('unavailable', `Cannot run dynos yet: ${reason}`, {
        hint: 'See `kith stack`, and try again in a few minutes',
      }),
    );
  return {
    kind: 'docker',
    isolation: `no dynos yet: ${reason}`,
    internalHost: '127.0.0.1',
    freezer: new DynoFreezer(),
    onEvent: (handler) => handler({ tag: 'available', on: false, reason }),
    list: () => Promise.resolve([]),
    stats: () => Promise.resolve(null),
    prepare: refuse,
    start: refuse,
    attach: refuse,
    exec: refuse,
    copyOut: refuse,
    runIsolated: refuse,
    signal: nothing,
    resize: nothing,
    remove: nothing,
    collect: nothing,
    allowPorts: nothing,
    shutdown: nothing,
    [Symbol.asyncDispose]: nothing,
  };
}
