/*
 * What a load does besides running the dump's SQL. The plan is written into the archive's table of contents, so it runs
 * in the dump's own transaction, whether `pg_restore` loads the archive or turns it into a script.
 */
import { readable, type DumpEntry, type EditEntry, type NewEntry } from './postgres-archive.ts';
import { RESET } from './postgres-contents.ts';
import { planDependents } from './postgres-dependents.ts';
import {
  assignment,
  literal,
  LOCKS_OUT,
  NAME,
  settingsOf,
  SHAPE_VALUES,
  unquoted,
  type Setting,
} from './postgres-settings.ts';

export type LoadTarget = {
  /** Drops everything first. Otherwise `pg_restore --clean` must drop what the dump has. */
  readonly resets: boolean;
  /** Tables that the dump lacks stay. So do the database's settings, of which any might hide those tables or their rows. */
  readonly keepsOthers?: boolean;
  /** Whether Kith made the dump. */
  readonly isOwn: boolean;
  readonly isUtf8: boolean;
  /** The roles that the server has. */
  readonly roles: readonly string[];
  /** The database's name, with which the names of its logins begin. */
  readonly database: string;
  /** The server's values of `SHAPE_VALUES`. The load's session starts with the database's present ones. */
  readonly defaults: readonly Setting[];
  /** What other roles own in the database, each as `labelOf` names it. */
  readonly foreign: readonly string[];
  /** SQL that precedes all other. */
  readonly first?: string;
};

export type LoadPlan = {
  readonly edit: EditEntry;
  readonly added: readonly NewEntry[];
  /** The dump's settings, with the app's roles as `OWNER` and `LOGIN`. The load skips those that the app may not set. */
  readonly settings: readonly Setting[];
  /** What the load leaves out. */
  readonly warnings: readonly string[];
};

/** A target of which nothing is known yet. */
export const ANY_TARGET = { isUtf8: true, roles: [], database: '', defaults: [], foreign: [] } as const;
export const OWNER = 'CURRENT_USER';
export const LOGIN = 'SESSION_USER';

/** A table takes its partitions along, also those that the dump lacks. `MUST_HAVE_KEPT` notices that. */
const KEEP = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE; SET lock_timeout = '2min'; SET search_path = '';
SELECT set_config('kith.partitions', ARRAY(SELECT oid::regclass FROM pg_class WHERE relispartition AND relkind IN ('r', 'p', 'f'))::text, true);\n`;
const MUST_HAVE_KEPT = `DO $$ DECLARE lost text; BEGIN
  SELECT name INTO lost FROM unnest(current_setting('kith.partitions')::text[]) name WHERE to_regclass(name) IS NULL;
  IF FOUND THEN RAISE 'cannot drop the parent of %, a partition that the dump lacks', lost; END IF;
END $$;\n`;
/** Without statistics, the first queries would get bad plans. */
const ANALYZE = `DO $$ DECLARE relation regclass; BEGIN
  FOR relation IN SELECT oid FROM pg_class WHERE relkind IN ('r', 'p', 'm') AND relpersistence <> 't' AND oid >= 16384
    AND pg_has_role(relowner, 'USAGE') AND pg_stat_get_last_analyze_time(oid) IS NULL AND pg_stat_get_last_autoanalyze_time(oid) IS NULL
  LOOP BEGIN EXECUTE format('ANALYZE %s', relation); EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP;
END $$;\n`;

/**
 * Since PostgreSQL 17, CREATE INDEX, REFRESH and ANALYZE ignore the search path. So the app's functions carry it until
 * `UNPIN` restores their definitions.
 */
const PIN = `DO $$ DECLARE pinned regprocedure; BEGIN
  PERFORM set_config('kith.pinned', ARRAY(SELECT oid FROM pg_proc WHERE current_setting('server_version_num')::int >= 170000
    AND prokind = 'f' AND oid >= 16384 AND pg_get_userbyid(proowner) = current_user
    AND prolang NOT IN (SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal'))
    AND NOT EXISTS (SELECT FROM unnest(proconfig) setting WHERE starts_with(setting, 'search_path=')))::text, true);
  FOREACH pinned IN ARRAY current_setting('kith.pinned')::oid[]
  LOOP EXECUTE format('ALTER FUNCTION %s SET search_path FROM CURRENT', pinned); END LOOP;
END $$;\n`;
const UNPIN = `DO $$ DECLARE pinned regprocedure; BEGIN
  FOREACH pinned IN ARRAY current_setting('kith.pinned')::oid[]
  LOOP EXECUTE format('ALTER FUNCTION %s RESET search_path', pinned); END LOOP;
END $$;\n`;
const RUNS_FUNCTIONS = /^(CONSTRAINT|INDEX|MATERIALIZED VIEW DATA)$/;
const IS_THERE =
  'duplicate_function OR duplicate_table OR duplicate_object OR duplicate_schema OR insufficient_privilege';

const ADDON_DATABASE = /^kith_[0-9a-f]{32}$/;
const HEROKU_SCHEMA = '_heroku';
const POLICY_ROLES = new RegExp(
  `^(CREATE POLICY ${NAME} ON (?:${NAME}\\.)?${NAME}(?: AS \\w+)?(?: FOR \\w+)? TO )(${NAME}(?:, ${NAME})*)`,
);

/** @param more settings that the source had from elsewhere, such as a role */
export function planLoad(
  entries: readonly DumpEntry[],
  target: LoadTarget,
  more: readonly Setting[] = [],
): LoadPlan {
  const source = sourceOf(entries);
  const warnings: string[] = [];
  const changed = new Map<DumpEntry, ReturnType<EditEntry>>();
  const leftOut = new Set<number>();
  const foreign = new Set<number>();
  let isPinned = false;
  for (const entry of entries) {
    const isPart = (whole: ReadonlySet<number>): boolean =>
      /^(COMMENT|PUBLICATION .*)$/.test(entry.type) && entry.needs.some((id) => whole.has(id));
    const isForeign =
      target.foreign.includes(labelOf(entry)) || (entry.type === 'COMMENT' && isPart(foreign));
    let sql = isPart(leftOut)
      ? null
      : isForeign
        ? unlessThere(entry, source)
        : adapt(entry, source, target, (warning) => warnings.push(readable(warning)));
    if (sql === null) leftOut.add(entry.id);
    else if (isForeign) foreign.add(entry.id);
    else if (!isPinned && RUNS_FUNCTIONS.test(entry.type)) {
      sql = { ...sql, create: PIN + sql.create };
      isPinned = true;
    }
    changed.set(entry, sql);
  }
  // A foreign app's settings go to the database, where they outlast a rotation of the login.
  const roleHere = (role: string | null): string | null => {
    if (role === source.owner) return source.addon === null ? null : OWNER;
    return role !== null && loginOf(role, source) !== null ? LOGIN : role;
  };
  const all = settingsOf(entries).toSorted((a, b) => Number(a.role !== null) - Number(b.role !== null));
  const given = [...all.map((each) => ({ ...each, role: roleHere(each.role) })), ...more];
  const hasUserSchema =
    source.owner !== target.database &&
    entries.some(({ schema }) => schema !== '' && schema === source.owner);
  const settings = hasUserSchema ? withUserSchema(given, source.owner) : given;
  const of = (wanted: string | null): readonly Setting[] =>
    settings.filter(({ role, name }) => role === wanted && !LOCKS_OUT.test(name));
  const ofSession = [...(target.resets ? target.defaults : []), ...of(null), ...of(LOGIN)];
  // Functions in indexes, checks and materialized views often name objects without their schema.
  const path = ofSession.findLast(({ name }) => name === 'search_path');
  const kept = target.resets ? null : planDependents(entries);
  const first = [
    target.first ?? '',
    target.resets ? RESET : KEEP,
    ...ofSession
      .filter(({ name }) => name.includes('.') || SHAPE_VALUES.includes(name.toLowerCase()))
      .map((setting) => tried(literal(assignment(setting)), 'OTHERS')),
    kept?.detach ?? '',
    `${path === undefined ? 'SET search_path = public' : assignment(path)};\n`,
  ];
  const last = [
    'SET client_min_messages = error;\n',
    // The kept materialized views are filled with the database's own settings.
    ...(target.keepsOthers ? ['search_path', ...ofSession.map(({ name }) => name)] : []).map((name) =>
      tried(literal(`RESET "${name}"`), 'OTHERS'),
    ),
    kept === null ? '' : MUST_HAVE_KEPT + kept.refresh,
    ANALYZE,
    isPinned ? UNPIN : '',
    alter('DATABASE', of(null), target),
    alter(`ROLE ${OWNER} IN DATABASE`, of(OWNER), target),
    `SET LOCAL ROLE NONE;\n${alter(`ROLE ${LOGIN} IN DATABASE`, of(LOGIN), target)}RESET ROLE;\n`,
  ];
  return {
    edit: (entry) => changed.get(entry) ?? null,
    // `pg_restore` runs the first type before any drop, and the last in its last pass.
    added: [
      { type: 'SEARCHPATH', create: first.join('') },
      { type: 'DEPENDENTS', create: kept?.attach ?? '' },
      { type: 'MATERIALIZED VIEW DATA', create: last.join('') },
    ],
    settings,
    warnings,
  };
}

/** `$user` in a search path meant the schema that has the old role's name. The default path begins with it. */
function withUserSchema(settings: readonly Setting[], schema: string): readonly Setting[] {
  const hasPath = settings.some(({ role, name }) => role === null && name === 'search_path');
  const usual: Setting = { role: null, name: 'search_path', values: ['$user', 'public'] };
  return [...(hasPath ? [] : [usual]), ...settings].map((setting) =>
    setting.name === 'search_path'
      ? { ...setting, values: setting.values.map((value) => (value === '$user' ? schema : value)) }
      : setting,
  );
}

/** Such as `function "public.touch"`. Overloaded functions share a label. */
export function labelOf({ type, schema, name }: DumpEntry): string {
  const isRoutine = /^(FUNCTION|PROCEDURE|AGGREGATE)$/.test(type);
  const kind = isRoutine ? 'function' : type === 'DOMAIN' ? 'type' : type.toLowerCase();
  return readable(`${kind} "${schema && `${schema}.`}${isRoutine ? name.split('(', 1)[0] : name}"`);
}

/** Another role's object stays, unless it goes with an object of the app that it depends on. A publication never does. */
function unlessThere({ type, owner, create, drop }: DumpEntry, source: Source): ReturnType<EditEntry> {
  if (type === 'PUBLICATION') return null;
  // With --no-owner, pg_restore ignores the SQL of the type SCHEMA and writes its own.
  if (type === 'SCHEMA') return { type: 'KEPT SCHEMA', create: '', drop: '' };
  // The app may have an overloaded function of that name.
  return { type, create: tried(literal(create), IS_THERE), drop: owner === source.owner ? drop : '' };
}

type Source = {
  /** The name of the database and its owner, if it was an add-on of Kith. */
  readonly addon: string | null;
  /** The role that the app acted as. Of a foreign database, the one that owns the most tables. */
  readonly owner: string;
  readonly forcesRowSecurity: boolean;
  readonly hasPartitions: boolean;
};

function sourceOf(entries: readonly DumpEntry[]): Source {
  const database = entries.find(({ type }) => type === 'DATABASE');
  const addon = database !== undefined && ADDON_DATABASE.test(database.name) ? database.name : null;
  const tables = entries.filter(({ type }) => type === 'TABLE');
  const owners = [...Map.groupBy(tables, ({ owner }) => owner)].sort(([, a], [, b]) => b.length - a.length);
  return {
    addon,
    owner: addon ?? owners[0]?.[0] ?? database?.owner ?? '',
    forcesRowSecurity: tables.some(({ create }) => create.includes(' FORCE ROW LEVEL SECURITY;')),
    hasPartitions: tables.some(({ create }) => create.includes('\nPARTITION BY ')),
  };
}

/** The end of the role's name, if it is a login of the dumped add-on. */
function loginOf(role: string, { addon }: Source): string | null {
  return addon !== null && role.startsWith(`${addon}_`) ? role.slice(addon.length) : null;
}

function adapt(
  entry: DumpEntry,
  source: Source,
  target: LoadTarget,
  warn: (warning: string) => void,
): ReturnType<EditEntry> {
  const { type, name, create } = entry;
  if (type === 'SEARCHPATH' || isHerokus(entry) || isPresent(entry)) return null;
  if (needsSuperuser(entry)) {
    warn(`Left out the ${type.toLowerCase()} "${name}", because it needs a superuser`);
    return null;
  }
  if (type === 'ENCODING' && target.isUtf8) return { ...entry, create: encodingOf(create, target) };
  if (type === 'POLICY') return adaptPolicy(entry, source, target, warn);
  // `pg_restore` turns row security off, which fails for a forced policy. The view stays empty if the policy needs
  // something that only the app's sessions have.
  if (type === 'MATERIALIZED VIEW DATA' && source.forcesRowSecurity) {
    const errors =
      'undefined_object OR data_exception OR raise_exception OR object_not_in_prerequisite_state';
    return { ...entry, create: `SET row_security = on;\n${tried(literal(create), errors)}` };
  }
  // A partition's key cannot be dropped by itself, and goes with its table anyway.
  if ((type === 'CONSTRAINT' || type === 'INDEX') && source.hasPartitions) return { ...entry, drop: '' };
  return entry;
}

/**
 * COPY checks text only against the client's encoding, and SQL_ASCII allows any byte. So a foreign dump must prove to
 * be UTF-8, whereas Kith's own returns every byte that the database had.
 */
function encodingOf(create: string, { isOwn }: LoadTarget): string {
  return isOwn ? create.replace("'UTF8'", "'SQL_ASCII'") : create.replace("'SQL_ASCII'", "'UTF8'");
}

/** The app's roles become this database's. A policy for no known role would apply to nobody. */
function adaptPolicy(
  entry: DumpEntry,
  source: Source,
  { roles, database }: LoadTarget,
  warn: (warning: string) => void,
): ReturnType<EditEntry> {
  const [whole, start = '', list = ''] = POLICY_ROLES.exec(entry.create) ?? [];
  if (whole === undefined) return entry;
  const kept = [...list.matchAll(new RegExp(NAME, 'g'))].flatMap(([written]) => {
    const role = unquoted(written);
    if (role === source.owner) return 'CURRENT_USER';
    const login = loginOf(role, source);
    if (login !== null) return roles.includes(database + login) ? database + login : 'SESSION_USER';
    if (roles.includes(readable(role))) return written;
    warn(`Left out the policy "${entry.name}" for the role "${role}", which the server lacks`);
    return [];
  });
  if (kept.length === 0) return null;
  return { ...entry, create: start + kept.join(', ') + entry.create.slice(whole.length) };
}

/** Every database has these, or the app may not comment on them. */
function isPresent({ type, name }: DumpEntry): boolean {
  if (type === 'COMMENT') return name === 'SCHEMA public' || name.startsWith('EXTENSION ');
  return (type === 'SCHEMA' && name === 'public') || (type === 'EXTENSION' && name === 'plpgsql');
}

function needsSuperuser({ type, create }: DumpEntry): boolean {
  if (type === 'PUBLICATION') return new RegExp(`^CREATE PUBLICATION ${NAME} FOR ALL `).test(create);
  return /^(EVENT TRIGGER|SUBSCRIPTION.*|PUBLICATION TABLES IN SCHEMA)$/.test(type);
}

/** Heroku watches extensions with event triggers. */
function isHerokus({ type, name, schema, create }: DumpEntry): boolean {
  if (type === 'EVENT TRIGGER') return create.replaceAll('"', '').includes(` ${HEROKU_SCHEMA}.`);
  return (type === 'SCHEMA' ? name : schema) === HEROKU_SCHEMA;
}

/** This server may not know a setting, or may reserve it for superusers. */
function alter(what: string, settings: readonly Setting[], { resets, keepsOthers }: LoadTarget): string {
  if (keepsOthers) return '';
  return [...(resets ? ['RESET ALL'] : []), ...settings.map(assignment)]
    .map((change) => tried(`format('ALTER ${what} %I ', current_database()) || ${literal(change)}`, 'OTHERS'))
    .join('');
}

/** @param statement an expression that yields SQL */
function tried(statement: string, errors: string): string {
  return `DO ${literal(`BEGIN EXECUTE ${statement}; EXCEPTION WHEN ${errors} THEN NULL; END`)};\n`;
}
