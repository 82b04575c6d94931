import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError } from '../../line/cli-error.ts';

/** With the default interval, this outlasts the restart of an agent, which its dynos survive. */
const MISSES_MAX = 10;

/** Resolves once `read` has answered 404 several times in a row. Rejects if `signal` aborts. */
export async function untilAbsent(
  read: () => Promise<unknown>,
  signal: AbortSignal,
  everyMs: number = 5_000,
): Promise<void> {
  for (let misses = 0; misses < MISSES_MAX;) {
    await sleep(everyMs, undefined, { signal });
    const isAbsent = await read().then(
      () => false,
      (error: unknown) => error instanceof ApiError && error.status === 404,
    );
    misses = isAbsent ? misses + 1 : 0;
  }
}
