import { hash } from 'node:crypto';
import type { Client } from 'pg';
import { notFound } from '../../../../../src/errors.ts';
import type { WalHead } from '../../../../../src/data/wal-history/span-types.ts';
import { SEGMENT_BYTES, segmentName, segmentStart } from '../../../../../src/data/wal-history/wal.ts';
import type { WalSource } from '../../../../../src/interfaces/history.ts';
import type { AddonId } from '../../../../../src/ids.ts';
import { rolesOf } from '../postgres-roles.ts';
import { HISTORY_SLOT as SLOT } from '../../../../../src/data/databases/postgres-replica.ts';

const THE_SLOT = `FROM pg_replication_slots WHERE slot_name = '${SLOT}'`;
const PIECE_BYTES = 512 * 1024;
const SAMPLE_BYTES = 8 * 1024;
/** For servers whose start script sets no limit. The odd size marks the setting as Kith's. */
const FALLBACK_LIMIT = '1023MB';
const HEAD = `SELECT system_identifier::text AS system, current_setting('server_version_num')::int / 10000 AS major,
  ('x' || line)::bit(32)::int AS timeline,
  CASE line WHEN '00000001' THEN '' ELSE pg_read_file('pg_wal/' || line || '.history') END AS lineage,
  (lsn - '0/0')::float8 AS position, floor(extract(epoch FROM now()) * 1000)::float8 AS "serverAt"
  FROM pg_control_system(), pg_current_wal_flush_lsn() lsn, substr(pg_walfile_name(lsn), 1, 8) line`;

/**
 * Reads flushed WAL through PostgreSQL's file functions. Unlike `pg_receivewal`, this needs no PostgreSQL on the keeper's
 * host and no second copy on the server's disk. Unlike `archive_timeout`, it pads no segment to 16 MiB.
 */
export class PostgresWal implements WalSource {
  readonly #client: Client;
  readonly #backUp: (started: string) => AsyncIterable<Uint8Array>;

  constructor(client: Client, backUp: (started: string) => AsyncIterable<Uint8Array>) {
    this.#client = client;
    this.#backUp = backUp;
  }

  async head(): Promise<WalHead> {
    const askedAt = Date.now();
    const { rows } = await this.#client.query(HEAD);
    return { ...rows[0], askedAt, answeredAt: Date.now() };
  }

  async sizeMiB(addon?: AddonId): Promise<number> {
    const { rows } = await this.#client.query(
      'SELECT coalesce(sum(pg_database_size(oid)), 0)::float8 AS bytes FROM pg_database WHERE datname = coalesce($1, datname)',
      [addon === undefined ? null : rolesOf(addon).owner],
    );
    return Math.ceil(rows[0].bytes / 1024 ** 2);
  }

  async keep(position: number): Promise<void> {
    await this.#limitSlots();
    // The fingerprint needs the segment of the last byte.
    const lsn = `'0/0'::pg_lsn + ${segmentStart(Math.max(0, position - 1))}::numeric`;
    await this.#client.query(`SELECT pg_drop_replication_slot(slot_name) ${THE_SLOT} AND wal_status = 'lost';
      SELECT pg_create_physical_replication_slot('${SLOT}', true) WHERE NOT EXISTS (SELECT ${THE_SLOT});
      SELECT pg_replication_slot_advance(slot_name, ${lsn}) ${THE_SLOT} AND restart_lsn < ${lsn}`);
  }

  async release(): Promise<void> {
    await this.#client.query(`SELECT pg_drop_replication_slot(slot_name) ${THE_SLOT}`);
  }

  /** Records have checksums, so samples suffice. The end alone may be the padding after a switch of segments. */
  async fingerprint(head: WalHead, end: number): Promise<string | null> {
    const start = segmentStart(end - 1);
    const bytes = Math.min(SAMPLE_BYTES, end - start);
    const [first, last] = [await this.#read(head, start, bytes), await this.#read(head, end - bytes, bytes)];
    return first === null || last === null ? null : hash('sha256', Buffer.concat([first, last]));
  }

  async *wal(head: WalHead, start: number, end: number): AsyncGenerator<Uint8Array> {
    for (let at = start; at < end;) {
      const piece = await this.#read(
        head,
        at,
        Math.min(PIECE_BYTES, end - at, segmentStart(at) + SEGMENT_BYTES - at),
      );
      if (piece === null) throw notFound('wal', 'The server deleted WAL before it was copied');
      at += piece.length;
      yield piece;
    }
  }

  async *base(): AsyncGenerator<Uint8Array> {
    const { rows } = await this.#client.query(
      'SELECT extract(epoch FROM pg_postmaster_start_time())::text AS started',
    );
    yield* this.#backUp(rows[0].started);
  }

  async #read(head: WalHead, position: number, bytes: number): Promise<Buffer | null> {
    const { rows } = await this.#client.query<{ piece: string | null }>(
      `SELECT encode(pg_read_binary_file($1, $2, $3, true), 'base64') AS piece`,
      [`pg_wal/${segmentName(head, position)}`, position % SEGMENT_BYTES, bytes],
    );
    const piece = Buffer.from(rows[0]?.piece ?? '', 'base64');
    return piece.length === bytes ? piece : null;
  }

  /** Without a limit, the slot would fill the server's disk while the store is unreachable. */
  async #limitSlots(): Promise<void> {
    const name = 'max_slot_wal_keep_size';
    const { rows } = await this.#client.query(
      `SELECT current_setting('${name}') AS size, count(*)::int AS sources FROM pg_file_settings WHERE name = '${name}'`,
    );
    const [{ size, sources }] = rows;
    if (size === '-1') await this.#client.query(`ALTER SYSTEM SET ${name} = '${FALLBACK_LIMIT}'`);
    else if (size === FALLBACK_LIMIT && sources > 1) await this.#client.query(`ALTER SYSTEM RESET ${name}`);
    else return;
    await this.#client.query('SELECT pg_reload_conf()');
  }
}
