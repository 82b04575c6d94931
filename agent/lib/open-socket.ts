import { once } from 'node:events';
import { connect, type NetConnectOpts, type Socket } from 'node:net';

const KEEP_ALIVE_MS = 30_000;

/** Connects for someone else: either direction may end first, and small writes leave at once. */
export async function openSocket(place: NetConnectOpts, withinMs: number): Promise<Socket> {
  const socket = connect({ ...place, allowHalfOpen: true });
  // Its owner still sees `close`.
  socket.on('error', () => undefined);
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(withinMs) });
  } catch (error) {
    socket.destroy();
    throw error;
  }
  // Not `closeWhenReset`: once both sides have ended, it would drop what a slow reader has yet to get.
  if ('port' in place) socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
  return socket;
}
