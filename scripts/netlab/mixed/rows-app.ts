/* The app that writes to both databases: `POST /ACTION` with a JSON list of arguments. The lab deploys it as a bundle. */
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '@redis/client';
import { Client } from 'pg';

type Link<T> = { readonly client: T; readonly destroy: () => void };
type Pool<T> = <R>(work: (client: T) => Promise<R>, timeoutMs?: number) => Promise<R>;

const WRITE_MS = 5_000;
const READ_MS = 25_000;
/** A server that takes no new connections stops the writers after this time. */
const REUSE_MS = 5_000;
/** The lock is held while the server waits for the dyno, so a lost host can take it along. */
const THINK_MS = 30;
const LOCK = "BEGIN; SET LOCAL lock_timeout = '4s'; UPDATE counter SET total = total + 1";
const { DATABASE_URL = '', REDIS_URL = '', DYNO = '', PORT } = process.env;

const withPostgres = pool(() => postgres(DATABASE_URL));
const withRedis = pool(() => redis(REDIS_URL));

const ACTIONS: Readonly<Record<string, (...args: string[]) => Promise<unknown>>> = {
  '/postgresql/note': (id) =>
    withPostgres(async (client) => {
      await client.query(LOCK);
      const [server] = await column(
        client,
        'INSERT INTO writes VALUES ($1) RETURNING pg_postmaster_start_time()::text',
        id,
      );
      await sleep(THINK_MS);
      await client.query('COMMIT');
      return server;
    }),
  '/postgresql/ids': (name = 'DATABASE_URL') =>
    pool(() => postgres(mustEnv(name)), 0)((client) => column(client, 'SELECT id FROM writes'), READ_MS),
  '/postgresql/query': (text) => withPostgres((client) => column(client, text), READ_MS),
  '/postgresql/hold': holdLock,
  '/redis/note': (id) =>
    withRedis(async (client) => {
      const [, info] = await client.multi().rPush('writes', id).info('replication').execTyped();
      return /master_replid:(\w{8})/.exec(info)?.[1];
    }),
  '/redis/ids': (name = 'REDIS_URL') =>
    pool(() => redis(mustEnv(name)), 0)((client) => client.lRange('writes', 0, -1), READ_MS),
  '/redis/command': (...words) => withRedis((client) => client.sendCommand(words), READ_MS),
};

createServer((request, response) => {
  act(request).then(
    (result) => response.end(JSON.stringify(result ?? null)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(Number(PORT));

async function act(request: IncomingMessage): Promise<unknown> {
  const action = ACTIONS[request.url ?? ''];
  if (action === undefined) throw new Error(`Unknown action "${request.url}"`);
  return action(...((await json(request)) as string[]));
}

/** Only a dyno's environment has a URL that works on its host. */
function mustEnv(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`This dyno does not have ${name} yet`);
  return value;
}

/** Takes the lock for good, but only if this is one of the named dynos. */
async function holdLock(...dynos: string[]): Promise<boolean> {
  if (!dynos.includes(DYNO)) return false;
  const { client } = postgres(DATABASE_URL);
  await client.connect();
  await client.query(LOCK);
  return true;
}

async function column(client: Client, text: string, ...values: string[]): Promise<readonly unknown[]> {
  return (await client.query({ text, values, rowMode: 'array' })).rows.flat();
}

/** A timeout drops the connection. A cancel request would make PostgreSQL acknowledge a waiting commit. */
function pool<T extends { connect(): Promise<unknown> }>(
  create: () => Link<T>,
  reuseMs: number = REUSE_MS,
): Pool<T> {
  const idle: (Link<T> & { readonly endsAt: number })[] = [];
  return async (work, timeoutMs = WRITE_MS) => {
    const reused = idle.shift();
    const link = reused ?? { ...create(), endsAt: performance.now() + reuseMs };
    const timer = setTimeout(link.destroy, timeoutMs);
    try {
      if (reused === undefined) await link.client.connect();
      const result = await work(link.client);
      if (performance.now() < link.endsAt) idle.push(link);
      else link.destroy();
      return result;
    } catch (error) {
      for (const { destroy } of [link, ...idle.splice(0)]) destroy();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  };
}

function postgres(url: string): Link<Client> {
  // The pending query rejects as well.
  const client = new Client({ connectionString: url }).on('error', () => {});
  return { client, destroy: () => void client.connection.stream.destroy() };
}

function redis(url: string): Link<ReturnType<typeof createClient<{}, {}, {}, 2, {}>>> {
  const client = createClient({ url, RESP: 2, socket: { reconnectStrategy: false } }).on('error', () => {});
  return { client, destroy: () => void (client.isOpen && client.destroy()) };
}
