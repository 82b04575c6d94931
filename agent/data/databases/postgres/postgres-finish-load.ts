/** After a load has committed, the superuser does what the database's owner may not. What still differs is named. */
import { readable, type DumpEntry } from '../../../../src/data/databases/postgres-archive.ts';
import { labelOf, LOGIN, OWNER } from '../../../../src/data/databases/postgres-load.ts';
import { assignment, LOCKS_OUT, type Setting } from '../../../../src/data/databases/postgres-settings.ts';
import { messageOf } from '../../../../src/errors.ts';
import { findHiddenTable, PostgresServer } from './postgres-server.ts';

export type Before = {
  readonly foreign: readonly string[];
  /** As from `FILTERED`. */
  readonly filtered: readonly { readonly id: string; readonly name: string }[];
  /** The tables in other roles' publications. `add` is null unless the table is published whole, by its own name. */
  readonly published: readonly { readonly table: string; readonly by: string; readonly add: string | null }[];
};

type Loaded = {
  readonly url: URL;
  readonly superuser: PostgresServer | null;
  readonly isOwnDump: boolean;
  readonly resets: boolean;
  readonly keepsOthers: boolean;
  readonly before: Before;
  /** As in `LoadPlan`. Null if unknown. */
  readonly settings: readonly Setting[] | null;
  /** Null for a script. */
  readonly entries: readonly DumpEntry[] | null;
};

type Stored = { readonly role: string | null; readonly name: string; readonly value: string };
type After = Before & { readonly stored: readonly Stored[]; readonly unfilled: readonly string[] };

/** Yields the labels of `labelOf`. Leaves out the parts of extensions and of other objects. */
export const FOREIGN = `ARRAY(SELECT DISTINCT format('%s "%s%s"', kind, nspname || '.', name) FROM (
    SELECT 'function', tableoid, oid, pronamespace, proname, proowner FROM pg_proc
    UNION ALL SELECT 'view', tableoid, oid, relnamespace, relname, relowner FROM pg_class WHERE relkind = 'v'
    UNION ALL SELECT 'type', tableoid, oid, typnamespace, typname, typowner FROM pg_type
    UNION ALL SELECT 'schema', tableoid, oid, 0, nspname, nspowner FROM pg_namespace WHERE nspname !~ '^(pg_|public$)'
    UNION ALL SELECT 'publication', tableoid, oid, 0, pubname, pubowner FROM pg_publication
  ) objects (kind, catalog, id, space, name, owner) LEFT JOIN pg_namespace n ON n.oid = space
  WHERE id >= 16384 AND NOT pg_has_role(owner, 'USAGE') AND coalesce(nspname, '') !~ '^pg_'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = catalog AND objid = id AND deptype IN ('e', 'i')))`;
/** Servers before 15 lack the columns `prqual` and `prattrs`. */
export const PUBLISHED = `ARRAY(SELECT json_build_object('table', name, 'by', pubname, 'add', max(add)) FROM (
    SELECT pubname, format('%I.%I', schemaname, tablename), NULL FROM pg_publication_tables
    UNION ALL SELECT pubname, prrelid::regclass::text, format('ALTER PUBLICATION %I ADD TABLE ONLY %s', pubname, prrelid::regclass)
      FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid
      WHERE coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NULL
  ) tables (pubname, name, add) JOIN pg_publication USING (pubname)
  WHERE NOT puballtables AND NOT pg_has_role(pubowner, 'USAGE') GROUP BY pubname, name)`;
/** The filled materialized views that may read a table with forced row security. What a function reads is unknown. */
export const FILTERED = `ARRAY(WITH RECURSIVE
  forced AS (SELECT tableoid, oid FROM pg_class WHERE relforcerowsecurity AND row_security_active(oid)),
  reading (catalog, id) AS (TABLE forced
    UNION SELECT tableoid, oid FROM pg_proc WHERE oid >= 16384 AND pg_has_role(proowner, 'USAGE') AND EXISTS (TABLE forced)
    UNION SELECT 'pg_class'::regclass::oid, ev_class FROM reading
      JOIN pg_depend ON (refclassid, refobjid, classid) = (catalog, id, 'pg_rewrite'::regclass) JOIN pg_rewrite r ON r.oid = objid)
  SELECT json_build_object('id', oid, 'name', oid::regclass) FROM pg_class
  WHERE relkind = 'm' AND relispopulated AND (tableoid, oid) IN (TABLE reading) ORDER BY oid)`;
const AFTER = `SELECT ${FOREIGN} AS foreign, ${FILTERED} AS filtered, ${PUBLISHED} AS published,
  ARRAY(SELECT json_build_object('role', CASE rolname WHEN session_user THEN '${LOGIN}' WHEN current_user THEN '${OWNER}' END,
      'name', split_part(setting, '=', 1), 'value', substr(setting, strpos(setting, '=') + 1))
    FROM pg_db_role_setting LEFT JOIN pg_roles ON pg_roles.oid = setrole, unnest(setconfig) setting
    WHERE setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())
      AND (setrole = 0 OR rolname IN (session_user, current_user))) AS stored,
  ARRAY(SELECT schemaname || '.' || matviewname FROM pg_matviews WHERE NOT ispopulated) AS unfilled`;
/** The usual prefix of an app's own settings. Any other might configure a library of the server. */
const APP_SETTING = /^app\./;

/** Never fails, because the data is already replaced. @returns warnings */
export async function finishLoad(loaded: Loaded, signal: AbortSignal): Promise<readonly string[]> {
  const { url, superuser, before, entries } = loaded;
  const look = (): Promise<After> =>
    new PostgresServer(url.href, (same) => same).with(
      signal,
      async (client) => (await client.query(AFTER)).rows[0],
    );
  const unpublished = (now: Before): Before['published'] =>
    before.published.filter(
      ({ table, by }) => !now.published.some((each) => each.table === table && each.by === by),
    );
  try {
    let now = await look();
    const changes = [
      ...(loaded.keepsOthers ? [] : settingChanges(loaded, now.stored)),
      ...unpublished(now).flatMap(({ add }) => add ?? []),
    ];
    if (superuser !== null && changes.length > 0) {
      await superuser.inside(url.pathname.slice(1), signal, async (client) => {
        for (const change of changes) await client.query(change).catch(() => null);
      });
      now = await look();
    }
    const dumped = new Set(entries?.map(labelOf));
    const { lacking, extra } = compareSettings(loaded, now.stored);
    const hidden = superuser === null ? await findHiddenTable(url, signal) : undefined;
    return [
      ...lacking.map((setting) => describeLacking(setting, loaded)),
      ...extra.map(
        ({ name }) => `Kept the setting ${name}, which the dump lacks. Only a superuser can reset it`,
      ),
      ...now.unfilled
        .filter((name) => entries === null || dumped.has(`materialized view data "${name}"`))
        .map(
          (name) =>
            `The materialized view "${name}" cannot be read until the app runs REFRESH MATERIALIZED VIEW`,
        ),
      ...now.filtered
        .filter(({ id }) => !before.filtered.some((kept) => kept.id === id))
        .map(
          ({ name }) =>
            `The materialized view ${name} may lack rows, because row security applied when it was filled. In a session that sees the rows, run: REFRESH MATERIALIZED VIEW ${name}`,
        ),
      ...now.foreign
        .filter((label) => dumped.has(label) && !/^(schema|publication) /.test(label))
        .map((label) => `Kept the present ${label}, because another role owns it`),
      ...before.foreign
        .filter((label) => !now.foreign.includes(label))
        .map(
          (label) =>
            `Dropped another role's ${label} with the objects that it used${dumped.has(label) ? '. If the app could create it again, the app owns it now' : ''}`,
        ),
      ...unpublished(now).map(
        ({ table, by }) => `The publication "${by}" of another role has lost the table ${table}`,
      ),
      ...(hidden === undefined
        ? []
        : [`${hidden} forces row security, so backups fail unless Kith's role on the server has BYPASSRLS`]),
    ];
  } catch (error) {
    return [`The data is restored, but settings and publications may be incomplete. ${messageOf(error)}`];
  }
}

function compareSettings(
  { settings, resets }: Loaded,
  stored: readonly Stored[],
): { readonly lacking: readonly Setting[]; readonly extra: readonly Stored[] } {
  const keyOf = ({ role, name }: Setting | Stored): string => `${role} ${name.toLowerCase()}`;
  const wanted = new Map(
    settings?.map((each) => [keyOf(each), { ...each, values: each.values.map(readable) }]),
  );
  const present = new Map(stored.map((each) => [keyOf(each), each.value]));
  // The server quotes the items of a list where needed.
  const isSame = ({ values }: Setting, value: string | undefined): boolean =>
    value === values.join(', ') ||
    (value?.replaceAll('"', '') === values.join(', ').replaceAll('"', '') &&
      (values.length > 1 || value.startsWith('"')));
  return {
    lacking: [...wanted.values()].filter((each) => !isSame(each, present.get(keyOf(each)))),
    extra: resets && settings !== null ? stored.filter((each) => !wanted.has(keyOf(each))) : [],
  };
}

/** Changes only settings that are harmless, or those of a dump that Kith has kept. An administrator's later limits stay. */
function settingChanges(loaded: Loaded, stored: readonly Stored[]): readonly string[] {
  const { url, isOwnDump } = loaded;
  const quoted = (name: string): string => `"${decodeURIComponent(name).replaceAll('"', '""')}"`;
  const database = quoted(url.pathname.slice(1));
  const scopes = new Map([
    [null, ''],
    [OWNER, `ROLE ${database} IN `],
    [LOGIN, `ROLE ${quoted(url.username)} IN `],
  ]);
  const alter = ({ role, name }: Setting | Stored, change: string): readonly string[] =>
    scopes.has(role) && !LOCKS_OUT.test(name) && (isOwnDump || APP_SETTING.test(name))
      ? [`ALTER ${scopes.get(role)}DATABASE ${database} ${change}`]
      : [];
  const { lacking, extra } = compareSettings(loaded, stored);
  return [
    ...lacking.flatMap((each) => alter(each, assignment(each))),
    ...extra
      .filter(({ name }) => /^\w+(\.\w+)+$/.test(name))
      .flatMap((each) => alter(each, `RESET "${each.name}"`)),
  ];
}

function describeLacking({ role, name }: Setting, { keepsOthers }: Loaded): string {
  if (role !== null && role !== OWNER && role !== LOGIN)
    return `Left out the setting ${name} of the role "${readable(role)}"`;
  if (keepsOthers) return `Left out the setting ${name}, because it would also apply to the kept tables`;
  return `Left out the setting ${name}, which ${LOCKS_OUT.test(name) ? 'could lock the app out' : 'the server refused'}`;
}
