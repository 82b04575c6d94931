import type { Client } from 'pg';
import {
  DEFAULT_LOCALE,
  isSameLocale,
  localeChoices,
  localeOfRow,
  localeOptions,
  type Locale,
} from '../../../../src/data/databases/postgres-locale.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { addonOf } from './postgres-roles.ts';
import { makeOnce, sqlStateOf, type PostgresServer } from './postgres-server.ts';

/** SQLSTATE codes for a locale, provider or option that the server does not have. */
const UNSUPPORTED: ReadonlySet<string> = new Set(['42809', '22023', '0A000', '42601']);
const IN_USE = '55006';
const INSUFFICIENT_PRIVILEGE = '42501';
const SWAP_ATTEMPTS = 3;
/** Everything that `initdb` creates has an oid below 16384. */
export const ANY_OBJECT = ['pg_class', 'pg_proc', 'pg_type', 'pg_namespace', 'pg_extension']
  .map((catalog) => `SELECT FROM ${catalog} WHERE oid >= 16384`)
  .concat('SELECT FROM pg_largeobject_metadata')
  .join(' UNION ALL ');
/** Readable from outside the database, but misses the first superuser's objects. */
const ANY_USE = `SELECT FROM pg_database d WHERE datname = $1 AND (cardinality(datacl) > 1
  OR EXISTS (SELECT FROM pg_shdepend WHERE dbid = d.oid AND classid <> 'pg_namespace'::regclass)
  OR EXISTS (SELECT FROM pg_db_role_setting WHERE setdatabase = d.oid))`;

/** Always empty. It exists only while `adoptLocale` runs, or after that was interrupted. */
export function spareOf(database: string): string {
  return `${database}_spare`;
}

/**
 * Creates the database of the role `owner`, unless it exists.
 * @returns whether it sorts as en_US.UTF-8 does
 */
export async function makeDatabase(client: Client, server: PostgresServer, owner: string): Promise<boolean> {
  const choices = await choicesAt(client, server, DEFAULT_LOCALE);
  if ((await localeAt(client, owner)) === null) {
    const isMade = await makeBetter(
      client,
      { name: owner, owner },
      choices,
      await localeAt(client, 'template1'),
    );
    if (!isMade) await makeOnce(client, `CREATE DATABASE ${owner} OWNER ${owner}`);
  }
  await client.query(`REVOKE ALL ON DATABASE ${owner} FROM PUBLIC`);
  const locale = await localeAt(client, owner);
  return locale !== null && [DEFAULT_LOCALE, ...choices].some((choice) => isSameLocale(choice, locale));
}

/** Gives an empty database another order. PostgreSQL fixes that at creation, so a new database takes its name. */
export async function adoptLocale(
  server: PostgresServer,
  owner: string,
  wanted: Locale,
  signal: AbortSignal,
): Promise<void> {
  const addon = addonOf(owner);
  if (addon === null) return;
  const name = spareOf(owner);
  await server.alone(addon, signal, async (client) => {
    if (await isUsed(client, owner)) return;
    const objects = await server.inside(owner, signal, (inner) => inner.query(`${ANY_OBJECT} LIMIT 1`));
    if (objects.rows.length > 0) return;
    await dropDatabase(client, name);
    const choices = await choicesAt(client, server, wanted);
    if (!(await makeBetter(client, { name, owner }, choices, await localeAt(client, owner)))) return;
    await client.query(`REVOKE ALL ON DATABASE ${name} FROM PUBLIC`);
    await swapIfUnused(client, owner);
    await dropDatabase(client, name);
  });
}

/** Also ends the database's sessions. */
export async function dropDatabase(client: Client, name: string): Promise<void> {
  await client.query(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`).catch((error: unknown) => {
    // FORCE needs a privilege to end autovacuum, whereas a plain DROP ends it for any owner.
    if (sqlStateOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    return client.query(`DROP DATABASE IF EXISTS ${name}`);
  });
}

async function swapIfUnused(client: Client, database: string, attempt = 1): Promise<void> {
  const [spare, old] = [spareOf(database), `${database}_old`];
  await client.query(
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND backend_type = 'client backend'`,
    [database],
  );
  try {
    // A rename keeps clients out until the commit, so no write can follow the check.
    await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED; ALTER DATABASE ${database} RENAME TO ${old};
      ALTER DATABASE ${spare} RENAME TO ${database}; ALTER DATABASE ${old} RENAME TO ${spare}`);
  } catch (error) {
    if (sqlStateOf(error) !== IN_USE || attempt === SWAP_ATTEMPTS) throw error;
    await client.query('ROLLBACK');
    return swapIfUnused(client, database, attempt + 1);
  }
  await client.query((await isUsed(client, spare)) ? 'ROLLBACK' : 'COMMIT');
}

async function isUsed(client: Client, database: string): Promise<boolean> {
  return (await client.query(ANY_USE, [database])).rows.length > 0;
}

/** Creates a database with the first choice that works. Returns false if none is better than `present`. */
async function makeBetter(
  client: Client,
  { name, owner }: { readonly name: string; readonly owner: string },
  choices: readonly Locale[],
  present: Locale | null,
): Promise<boolean> {
  const { hasProviders } = await abilities(client);
  for (const choice of choices) {
    if (present !== null && isSameLocale(choice, present)) return false;
    const provider = hasProviders ? `LOCALE_PROVIDER ${choice.provider}` : '';
    const options = localeOptions(choice, (text) => client.escapeLiteral(text));
    try {
      await makeOnce(
        client,
        `CREATE DATABASE ${name} OWNER ${owner} TEMPLATE template0 ENCODING 'UTF8' ${provider} ${options}`,
      );
      return true;
    } catch (error) {
      if (!UNSUPPORTED.has(sqlStateOf(error))) throw error;
    }
  }
  return false;
}

async function choicesAt(
  client: Client,
  { url }: PostgresServer,
  wanted: Locale,
): Promise<readonly Locale[]> {
  const { hasProviders, rebuildsIndexes } = await abilities(client);
  const mayMove = rebuildsIndexes || url.hostname === INTERNAL_HOST;
  // A server that an older Kith deployed would not notice another version of ICU.
  return localeChoices(wanted, { libc: !mayMove, icu: hasProviders && (rebuildsIndexes || !mayMove) });
}

async function abilities(
  client: Client,
): Promise<{ readonly hasProviders: boolean; readonly rebuildsIndexes: boolean }> {
  const { rows } =
    await client.query(`SELECT current_setting('server_version_num')::int >= 150000 AS "hasProviders",
    current_setting('kith.rebuilds_indexes', true) IS NOT NULL AS "rebuildsIndexes"`);
  return rows[0];
}

async function localeAt(client: Client, database: string): Promise<Locale | null> {
  const { rows } = await client.query('SELECT * FROM pg_database WHERE datname = $1', [database]);
  return rows.map(localeOfRow)[0] ?? null;
}
