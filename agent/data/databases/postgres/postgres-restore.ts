/**
 * The one loader of PostgreSQL dumps.
 *
 * A dump's SQL always runs as the database's owner. To create an extension that needs a superuser, it calls a function
 * that exists only during the restore and accepts only the planned names. The restore therefore stays one transaction,
 * and works on servers without pgextwlist.
 */
import { randomBytes, randomInt } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Client } from 'pg';
import { joined } from '../../../../src/lib/collections/peek.ts';
import type { EditEntry } from '../../../../src/data/databases/postgres-archive.ts';
import { isMarkedAsOwn, openDump, SCRIPT_START } from '../../../../src/data/databases/postgres-contents.ts';
import { planHold } from '../../../../src/data/databases/postgres-hold.ts';
import { planLoad } from '../../../../src/data/databases/postgres-load.ts';
import { isRolledBack, withLoadHint } from '../../../../src/data/databases/postgres-load-hint.ts';
import { settingsOf, SHAPE_VALUES, type Setting } from '../../../../src/data/databases/postgres-settings.ts';
import type { Load } from '../../../../src/interfaces/addon-provider.ts';
import { planExtensions, type ServerExtension } from '../../../../src/data/databases/postgres-extensions.ts';
import { localeOfDump } from '../../../../src/data/databases/postgres-locale.ts';
import { withOnlyTables } from '../../../../src/data/databases/postgres-tables.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { adoptLocale, ANY_OBJECT } from './postgres-databases.ts';
import { FILTERED, finishLoad, FOREIGN, PUBLISHED, type Before } from './postgres-finish-load.ts';
import { listed } from '../../../../src/data/databases/listed-tables.ts';
import { lackedTables, mustFit } from './postgres-fit.ts';
import { guardLoad } from './postgres-guard.ts';
import { restoreDatabase, type PostgresPlace } from './postgres-programs.ts';
import { PostgresServer } from './postgres-server.ts';

export type Restore = Load & {
  readonly place: PostgresPlace;
  /** Null if the database is not on the configured server. */
  readonly admin: PostgresServer | null;
};

/** The database before the load, as its owner sees it. */
type Survey = Before & {
  readonly isUtf8: boolean;
  readonly isEmpty: boolean;
  readonly roles: readonly string[];
  /** Each as `SCHEMA.TABLE`. */
  readonly tables: readonly string[];
  readonly extensions: readonly ServerExtension[];
};

const SCRIPTS = join(import.meta.dirname, '../../../../services/postgresql');
const CLEAN_UP_MS = 10_000;
const EXTENSIONS = `SELECT name, superuser AND NOT trusted AS "needsSuperuser",
  CASE pg_has_role(extowner, 'USAGE') WHEN true THEN 'app' WHEN false THEN 'other' END AS owner,
  (requires IS NOT NULL OR extnamespace::regnamespace::text NOT IN ('public', 'pg_catalog')) IS TRUE AS "hasDependencies"
  FROM pg_available_extensions JOIN pg_available_extension_versions USING (name) LEFT JOIN pg_extension ON extname = name
  WHERE version = default_version`;
const SURVEY = `SELECT current_setting('server_encoding') = 'UTF8' AS "isUtf8", NOT EXISTS (${ANY_OBJECT}) AS "isEmpty",
  ARRAY(SELECT rolname::text FROM pg_roles) AS roles,
  ARRAY(SELECT nspname || '.' || relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid >= 16384 AND pg_has_role(relowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
    ORDER BY 1) AS tables,
  (SELECT coalesce(json_agg(e), '[]') FROM (${EXTENSIONS}) e) AS extensions,
  ${FOREIGN} AS foreign, ${FILTERED} AS filtered, ${PUBLISHED} AS published`;

/** @returns what the load has dropped or left out */
export async function restoreAddon(
  restore: Restore,
  dump: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { place, admin, isOwnDump, tables } = restore;
  const { contents, head, tail } = await openDump(tables === undefined ? dump : withOnlyTables(dump, tables));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(async () => void (await tail[Symbol.asyncIterator]().return?.()));
  const isScript =
    restore.resets === true && head.toString('latin1', 0, SCRIPT_START.length) === SCRIPT_START;
  if (!isScript && head.toString('latin1', 0, 5) !== 'PGDMP')
    throw new PlatformError('invalid_params', "The file is not a dump in PostgreSQL's custom format", {
      hint: 'Create one with `pg_dump -Fc`',
    });
  const entries = contents?.entries ?? [];
  const database = place.url.pathname.slice(1);
  // Most restores work even if the administrator's password is outdated.
  const server = await admin?.with(signal, surveyServer).catch((error: unknown) => {
    if (error instanceof PlatformError && error.code === 'invalid_params') return undefined;
    throw error;
  });
  const superuser = server?.isSuper === true ? admin : null;
  const locale = localeOfDump(entries);
  // Before the extensions: once the administrator has created a rejected one, the database is no longer empty.
  if (admin !== null && server !== undefined && locale !== null)
    await adoptLocale(admin, database, locale, signal);
  const asApp = new PostgresServer(place.url.href, (same) => same);
  const survey = await asApp.with(
    signal,
    async (client): Promise<Survey> => (await client.query(SURVEY)).rows[0],
  );
  const isOwn = isOwnDump || isMarkedAsOwn(entries);
  const resets = tables === undefined && (restore.resets ?? isOwn);
  if (!isOwn && contents !== null)
    await asApp.with(signal, (client) => mustFit(client, contents, survey.tables, restore.resets));
  const keepsOthers = !resets && lackedTables(entries, survey.tables).length > 0;
  // The app cannot change pg_catalog, and dumps leave it out.
  const creator = `pg_catalog.kith_create_extension_${randomBytes(8).toString('hex')}`;
  const extensions = planExtensions(entries, survey.extensions, { creator: superuser && creator, isOwnDump });
  const save = survey.isEmpty ? undefined : restore.beforeChange;
  // Only a reset can precede an archive of an unknown format.
  const hold =
    save && (resets || contents !== null) ? planHold(randomInt(2 ** 31), resets ? null : entries) : null;
  if (hold === null) await save?.();
  if (superuser !== null && extensions.delegated.length > 0) {
    const drop = (client: Client) => client.query(`DROP FUNCTION IF EXISTS ${creator}`);
    // A function that stays behind allows only what repeating this restore would.
    cleanUp.defer(
      async () =>
        void (await superuser.inside(database, AbortSignal.timeout(CLEAN_UP_MS), drop).catch(() => null)),
    );
    await superuser.inside(database, signal, (client) => makeCreator(client, creator, extensions.delegated));
  }
  const load = (start: Buffer, drops: 'listed' | 'all' | 'none'): Promise<void> =>
    restoreDatabase(place, joined(start, tail), signal, resets ? drops : 'listed', hold?.first).catch(
      async (error: unknown) => {
        // A script can commit midway, so only an archive is known to have changed nothing.
        if (!isScript && isRolledBack(error)) await restore.afterRollback?.();
        throw withLoadHint(error, resets, entries);
      },
    );
  // The administrator takes none of the app's connections.
  const guard = admin !== null && server !== undefined ? admin : asApp;
  const run: typeof load = (...how) =>
    hold && save
      ? guardLoad({ server: guard, database, hold, save, load: () => load(...how) }, signal)
      : load(...how);
  const finish = (settings: readonly Setting[] | null): Promise<readonly string[]> =>
    finishLoad(
      {
        url: place.url,
        superuser,
        isOwnDump,
        resets,
        keepsOthers,
        settings,
        before: survey,
        entries: isScript ? null : entries,
      },
      signal,
    );
  // An import's script has the plan already, and an unknown format cannot take it.
  if (contents === null || isScript) {
    await run(contents?.edited(extensions.edit) ?? head, 'all');
    const hasSettings = entries.some(({ type }) => type === 'DATABASE PROPERTIES');
    return [
      ...(await droppedTables(asApp, survey.tables, signal)),
      ...(await finish(hasSettings ? settingsOf(entries) : null)),
    ];
  }
  const plan = planLoad(entries, {
    ...survey,
    resets,
    keepsOthers,
    isOwn,
    first: hold?.first ?? '',
    database,
    defaults: server?.defaults ?? [],
  });
  const edit: EditEntry = (entry) => {
    const sql = plan.edit(entry);
    return sql && extensions.edit({ ...entry, ...sql });
  };
  await run(contents.edited(edit, plan.added), 'none');
  return [
    ...(await droppedTables(asApp, survey.tables, signal)),
    ...plan.warnings,
    ...(await finish(plan.settings)),
  ];
}

/** Never fails, because the load is committed. */
async function droppedTables(
  asApp: PostgresServer,
  before: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (before.length === 0) return [];
  const after = await asApp.with(signal, (client) => client.query<Survey>(SURVEY)).catch(() => null);
  const left = new Set(after?.rows[0]?.tables ?? before);
  const dropped = before.filter((table) => !left.has(table));
  return dropped.length === 0 ? [] : [`Dropped the tables that the dump lacks: ${listed(dropped)}`];
}

async function surveyServer(
  client: Client,
): Promise<{ readonly isSuper: boolean; readonly defaults: readonly Setting[] }> {
  const sql = `SELECT rolsuper AS "isSuper", ARRAY(SELECT json_build_object('role', NULL, 'name', name, 'values',
    ARRAY[current_setting(name)]) FROM unnest($1::text[]) name) AS defaults FROM pg_roles WHERE rolname = current_user`;
  return (await client.query(sql, [SHAPE_VALUES])).rows[0];
}

async function makeCreator(client: Client, creator: string, names: readonly string[]): Promise<void> {
  const script = async (name: string) => client.escapeLiteral(await readFile(join(SCRIPTS, name), 'utf8'));
  const body = `BEGIN
    IF wanted IN (${names.map((name) => client.escapeLiteral(name)).join(', ')}) THEN
      EXECUTE replace(${await script('before-extension.sql')}, '@name@', wanted);
      EXECUTE format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I', wanted, target);
      EXECUTE ${await script('after-extension.sql')};
    END IF;
  END`;
  await client.query(`CREATE FUNCTION ${creator}(wanted name, target name) RETURNS void LANGUAGE plpgsql
    SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS ${client.escapeLiteral(body)}`);
}
