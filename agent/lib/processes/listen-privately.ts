import { once } from 'node:events';
import { rmSync } from 'node:fs';
import type { Server } from 'node:net';

/** Listens on a Unix socket that only this user can open. Replaces a socket file that a killed process left behind. */
export async function listenPrivately(server: Server, path: string): Promise<void> {
  rmSync(path, { force: true });
  const umask = process.umask(0o177);
  try {
    // Node creates the file before this returns.
    server.listen(path);
  } finally {
    process.umask(umask);
  }
  await once(server, 'listening');
}
