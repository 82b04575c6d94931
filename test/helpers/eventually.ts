import { setTimeout as sleep } from 'node:timers/promises';

const REST_MS_MAX = 400;

/** Polls until `check` returns a truthy value, and returns that value. Retries on errors, and throws on timeout. */
export async function eventually<T>(
  check: () => T | Promise<T>,
  { withinMs = 60_000, everyMs = 20 }: { withinMs?: number; everyMs?: number } = {},
): Promise<NonNullable<T>> {
  const firstAt = performance.now();
  const deadline = firstAt + withinMs;
  let last: unknown;
  for (;;) {
    const began = performance.now();
    try {
      const value = await check();
      if (value !== false && value !== null && value !== undefined) return value;
      last = value;
    } catch (error) {
      last = error;
    }
    if (performance.now() > deadline) {
      throw new Error(
        `Not true within ${withinMs} ms: ${last instanceof Error ? last.message : String(last)}`,
        {
          cause: last,
        },
      );
    }
    // A costly check, such as a CLI command, would otherwise take a whole core from the work that it waits for.
    const forCostMs = 2 * (performance.now() - began);
    // A long wait needs fewer checks. This makes it at most a twentieth longer.
    const forLengthMs = Math.min((began - firstAt) / 20, 4 * everyMs);
    await sleep(Math.max(everyMs, Math.min(Math.max(forCostMs, forLengthMs), REST_MS_MAX)));
  }
}
