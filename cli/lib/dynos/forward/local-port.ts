import { hash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { messageOf } from '../../../../src/errors.ts';
import { CliError } from '../../line/cli-error.ts';

export const LOOPBACK = '127.0.0.1';
/** Below the ports that Linux, macOS and Windows give to clients. */
const [STABLE_FIRST, STABLE_COUNT] = [20_000, 10_000];
/** Windows reserves ports in blocks of 100. */
const STEP = 101;
const TRIES_MAX = 20;
const PROBE_MS = 300;

export type LocalPort = Disposable & { readonly port: number };
type OnSocket = (socket: Socket) => void;

/** The ports to try for a database. They depend only on `key`, so that a tool's saved connection works again. */
export function stablePorts(key: string): readonly number[] {
  const first = hash('sha256', key, 'buffer').readUInt32BE();
  return Array.from({ length: TRIES_MAX }, (_, at) => STABLE_FIRST + ((first + at * STEP) % STABLE_COUNT));
}

/** Listens on the first of `ports` that is free, and only on loopback. */
export async function listenOnFirst(
  ports: readonly number[],
  onSocket: OnSocket,
  hint: string,
): Promise<LocalPort> {
  let reason = '';
  for (const port of ports) {
    try {
      return await listenOn(port, onSocket);
    } catch (error) {
      const known: Readonly<Record<string, string>> = {
        EADDRINUSE: 'another program uses it',
        EACCES: 'this system reserves it',
      };
      reason = known[codeOf(error)] ?? messageOf(error);
    }
  }
  throw new CliError(`Cannot listen on the local port ${ports.at(-1)}: ${reason}`, { hint });
}

/** Takes both families, because `localhost` may stand for either. */
async function listenOn(port: number, onSocket: OnSocket): Promise<LocalPort> {
  using servers = new DisposableStack();
  for (const host of [LOOPBACK, '::1']) {
    if (await wouldShadow(host, port)) throw Object.assign(new Error('In use'), { code: 'EADDRINUSE' });
    const server = createServer({ allowHalfOpen: true, noDelay: true }, onSocket);
    servers.defer(() => void server.close());
    await once(server.listen({ host, port }), 'listening').catch((error: unknown) => {
      // Not every computer has IPv6.
      if (host === LOOPBACK || codeOf(error) === 'EADDRINUSE') throw error;
    });
    // A failed accept, as when file descriptors run out, concerns only that client.
    server.on('error', () => undefined);
  }
  const kept = servers.move();
  return { port, [Symbol.dispose]: () => kept.dispose() };
}

/** Only Linux refuses loopback while another program has every address. Its clients would then reach production. */
async function wouldShadow(host: string, port: number): Promise<boolean> {
  if (process.platform === 'linux') return false;
  const probe = connect({ host, port }).on('error', () => undefined);
  try {
    await once(probe, 'connect', { signal: AbortSignal.timeout(PROBE_MS) });
    return true;
  } catch {
    return false;
  } finally {
    probe.destroy();
  }
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}
