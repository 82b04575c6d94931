import type { DumpEntry } from './postgres-archive.ts';

/** From `ALTER DATABASE … SET`, or with a role from `ALTER ROLE … IN DATABASE … SET`. Texts are as in `DumpEntry`. */
export type Setting = {
  readonly role: string | null;
  readonly name: string;
  /** A list, such as a search path, has several. */
  readonly values: readonly string[];
};

/** Matches a name as `pg_dump` writes it. */
export const NAME = '(?:"(?:[^"]|"")*"|[^ \\n",.;]+)';
const VALUE = " ?E?'(?:[^']|'')*'";
const SETTING = new RegExp(
  `^ALTER (?:ROLE (${NAME}) IN )?DATABASE ${NAME} SET "?([\\w.]+)"? TO (${VALUE}(?:, ${VALUE})*);$`,
  'gm',
);
/**
 * A load never sets these. A missing role or library would end every login, a missing access method every CREATE TABLE,
 * and the old database may have been made read-only for the move.
 */
export const LOCKS_OUT =
  /^(role|session_authorization|\w+_preload_libraries|default_table_access_method|default_transaction_read_only)$/i;
/** These change how values are read or computed, as in a materialized view. */
export const SHAPE_VALUES: readonly string[] = [
  'bytea_output',
  'datestyle',
  'default_text_search_config',
  'extra_float_digits',
  'intervalstyle',
  'lc_monetary',
  'lc_numeric',
  'lc_time',
  'timezone',
  'timezone_abbreviations',
];

/** `pg_restore` applies these only to a database that it creates. */
export function settingsOf(entries: readonly DumpEntry[]): readonly Setting[] {
  const sql = entries.find(({ type }) => type === 'DATABASE PROPERTIES')?.create ?? '';
  return [...sql.matchAll(SETTING)].map(([, role, name = '', list = '']) => ({
    role: role === undefined ? null : unquoted(role),
    name,
    values: [...list.matchAll(/(E?)'((?:[^']|'')*)'/g)].map(([, isEscaped, value = '']) =>
      value.replaceAll(isEscaped ? /(['\\])\1/g : /(')'/g, '$1'),
    ),
  }));
}

/** The inverse of `settingsOf`. */
export function settingsSql(settings: readonly Setting[]): string {
  const scope = (role: string | null): string =>
    role === null ? '' : `ROLE "${role.replaceAll('"', '""')}" IN `;
  return settings.map((each) => `ALTER ${scope(each.role)}DATABASE d ${assignment(each)};\n`).join('');
}

/** `SET NAME TO VALUE`, which is safe for any setting that `settingsOf` returns. */
export function assignment({ name, values }: Setting): string {
  return `SET "${name}" TO ${values.map(literal).join(', ')}`;
}

export function unquoted(name: string): string {
  return name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name;
}

export function literal(text: string): string {
  return `E'${text.replaceAll(/['\\]/g, '$&$&')}'`;
}
