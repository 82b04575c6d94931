import type { TLSSocket } from 'node:tls';
import type { DialFailure } from './dial-way.ts';
import type { Dialled, Way } from './peer-link.ts';

type DialOne = (way: Way, done: (result: TLSSocket | DialFailure) => void) => () => void;

export type Paces = {
  /** Delay before the next address is dialled in parallel. */
  readonly nextAddressMs: number;
  /** Delay before the relay is dialled in parallel. */
  readonly relayMs: number;
  readonly withinMs: number;
};

/** Every path is started within this fraction of the timeout, because only the last one may work. */
const LAST_AT = 0.5;

/** Failures to report when no path works, most informative first. */
const TELLING: readonly DialFailure[] = ['peer-stranger', 'peer-timeout', 'peer-refused'];

/**
 * Races the paths to a peer. Each starts after a short delay, or as soon as all earlier ones have failed. The first to
 * reach the right peer wins, and the rest are cancelled.
 * @returns a function that cancels without calling `done`
 * @see RFC 8305, Happy Eyeballs
 */
export function dialPeer(
  ways: readonly Way[],
  dialOne: DialOne,
  { nextAddressMs, relayMs, withinMs }: Paces,
  done: (result: Dialled | DialFailure) => void,
): () => void {
  const paceMs = (LAST_AT * withinMs) / ways.length;
  const underway = new Map<Way, () => void>();
  const failures = new Set<DialFailure>();
  let next = 0;
  let nextTimer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    clearTimeout(nextTimer);
    clearTimeout(deadline);
    for (const giveUp of underway.values()) giveUp();
    underway.clear();
  };
  const settle = (result: Parameters<typeof done>[0]): void => {
    stop();
    done(result);
  };
  const fail = (): void => settle(TELLING.find((failure) => failures.has(failure)) ?? 'peer-refused');
  const start = (): void => {
    clearTimeout(nextTimer);
    const way = ways[next];
    if (way === undefined) return;
    next += 1;
    const following = ways[next];
    if (following !== undefined)
      nextTimer = setTimeout(start, Math.min(paceMs, following === 'relay' ? relayMs : nextAddressMs));
    const startedAt = performance.now();
    const giveUp = dialOne(way, (result) => {
      underway.delete(way);
      if (typeof result !== 'string')
        return settle({ socket: result, way, tookMs: performance.now() - startedAt });
      // A relay failure says nothing about the target peer.
      if (way !== 'relay') failures.add(result);
      if (underway.size > 0) return;
      if (next < ways.length) start();
      else fail();
    });
    underway.set(way, giveUp);
  };
  const deadline = setTimeout(() => {
    failures.add('peer-timeout');
    fail();
  }, withinMs);
  start();
  return stop;
}
