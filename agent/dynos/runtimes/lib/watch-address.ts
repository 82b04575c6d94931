import type { DynoAddress } from '../../../../src/interfaces/runtime.ts';
import { accepts } from '../../../lib/processes/accepts.ts';

/** A dyno without a port counts as up after running this long, so one that crashes immediately never does. */
export const ALIVE_MS = 500;
const FIRST_POLL_MS = 5;
/** A request may be waiting for the dyno. Polling adds at most this share to its boot time. */
const POLL_GROWTH = 0.04;
const POLL_MS_MAX = 250;
/** A port for metrics often opens a moment before the main one. */
const MAIN_PORT_ONLY_MS = 15_000;

/**
 * Polls until one of the addresses accepts a connection on `port`, and prefers earlier ones. Returns a function that stops polling.
 * @param otherPorts count too after a while, because some programs open only a setup page at first
 */
export function watchAddress(
  hosts: readonly string[],
  port: number,
  onListening: (address: DynoAddress) => void,
  otherPorts: readonly number[] = [],
): () => void {
  const startedAt = performance.now();
  const timers = new Map<string, NodeJS.Timeout>();
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    for (const timer of timers.values()) clearTimeout(timer);
  };
  const poll = async (host: string, waitMs: number): Promise<void> => {
    const others = performance.now() - startedAt < MAIN_PORT_ONLY_MS ? [] : otherPorts;
    const ask = (some: readonly string[]): Promise<DynoAddress | null> =>
      acceptingAddress(some, port, POLL_MS_MAX, others);
    const found = await ask([host]);
    const address = found && ((await ask(hosts.slice(0, hosts.indexOf(host)))) ?? found);
    if (isStopped) return;
    if (address === null) {
      const nextMs = Math.min(waitMs * (1 + POLL_GROWTH), POLL_MS_MAX);
      timers.set(
        host,
        setTimeout(() => void poll(host, nextMs), waitMs),
      );
    } else {
      stop();
      onListening(address);
    }
  };
  // A new IPv6 address is silent for a second or two, which must not delay the others.
  for (const host of hosts) void poll(host, FIRST_POLL_MS);
  return stop;
}

/** The first address that accepts a connection within `withinMs`, or null. A refused connection is not retried. */
export async function acceptingAddress(
  hosts: readonly string[],
  port: number,
  withinMs = POLL_MS_MAX,
  otherPorts: readonly number[] = [],
): Promise<DynoAddress | null> {
  const tried = [port, ...otherPorts].flatMap((each) => hosts.map((host) => ({ host, port: each })));
  const answers = await Promise.all(tried.map((each) => accepts({ ...each, timeout: withinMs })));
  const host = tried[answers.indexOf(true)]?.host;
  return host === undefined ? null : { host, port };
}
