import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from 'pg';
import type { Hold } from '../../../../src/data/databases/postgres-hold.ts';
import type { PostgresServer } from './postgres-server.ts';

type Guarded = {
  readonly server: PostgresServer;
  readonly database: string;
  readonly hold: Hold;
  /** Starts a load that begins with `hold.first`. */
  readonly load: () => Promise<void>;
  readonly save: () => Promise<void>;
};

/** Well below PostgreSQL's `deadlock_timeout` of one second. */
const POLL_MS = 100;

/** Runs a load, and saves the present data once the load holds the writers. If that fails, the load rolls back. */
export async function guardLoad(
  { server, database, hold, load, save }: Guarded,
  signal: AbortSignal,
): Promise<void> {
  const jobs: { load?: Promise<void>; save?: Promise<void> } = {};
  const state = { isOver: false, isSaved: false, isOpen: false };
  const end = (): void => void (state.isOver = true);
  const guard = async (client: Client): Promise<void> => {
    await client.query(hold.close);
    (jobs.load = load()).then(end, end);
    while (!state.isOver) {
      await client.query(hold.unblock);
      if (jobs.save === undefined && (await client.query(hold.isHeld)).rows.length > 0)
        (jobs.save = save()).then(() => (state.isSaved = true), end);
      if (state.isSaved && !state.isOpen) {
        await client.query(hold.open);
        state.isOpen = true;
      }
      await sleep(POLL_MS);
    }
  };
  await server.inside(database, signal, guard).catch((error: unknown) => {
    // Once the load has started, only its own result tells whether it has committed.
    if (jobs.load === undefined) throw error;
  });
  await Promise.allSettled([jobs.load, jobs.save]);
  await jobs.save;
  await jobs.load;
}
