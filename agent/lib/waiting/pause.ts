import { setTimeout as sleep } from 'node:timers/promises';

/** Sleeps for `ms` without keeping the process alive. Resolves early on abort, so callers must check `signal`. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, { signal, ref: false });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
