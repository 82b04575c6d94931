/** Stops the load of a foreign file that would drop, empty or add to tables without the user's word. */
import type { Client } from 'pg';
import {
  readable,
  type DumpContents,
  type DumpEntry,
} from '../../../../src/data/databases/postgres-archive.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { listed } from '../../../../src/data/databases/listed-tables.ts';

const NAMED = `SELECT nspname || '.' || relname AS name, c.oid::regclass::text AS quoted,
    row_security_active(c.oid) AND pg_relation_size(c.oid) > 0 AS "mayHideRows"
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind = 'r' AND nspname || '.' || relname = ANY ($1) ORDER BY 1`;

/**
 * @param tables those of the database, each as `SCHEMA.TABLE`
 * @param resets null if the user has not chosen
 */
export async function mustFit(
  client: Client,
  { entries, isComplete }: DumpContents,
  tables: readonly string[],
  resets: boolean | null,
): Promise<void> {
  const [created, filled] = [namesOf(entries, 'TABLE'), namesOf(entries, 'TABLE DATA')];
  // A whole dump has rows without a table too, if an extension creates that table.
  if (filled.size > 0 && created.size === 0 && namesOf(entries, 'EXTENSION').size === 0) {
    const used = resets === true ? [] : await withRows(client, [...filled]);
    if (resets !== true && used.length === 0) return;
    const problem = resets
      ? 'so it cannot create the tables that --reset drops'
      : `and these tables have rows already: ${listed(used)}`;
    throw new PlatformError('invalid_params', `The dump has only rows, ${problem}`, {
      hint: 'Nothing was changed. Dump the tables again without `--data-only`. Or empty them with TRUNCATE, and restore without --reset',
    });
  }
  if (resets === true) return;
  // The dump may be that of one table, or an older state of the whole database.
  const others = resets === null ? lackedTables(entries, tables) : [];
  const bare = tables.filter((table) => isComplete && created.has(table) && !filled.has(table));
  const emptied = await withRows(client, bare);
  const lacks = `The database has tables that the dump lacks: ${listed(others)}`;
  if (emptied.length > 0)
    throw new PlatformError(
      'confirmation_required',
      `${others.length > 0 ? `${lacks}. ` : ''}The dump has no data for these tables, so it would drop their rows: ${listed(emptied)}`,
      {
        hint: 'Nothing was changed. To keep the rows, dump again with their data or without those tables. To drop them, empty the tables first, or add --reset to drop everything',
      },
    );
  if (others.length > 0)
    throw new PlatformError('confirmation_required', lacks, {
      hint: 'Nothing was changed. Add --keep-others to keep them, or --reset to drop them',
    });
}

/** The tables of which the dump has nothing. */
export function lackedTables(entries: readonly DumpEntry[], tables: readonly string[]): readonly string[] {
  const [created, filled] = [namesOf(entries, 'TABLE'), namesOf(entries, 'TABLE DATA')];
  return tables.filter((table) => !created.has(table) && !filled.has(table));
}

function namesOf(entries: readonly DumpEntry[], wanted: string): ReadonlySet<string> {
  return new Set(
    entries.flatMap(({ type, schema, name }) => (type === wanted ? readable(`${schema}.${name}`) : [])),
  );
}

async function withRows(client: Client, tables: readonly string[]): Promise<readonly string[]> {
  if (tables.length === 0) return [];
  const { rows } = await client.query<{ name: string; quoted: string; mayHideRows: boolean }>(NAMED, [
    tables,
  ]);
  const found: string[] = [];
  for (const { name, quoted, mayHideRows } of rows)
    if (mayHideRows || (await client.query(`SELECT FROM ONLY ${quoted} LIMIT 1`)).rows.length > 0)
      found.push(name);
  return found;
}
