import { setTimeout as sleep } from 'node:timers/promises';

/** Generous, because the lab checks outcomes and only reports times. */
const WITHIN_MS = 90_000;
const LOOK_MS = 100;

/** Waits until `find` returns a value. Retries if it throws, because an agent may be restarting. */
export async function until<T>(
  what: string,
  find: () => Promise<T | false | undefined> | T | false | undefined,
  everyMs = LOOK_MS,
  withinMs = WITHIN_MS,
): Promise<T> {
  const deadline = performance.now() + withinMs;
  let reason = '';
  do {
    try {
      const found = await find();
      if (found !== false && found !== undefined) return found;
      reason = '';
    } catch (error) {
      reason = ` (${String(error)})`;
    }
    await sleep(everyMs);
  } while (performance.now() < deadline);
  throw new Error(`Timed out after ${withinMs / 1_000} s waiting for ${what}${reason}`);
}
