import { quoteName } from '../../../../src/data/databases/mysql/sql-text.ts';
import type { MysqlSession } from './mysql-session.ts';

/** Lets writers of these tables wait until UNLOCK TABLES. Unlike with LOCK TABLES, readers do not queue behind them. */
export async function holdWriters(
  session: MysqlSession,
  database: string,
  tables: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // Without a table, the statement would lock the whole server.
  if (tables.length === 0) return;
  const names = tables.map((table) => `${quoteName(database)}.${quoteName(table)}`);
  await session.query(`FLUSH TABLES ${names.join(', ')} WITH READ LOCK;`, signal);
}

/** The tables that loads on this host hold, by database. The dump for the trash would wait for a second hold forever. */
export const heldByLoads = new Map<string, readonly string[]>();
