import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

/** Connects to a Unix socket. Returns null if nothing listens there. */
export async function tryConnect(path: string): Promise<Socket | null> {
  const socket = connect(path);
  return await once(socket, 'connect').then(
    () => socket,
    () => null,
  );
}
