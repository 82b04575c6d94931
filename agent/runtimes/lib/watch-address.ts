import type { DynoAddress } from '../../../src/interfaces/runtime.ts';
import { accepts } from '../../lib/processes/accepts.ts';

const FIRST_POLL_MS = 5;
/** A request may be waiting for the dyno. Polling adds at most this share to its boot time. */
const POLL_GROWTH = 0.04;
const POLL_MS_MAX = 250;
/** A port for metrics often opens a moment before the main one. */
const MAIN_PORT_ONLY_MS = 15_000;

/**
 * Polls until one of the addresses accepts a connection on `port`. Returns a function that stops polling.
 * @param otherPorts count too after a while, because some programs open only a setup page at first
 */
export function watchAddress(
  hosts: readonly string[],
  port: number,
  onListening: (address: DynoAddress) => void,
  otherPorts: readonly number[] = [],
): () => void {
  const startedAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const poll = async (waitMs: number): Promise<void> => {
    const others = performance.now() - startedAt < MAIN_PORT_ONLY_MS ? [] : otherPorts;
    const address = await acceptingAddress(hosts, port, POLL_MS_MAX, others);
    if (isStopped) return;
    if (address !== null) onListening(address);
    else timer = setTimeout(() => void poll(Math.min(waitMs * (1 + POLL_GROWTH), POLL_MS_MAX)), waitMs);
  };
  void poll(FIRST_POLL_MS);
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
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
