/*
 * An overloaded agent reads answers late, and after a power cut its peers are overloaded too. If it took their silence
 * for a broken path, the new handshakes would add to the load, and the cluster might never link.
 */

/** The share of the time in which the event loop had work. */
const OVERLOAD_SHARE = 0.75;
const WAITS_MAX = 5;

/** Returns a function that tells whether this agent has been overloaded since this call. */
export function watchLoad(): () => boolean {
  const start = performance.eventLoopUtilization();
  return () => performance.eventLoopUtilization(start).utilization > OVERLOAD_SHARE;
}

/** Calls `onSilence` after `ms`. A wait in which this agent was overloaded is repeated, a few times at most. */
export function afterSilence(ms: number, onSilence: () => void): Disposable {
  let timer: NodeJS.Timeout;
  const wait = (count: number): void => {
    const wasOverloaded = watchLoad();
    timer = setTimeout(() => (count < WAITS_MAX && wasOverloaded() ? wait(count + 1) : onSilence()), ms);
  };
  wait(1);
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}
