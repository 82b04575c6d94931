import type { Socket } from 'node:net';
import { openSocket } from '../../../lib/open-socket.ts';

/** The dyno is on this host, so only a firewall or a full backlog delays its answer. */
const CONNECT_MS = 2_000;

/** Connects at the first of a dyno's addresses that accepts. Null if none does. */
export async function connectToAny(hosts: readonly string[], port: number): Promise<Socket | null> {
  for (const host of hosts) {
    const socket = await openSocket({ host, port }, CONNECT_MS).catch(() => null);
    if (socket !== null) return socket;
  }
  return null;
}
