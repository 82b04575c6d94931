/* A load is one transaction in the server's own database, so a failure or a crash changes nothing. */
import { readScript } from '../../../../outside/read-script.ts';
import { unpacked } from '../../../../outside/unpacked.ts';
import { fitScript } from '../../../../src/data/databases/images/postgres-script.ts';
import { listed } from '../../../../src/data/databases/listed-tables.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import type { DatabaseLoad } from './load-types.ts';

const OWNER = readScript(import.meta.dirname, 'table-owner.sql');
const BEFORE = readScript(import.meta.dirname, 'before-load.sql');
const AFTER = readScript(import.meta.dirname, 'after-load.sql');
/** Fails every COMMIT until `END` has run, so that a dump cannot commit a part of itself. */
const BEGIN = `BEGIN; CREATE TEMP TABLE kith_guard (n int UNIQUE DEFERRABLE INITIALLY DEFERRED);
  INSERT INTO kith_guard VALUES (1), (1);`;
const END = 'DELETE FROM pg_temp.kith_guard; COMMIT;\n';
/** Hands over the tables that this transaction has created. */
const TO_OWNER = `SELECT format('ALTER TABLE %s OWNER TO %I', c.oid::regclass, name) FROM pg_class c, pg_temp.kith_owner
  WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid > 'pg_temp.kith_owner'::regclass::oid AND c.xmin = kith_owner.xmin \\gexec\n`;
/** So that no foreign key deletes the rows of other tables. */
const NO_TRIGGERS = 'SET LOCAL session_replication_role = replica';
const TABLES = `SELECT nspname || '.' || relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid >= 16384
  AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')`;
const CUSTOM = 'PGDMP';

/** @returns warnings */
export async function loadPostgres(load: DatabaseLoad): Promise<readonly string[]> {
  const { dyno, database, tables } = load;
  if (load.reset === false && tables.length === 0)
    throw new PlatformError(
      'invalid_params',
      "Cannot keep the other tables of a PostgreSQL image's database",
      {
        hint: 'Replace the whole database, or name single tables with --table',
      },
    );
  const isWhole = tables.length === 0;
  const present = (await dyno.ask('client', database, [`--command=${TABLES}`])).split('\n').slice(0, -1);
  const rowsOf = isWhole || createsTables(load, present) ? null : tables;
  await load.save();
  const first = isWhole ? OWNER + BEFORE : rowsOf === null ? OWNER : NO_TRIGGERS;
  async function* script(): AsyncGenerator<Uint8Array> {
    const contents = { tables: new Set<string>(), hasRows: false };
    yield* fitScript(await plainSql(load), rowsOf, contents);
    const guarded = isWhole && load.reset === null ? present : [];
    if (guarded.length > 0 && !contents.hasRows)
      throw new PlatformError('invalid_params', 'The dump has no rows, so it would empty all tables', {
        hint: 'Nothing was changed. Dump again without `--schema-only`, or add --reset to empty them',
      });
    const lacked = guarded.filter((name) => !contents.tables.has(name));
    if (lacked.length > 0)
      throw new PlatformError(
        'invalid_params',
        `The database has tables that the dump lacks: ${listed(lacked)}`,
        {
          hint: 'Nothing was changed. Add --reset to drop them',
        },
      );
    yield Buffer.from(`${isWhole ? AFTER : rowsOf === null ? TO_OWNER : ''}${END}`);
  }
  await dyno.feed(
    'client',
    database,
    ['--output=/dev/null', `--command=${BEGIN}`, `--command=${first}`, '--file=-'],
    script(),
  );
  return rowsOf === null
    ? []
    : ['Foreign keys were not checked, so rows of other tables may refer to rows that are gone'];
}

async function plainSql({ dyno, read }: DatabaseLoad): Promise<AsyncIterable<Uint8Array>> {
  const { head, tail } = await peek(unpacked(read()), CUSTOM.length);
  const dump = joined(head, tail);
  return head.toString('latin1', 0, CUSTOM.length) === CUSTOM ? dyno.read('convert', '', dump) : dump;
}

/** A table that exists only gets its rows back, because views and foreign keys depend on it. */
function createsTables({ tables, isSelection }: DatabaseLoad, present: readonly string[]): boolean {
  const missing = tables.filter((name) => !present.includes(name) && !present.includes(`public.${name}`));
  if (missing.length === 0 || (isSelection && missing.length === tables.length)) return missing.length > 0;
  throw new PlatformError('invalid_params', `The database has no table "${missing[0]}"`, {
    hint: isSelection
      ? 'Restore the dropped tables first, without the others'
      : 'Restore it from a backup in `kith backups`',
  });
}
