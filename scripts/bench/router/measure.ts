import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { cut } from '../../../agent/lib/splice.ts';
import { sumOf } from '../../../src/monitoring/metrics/request-counts.ts';
import { cpuOf } from '../usage.ts';
import { startWrk, type Wrk, type WrkResult } from '../wrk.ts';
import { idleMsOf, LOAD_CORE } from './cores.ts';
import type { Entrance } from './rivals.ts';

/** Requests or MB per second of wall time, and per second of the proxy's CPU time. */
export type Rate = { readonly wall: number; readonly cpu: number; readonly isLoadBound: boolean };

/** The proxy pays for its last log lines and for closing its connections, and the next one starts undisturbed. */
export const SETTLE_MS = 130;
const TLS_OPTIONS = { servername: 'small.localhost', rejectUnauthorized: false };

/** What one stretch of work moved, and the ms that it took: on the clock, in the proxy and on the other core. */
export type Cost = {
  readonly amount: number;
  readonly ms: number;
  readonly cpuMs: number;
  readonly loadMs: number;
};

/** @param work returns how many requests or MB it moved */
export async function costOf({ pids }: Entrance, work: () => Promise<number>): Promise<Cost> {
  const before = { cpuMs: sumOf(pids.map(cpuOf)), idleMs: idleMsOf(LOAD_CORE), ms: performance.now() };
  const amount = await work();
  const ms = performance.now() - before.ms;
  const loadMs = ms - (idleMsOf(LOAD_CORE) - before.idleMs);
  await sleep(SETTLE_MS);
  return { amount, ms, cpuMs: sumOf(pids.map(cpuOf)) - before.cpuMs, loadMs };
}

export function rateOf(costs: readonly Cost[]): Rate {
  const total = (part: keyof Cost): number => sumOf(costs.map((cost) => cost[part]));
  return {
    wall: (1_000 * total('amount')) / total('ms'),
    cpu: (1_000 * total('amount')) / total('cpuMs'),
    isLoadBound: total('cpuMs') < 0.9 * total('ms') && total('loadMs') > total('cpuMs'),
  };
}

export async function load({ port }: Entrance, ms: number, args: readonly string[]): Promise<WrkResult> {
  const client = await startWrk(port, 'small', args);
  await sleep(ms);
  return finish(client);
}

/** Stops wrk, and throws if a request failed. */
export async function finish(client: Wrk): Promise<WrkResult> {
  const result = await client.stop();
  if (result.failed > 0)
    throw new Error(`${result.failed} of ${result.requests} requests failed on port ${client.port}`);
  return result;
}

/** Resident memory, including pages that are shared with other processes. */
export function residentMB({ pids }: Entrance): number {
  const kiB = pids.map((pid) =>
    Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]),
  );
  return (sumOf(kiB) * 1024) / 1e6;
}

/** Opens connections that each make one request. Several ports and client addresses keep them within the limits. */
export async function withIdle<T>(
  ports: readonly number[],
  count: number,
  kind: 'plain' | 'tls',
  look: () => T,
): Promise<T> {
  const sockets: Socket[] = [];
  const open = async (client: number): Promise<void> => {
    while (sockets.length < count) {
      const port = ports[sockets.length % ports.length] ?? 0;
      const options = { host: '127.0.0.1', port, localAddress: `127.0.0.${client + 1}` };
      const socket = kind === 'tls' ? connectTls({ ...options, ...TLS_OPTIONS }) : connect(options);
      sockets.push(socket);
      socket.write('GET / HTTP/1.1\r\nHost: small.localhost\r\n\r\n');
      await once(socket, 'data', { signal: AbortSignal.timeout(10_000) });
    }
  };
  try {
    await Promise.all(Array.from({ length: 32 }, (_, client) => open(client)));
    if (sockets.some((socket) => socket.destroyed)) throw new Error('The proxy closed an idle connection');
    return look();
  } finally {
    for (const socket of sockets) cut(socket);
  }
}
