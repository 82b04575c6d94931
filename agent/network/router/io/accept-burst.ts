import { performance } from 'node:perf_hooks';

/** The longest that a connection waits for others, apart from the turn in which this time runs out. */
const BURST_MS_MAX = 0.5;

/**
 * Passes on new connections in bursts. libuv accepts one per turn of the event loop, so each turn would also serve just
 * one request, with cold caches. That doubles the router's own work. A burst ends with the first turn that accepts nothing.
 */
export function inBursts<Connection>(serve: (connection: Connection) => void): (each: Connection) => void {
  const waiting: Connection[] = [];
  let seen = 0;
  let endsAt = 0;
  const onTurn = (): void => {
    const isGrowing = waiting.length > seen && performance.now() < endsAt;
    seen = isGrowing ? waiting.length : 0;
    if (isGrowing) setImmediate(onTurn);
    else for (const connection of waiting.splice(0)) serve(connection);
  };
  return (connection) => {
    if (waiting.push(connection) > 1) return;
    endsAt = performance.now() + BURST_MS_MAX;
    setImmediate(onTurn);
  };
}
