/* Views, triggers, routines and events. Neither a dump nor a move to another database may keep their definer. */
import { quoteName, quoteText } from './sql-text.ts';

export type StoredObject = {
  /** As in SQL: `VIEW`, `TRIGGER`, `FUNCTION`, `PROCEDURE`, `PACKAGE`, `PACKAGE BODY` or `EVENT`. */
  readonly type: string;
  readonly name: string;
  /** The table of a trigger. */
  readonly table: string | null;
  /** Its CREATE statement, without a definer. */
  readonly sql: string;
  /** The session's settings when it was created, which decide what its text means. */
  readonly settings: Readonly<Record<string, string>>;
};

const NAME = '(?:`(?:[^`]|``)*`|"(?:[^"]|"")*"|\\w+)';
const DEFINER = new RegExp(`^(CREATE(?: ALGORITHM=\\w+)?) DEFINER=${NAME}(?:@${NAME})?`);
const SETTINGS = ['sql_mode', 'collation_connection', 'time_zone'];

/**
 * @param row the result of SHOW CREATE
 * @param database is removed from qualified names, unless it is null
 */
export function parseObject(
  listed: Pick<StoredObject, 'type' | 'name' | 'table'>,
  row: readonly string[],
  database: string | null,
): StoredObject {
  // Views have no mode, and only events have a time zone.
  const fields = row.slice(1);
  const mode = listed.type === 'VIEW' ? '' : (fields.shift() ?? '');
  const zone = listed.type === 'EVENT' ? { time_zone: fields.shift() ?? 'SYSTEM' } : {};
  const [created = '', , collation = ''] = fields;
  const sql = created.replace(DEFINER, '$1');
  // MySQL 8 rejects this mode, which affects only GRANT.
  const modes = mode.split(',').filter((each) => each !== 'NO_AUTO_CREATE_USER');
  return {
    ...listed,
    sql: database === null ? sql : unqualified(sql, database),
    settings: { sql_mode: modes.join(','), collation_connection: collation, ...zone },
  };
}

/** The server keeps a trigger's head as it was typed. Elsewhere, a name without quotes could be part of a text. */
function unqualified(sql: string, database: string): string {
  return sql
    .replaceAll(`${quoteName(database)}.`, '')
    .replace(/^CREATE\s+TRIGGER\s.*?\sFOR\s+EACH\s+ROW/is, (head) => head.replaceAll(` ${database}.`, ' '));
}

/** Puts each view after those that it selects from. */
export function inViewOrder<View extends { readonly name: string; readonly definition: string }>(
  views: readonly View[],
  database: string,
): readonly View[] {
  const ordered: View[] = [];
  const seen = new Set<View>();
  const visit = (view: View): void => {
    if (seen.has(view)) return;
    seen.add(view);
    for (const other of views)
      if (view.definition.includes(`${quoteName(database)}.${quoteName(other.name)}`)) visit(other);
    ordered.push(view);
  };
  for (const view of views) visit(view);
  return ordered;
}

export function dropSql({ type, name }: Pick<StoredObject, 'type' | 'name'>): string {
  return `DROP ${type} IF EXISTS ${quoteName(name)};\n`;
}

/** A script for the client that replaces these objects in the current database. Its user becomes their definer. */
export function objectsScript(objects: readonly StoredObject[]): string {
  if (objects.length === 0) return '';
  const set = (pairs: readonly string[]): string => `SET ${pairs.join(', ')};\n`;
  const created = objects.map((object) => {
    const settings = Object.entries(object.settings).map(([name, value]) => `${name} = ${quoteText(value)}`);
    // A body may end with a comment, which would hide a delimiter on the same line.
    const sql =
      object.type === 'VIEW' ? `${object.sql};\n` : `DELIMITER ;;\n${object.sql}\n;;\nDELIMITER ;\n`;
    return `\n${set(settings)}${dropSql(object)}${sql}`;
  });
  return [
    `\nSET NAMES utf8mb4;\n${set(SETTINGS.map((name) => `@kith_${name} = @@${name}`))}`,
    ...created,
    `\n${set(SETTINGS.map((name) => `${name} = @kith_${name}`))}`,
  ].join('');
}
