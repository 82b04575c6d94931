const GRID_MS = 1_000;

/**
 * Shifts a wait so that it ends together with others, by at most half a second. An idle agent spends most of its CPU time
 * on waking up with cold caches, so ten jobs in one wake-up cost little more than one.
 * @param ms whole seconds, or a divisor of one second. Other waits stay as they are
 */
export function onGrid(ms: number): number {
  const gridMs = Math.min(ms, GRID_MS);
  if (ms % gridMs !== 0 || GRID_MS % gridMs !== 0) return ms;
  const now = performance.now();
  return Math.ceil(Math.round((now + ms) / gridMs) * gridMs - now);
}

/** Calls `work` regularly until `signal` aborts; never keeps the process alive. */
export function every(ms: number, signal: AbortSignal, work: () => void): void {
  const wait = (): NodeJS.Timeout => setTimeout(turn, ms < GRID_MS ? ms : onGrid(ms)).unref();
  const turn = (): void => {
    timer = wait();
    work();
  };
  let timer = wait();
  signal.addEventListener('abort', () => clearTimeout(timer), { once: true });
}

/** Returns a function that schedules `work` with `setImmediate`. Calls made before it runs are merged into one. */
export function coalesce(work: () => void): () => void {
  let isDue = false;
  return () => {
    if (isDue) return;
    isDue = true;
    setImmediate(() => {
      isDue = false;
      work();
    });
  };
}
