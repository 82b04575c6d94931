import type { Socket } from 'node:net';
import { openSocket } from '../../../lib/open-socket.ts';

/** Allows for a dyno whose backlog is full. */
const CONNECT_MS = 8_000;

/** Connects at the first of a dyno's addresses that accepts. Null if none does. */
export async function connectToAny(
  hosts: readonly string[],
  port: number,
  withinMs: number = CONNECT_MS,
): Promise<Socket | null> {
  for (const host of hosts) {
    const socket = await openSocket({ host, port }, withinMs).catch(() => null);
    if (socket !== null) return socket;
  }
  return null;
}
