import { setTimeout as sleep } from 'node:timers/promises';
import { CliError } from '../line/cli-error.ts';

type Polling<T> = PollLimits & {
  /** Sees each value, to show the progress. */
  readonly onLook?: (found: T) => void;
  /** The time so far that does not count toward `withinMs`. */
  readonly excusedMs?: () => number;
  /** The default accepts any value. */
  readonly until?: (found: T) => boolean;
};

export type PollLimits = {
  readonly everyMs: number;
  readonly withinMs: number;
  readonly lateMessage: string;
  readonly hint?: string;
};

/**
 * Calls `look` until it returns a non-null value that `until` accepts, and returns that value.
 * @throws CliError after `withinMs`
 */
export async function poll<T>(
  look: () => Promise<T | null>,
  { onLook, excusedMs = () => 0, until = () => true, everyMs, withinMs, lateMessage, hint }: Polling<T>,
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const found = await look();
    if (found !== null) {
      onLook?.(found);
      if (until(found)) return found;
    }
    if (performance.now() > deadline + excusedMs()) throw new CliError(lateMessage, { hint });
    await sleep(everyMs);
  }
}

/** Like `poll`, for a resource whose status is about to change. */
export function whilePending<T extends { readonly status: string }>(
  read: () => Promise<T>,
  limits: PollLimits,
): Promise<T> {
  return poll(read, { ...limits, until: ({ status }) => status !== 'pending' });
}
