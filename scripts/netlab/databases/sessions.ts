import { randomBytes } from 'node:crypto';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { notesSession } from '../files/notes-session.ts';
import { appSession } from '../mixed/app-session.ts';

/** `notes` is the app of the `files` rounds. `app` is any store behind an app of the `mixed` rounds. */
export type Store = Engine | 'notes' | 'visits' | 'app';

/** Makes a copy over a slow link last long enough to be interrupted. An empty PostgreSQL is larger than this. */
const BALLAST_BYTES = 4 * 1024 ** 2;

/** One connection, with the client library's default of no timeout for queries. */
export type Session = {
  readonly connect: () => Promise<unknown>;
  readonly prepare: () => Promise<unknown>;
  /** Stores a row. @returns a name for the server, which is new each time that it becomes the primary */
  readonly write: (id: string) => Promise<string>;
  readonly read: () => Promise<readonly string[]>;
  /** Drops the connection. It sends no cancel request, which would make PostgreSQL acknowledge a waiting commit. */
  readonly destroy: () => void;
};

export const SESSIONS: Readonly<Record<Store, (url: string) => Promise<Session>>> = {
  postgresql,
  redis,
  notes: async (url) => notesSession(url),
  visits: async (url) => notesSession(url, '/visit'),
  app: async (url) => appSession(url),
};

/** Whether the server refused a write on a connection that still works. */
export function isRefusal(error: unknown): boolean {
  return /read-only transaction|NOREPLICAS|READONLY/.test(String(error));
}

async function postgresql(url: string): Promise<Session> {
  const { Client } = await import('pg');
  const client = new Client({ connectionString: url });
  // The pending query rejects as well.
  client.on('error', () => {});
  return {
    connect: () => client.connect(),
    prepare: () => client.query('CREATE TABLE IF NOT EXISTS writes (id text PRIMARY KEY)'),
    write: async (id) => {
      const insert = 'INSERT INTO writes VALUES ($1) RETURNING pg_postmaster_start_time()::text AS server';
      return (await client.query<{ server: string }>(insert, [id])).rows[0]?.server ?? '';
    },
    read: async () => (await client.query<{ id: string }>('SELECT id FROM writes')).rows.map(({ id }) => id),
    destroy: () => void client.connection.stream.destroy(),
  };
}

async function redis(url: string): Promise<Session> {
  const { createClient } = await import('@redis/client');
  const client = createClient({ url, RESP: 2, socket: { reconnectStrategy: false } });
  client.on('error', () => {});
  return {
    connect: () => client.connect(),
    prepare: () => client.set('ballast', randomBytes(BALLAST_BYTES)),
    write: async (id) => {
      const [, info] = await client.multi().rPush('writes', id).info('replication').execTyped();
      return /master_replid:(\w{8})/.exec(info)?.[1] ?? '';
    },
    read: () => client.lRange('writes', 0, -1),
    destroy: () => {
      if (client.isOpen) client.destroy();
    },
  };
}
