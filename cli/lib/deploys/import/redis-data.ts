import { answeringLookup } from '../../../../outside/dial.ts';
import { countKeys } from '../../../../src/data/databases/data-counts.ts';
import { dumpRedis, type SendRedis } from '../../../../src/data/databases/redis-dump.ts';
import { CliError } from '../../line/cli-error.ts';
import type { SourceData } from './source.ts';

type OpenRedis = () => Promise<Disposable & { readonly send: SendRedis }>;

const CONNECT_MS = 15_000;
const SILENCE_MS = 120_000;

/** Reads a Redis database that this computer can connect to. */
export function redisData(url: URL): SourceData {
  return connectedRedisData(Number(url.pathname.slice(1)), () => connect(url));
}

/** @param copied all databases of this server that are imported */
export function connectedRedisData(
  database: number,
  open: OpenRedis,
  copied: readonly number[] = [database],
): SourceData {
  return {
    kind: 'redis',
    open: () => Promise.resolve(dump(open)),
    count: async () => countKeys(await keyspace(open), database),
    async check() {
      const used = [...(await keyspace(open)).matchAll(/^db(\d+):/gm)].map(([, number]) => Number(number));
      return used
        .filter((other) => !copied.includes(other))
        .map((other) => `The keys in Redis database ${other} are not copied`);
    },
  };
}

async function* dump(open: OpenRedis): AsyncGenerator<Uint8Array> {
  using client = await open();
  yield* dumpRedis(client.send, Date.now);
}

async function keyspace(open: OpenRedis): Promise<string> {
  using client = await open();
  return String(await client.send('INFO', 'keyspace'));
}

async function connect(url: URL): Promise<Disposable & { readonly send: SendRedis }> {
  const { createClient, RESP_TYPES } = await import('@redis/client');
  const address = new URL(url);
  // Older Heroku URLs have this placeholder, which is not a user.
  if (address.username === 'h') address.username = '';
  const limits = {
    connectTimeout: CONNECT_MS,
    socketTimeout: SILENCE_MS,
    reconnectStrategy: false,
    lookup: answeringLookup(Number(url.port || 6379)),
  } as const;
  const client = createClient({
    url: address.href,
    RESP: 2,
    disableClientInfo: true,
    // Heroku's certificates are self-signed, so its own CLI does not verify them either.
    socket: url.protocol === 'rediss:' ? { ...limits, tls: true, rejectUnauthorized: false } : limits,
  });
  // The pending command rejects anyway.
  client.on('error', () => {});
  const close = (): void => (client.isOpen ? client.destroy() : undefined);
  const fail = (cause: Error): never => {
    close();
    throw new CliError(`Cannot read Redis at "${url.host}": ${cause.message}`, {
      hint: 'Run the import on a computer that can reach the server',
      cause,
    });
  };
  await client.connect().catch(fail);
  const inBytes = { timeout: SILENCE_MS, typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } };
  return { send: (...words) => client.sendCommand(words, inBytes).catch(fail), [Symbol.dispose]: close };
}
