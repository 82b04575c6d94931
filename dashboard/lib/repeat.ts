import { useEffect } from 'preact/hooks';
import { backOffMs, type BackOff } from '../../src/back-off.ts';
import { toApiError, type ApiError } from './api.ts';
import { Store, useStore } from './store.ts';

type Work = {
  /** @returns the pause in ms before the next run, or null if there is none */
  readonly run: (signal: AbortSignal) => Promise<number | null>;
  readonly onError: (error: ApiError) => void;
};

const RETRY: BackOff = { firstMs: 1_000, maxMs: 8_000 };

const visible = new Store(!document.hidden);
document.addEventListener('visibilitychange', () => visible.set(!document.hidden));

/**
 * Repeats network work, and starts over when `key` changes. Does nothing while `key` is null or the tab is hidden: all
 * tabs share the browser's six connections per host.
 */
export function useRepeat(key: string | null, work: Work): void {
  const isVisible = useStore(visible);
  useEffect(() => {
    const over = new AbortController();
    if (key !== null && isVisible) void repeat(work, over.signal);
    return () => over.abort();
  }, [key, isVisible]);
}

async function repeat({ run, onError }: Work, signal: AbortSignal): Promise<void> {
  let failures = 0;
  while (!signal.aborted) {
    try {
      const pauseMs = await run(signal);
      if (pauseMs === null) return;
      failures = 0;
      await pause(pauseMs);
    } catch (error) {
      if (signal.aborted) return;
      onError(toApiError(error));
      failures += 1;
      await pause(backOffMs(RETRY, failures, Math.random()));
    }
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms * (0.8 + 0.4 * Math.random())));
}
