import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ListenOptions, type Server } from 'node:net';

/** Dynos and the kernel choose ports from 10,000 up, and could take one before the test uses it. `fetch` refuses 2,049. */
const PORTS = { first: 2_100, end: 3_000 } as const;
const TRIES_MAX = 100;

/** Finds a port that is free on all addresses. No other test gets it while this process runs. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const port = randomInt(PORTS.first, PORTS.end);
    // An abstract socket has one owner, and Linux frees it when that process ends.
    const claim = await listen({ path: `\0kith-test-port-${port}` });
    if (claim === null) continue;
    claim.unref();
    await using probe = await listen({ port });
    if (probe !== null) return port;
  }
  throw new Error(`No port from ${PORTS.first} to ${PORTS.end} is free`);
}

/** Returns null if the address is in use. */
async function listen(address: ListenOptions): Promise<Server | null> {
  const server = createServer().listen(address);
  try {
    await once(server, 'listening');
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null;
    throw error;
  }
}
