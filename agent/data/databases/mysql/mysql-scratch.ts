import { hash, randomBytes } from 'node:crypto';
import { repointSql } from '../../../../src/data/databases/mysql/plan-swap.ts';
import { grantPattern, quoteName, quoteText } from '../../../../src/data/databases/mysql/sql-text.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { MysqlSession, type MysqlLogin, type MysqlTools } from './mysql-session.ts';

/** What a load adds to the server. The names follow from the database's, so that the next load finds any leftovers. */
export type Scratch = {
  readonly own: string;
  /** The database that takes the dump. */
  readonly loaded: string;
  /** The database that takes the tables which the dump replaces. */
  readonly replaced: string;
  /** Runs the dump, and has rights only on `loaded`. */
  readonly user: string;
};

export function scratchOf(database: string): Scratch {
  const key = hash('sha256', database).slice(0, 16);
  return { own: database, loaded: `kith_new_${key}`, replaced: `kith_old_${key}`, user: `kith_load_${key}` };
}

/** Admits one load of a database at a time, from any host, until the session ends. */
export async function claimScratch(
  admin: MysqlSession,
  { loaded }: Scratch,
  signal: AbortSignal,
): Promise<void> {
  const [[isOurs] = []] = await admin.query(`SELECT GET_LOCK('${loaded}', 5);`, signal);
  if (isOurs !== '1')
    throw new PlatformError('conflict', 'Another restore of this database is running', {
      hint: 'Try again once it has ended',
    });
}

export async function makeScratch(
  admin: MysqlSession,
  scratch: Scratch,
  signal: AbortSignal,
): Promise<MysqlLogin> {
  const { own, loaded, replaced, user } = scratch;
  // Meets any policy for passwords.
  const password = `${randomBytes(24).toString('hex')}-Aa1`;
  const [[collation = ''] = []] = await admin.query(
    // An app may drop its own database.
    `CREATE DATABASE IF NOT EXISTS ${quoteName(own)};
     SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = ${quoteText(own)};`,
    signal,
  );
  await admin.query(
    `CREATE DATABASE ${loaded} COLLATE ${quoteText(collation)}; CREATE DATABASE ${replaced};
     CREATE USER ${user}@'%' IDENTIFIED BY '${password}';
     GRANT ALL ON ${grantPattern(loaded)}.* TO ${user}@'%';`,
    signal,
  );
  return { user, password };
}

/** Also finishes the foreign keys of a swap that was interrupted. */
export async function dropScratch(
  tools: MysqlTools,
  admin: MysqlSession,
  scratch: Scratch,
  signal: AbortSignal,
): Promise<void> {
  const { loaded, replaced, user } = scratch;
  await admin.query(`DROP USER IF EXISTS ${user}@'%';`, signal);
  await killWhere(tools, 'CONNECTION', `user = '${user}'`, signal);
  await repointKeys(admin, scratch, signal);
  await admin.query(`DROP DATABASE IF EXISTS ${loaded}; DROP DATABASE IF EXISTS ${replaced};`, signal);
}

/** A key follows its parent table out of the database, and a loaded key to a table that stayed never left the scratch. */
export async function repointKeys(
  admin: MysqlSession,
  { own, loaded, replaced }: Scratch,
  signal: AbortSignal,
): Promise<void> {
  const columns = await admin.query(
    `SELECT k.table_name, k.constraint_name, column_name, k.referenced_table_name, referenced_column_name, update_rule, delete_rule
     FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r
       ON r.table_name = k.table_name AND r.constraint_name = k.constraint_name
     WHERE k.table_schema = ${quoteText(own)} AND r.constraint_schema = ${quoteText(own)}
       AND referenced_table_schema IN ('${loaded}', '${replaced}') ORDER BY ordinal_position;`,
    signal,
  );
  await admin.query(repointSql(own, columns), signal);
}

/** @param condition on `information_schema.processlist` */
export async function killWhere(
  tools: MysqlTools,
  what: 'CONNECTION' | 'QUERY',
  condition: string,
  signal: AbortSignal,
): Promise<void> {
  // Killing a session that has just ended is an error.
  using session = await MysqlSession.open(tools, signal, { args: ['--force'] });
  const ids = await session.query(
    `SELECT id FROM information_schema.processlist WHERE ${condition};`,
    signal,
  );
  await session.query(ids.map(([id]) => `KILL ${what} ${Number(id)};`).join('\n'), signal);
}
