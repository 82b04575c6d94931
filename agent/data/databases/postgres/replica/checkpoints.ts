import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import { Connection } from './connection.ts';

const CHECKPOINT_MS_MAX = 600_000;

/** Runs checkpoints in the background, because they can take much longer than a step. */
export class Checkpoints {
  readonly #dyno: ReplicaDyno;
  #connection: Connection | null = null;
  #position: number | null = null;

  constructor(dyno: ReplicaDyno) {
    this.#dyno = dyno;
  }

  /** Starts them if necessary. Returns the server's position after them, or null until then. */
  poll(): number | null {
    if (this.#connection !== null) return this.#position;
    const connection = new Connection(this.#dyno, CHECKPOINT_MS_MAX);
    this.#connection = connection;
    void checkpointTwice(connection)
      .catch(() => null)
      .then((position) => {
        connection[Symbol.dispose]();
        if (this.#connection !== connection) return;
        this.#position = position;
        if (position === null) this.#connection = null;
      });
    return null;
  }

  reset(): void {
    this.#connection?.[Symbol.dispose]();
    this.#connection = null;
    this.#position = null;
  }
}

/** The second one writes what changed during the first, and the checkpointer reads new settings between them. */
async function checkpointTwice(connection: Connection): Promise<number | null> {
  await connection.query('CHECKPOINT');
  await connection.query('CHECKPOINT');
  const [row] = await connection.query<{ position: number }>(
    `SELECT (pg_current_wal_flush_lsn() - '0/0')::float8 AS position`,
  );
  return row?.position ?? null;
}
