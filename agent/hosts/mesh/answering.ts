import { setTimeout as sleep } from 'node:timers/promises';
import type { Multiaddr } from '@multiformats/multiaddr';
import { placeOfMultiaddr } from '../../../src/place.ts';
import { probePort } from './probe-port.ts';

/** Delay between probes of successive addresses. Shorter than in RFC 8305 because a peer may have many addresses. */
const HEAD_START_MS = 100;

/**
 * Probes the addresses concurrently and yields those that accept a TCP connection, fastest first. libp2p would try them
 * in sequence and wait for each dead one to time out.
 */
export async function* answering(
  addrs: readonly Multiaddr[],
  patienceMs: number,
  signal: AbortSignal,
): AsyncGenerator<Multiaddr> {
  const tries = new Map(addrs.map((addr, i) => [addr, answers(addr, i * HEAD_START_MS, patienceMs, signal)]));
  while (tries.size > 0 && !signal.aborted) {
    const { addr, isOpen } = await Promise.race(tries.values());
    tries.delete(addr);
    if (isOpen) yield addr;
  }
}

async function answers(
  addr: Multiaddr,
  delayMs: number,
  patienceMs: number,
  signal: AbortSignal,
): Promise<{ addr: Multiaddr; isOpen: boolean }> {
  const place = placeOfMultiaddr(addr.toString());
  // Only TCP addresses can be probed. Assume that any other address works.
  if (place === null) return { addr, isOpen: true };
  await sleep(delayMs, undefined, { signal }).catch(() => undefined);
  const isOpen = !signal.aborted && (await probePort(place.host, place.port, patienceMs)) === 'open';
  return { addr, isOpen };
}
