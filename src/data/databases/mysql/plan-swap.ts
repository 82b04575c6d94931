/* Decides what a loaded dump replaces in a database. */
import { PlatformError } from '../../../errors.ts';
import { listed } from '../listed-tables.ts';
import { quoteName } from './sql-text.ts';
import type { StoredObject } from './stored-objects.ts';

export type Contents = {
  /** Includes sequences. */
  readonly tables: readonly { readonly name: string; readonly type: string; readonly engine: string }[];
  /** In an order in which they can be created. */
  readonly objects: readonly StoredObject[];
  /** Views that select from something that no longer exists, so that nobody could create them again. */
  readonly brokenViews: readonly string[];
};

export type Swap = {
  /** The tables that leave the database. */
  readonly outgoing: readonly string[];
  readonly incoming: readonly string[];
  /** The tables of which the dump has nothing. */
  readonly lacked: readonly string[];
  /** These stand in the way of the tables' move, and return if it fails. */
  readonly droppedBefore: readonly StoredObject[];
  readonly droppedAfter: readonly Pick<StoredObject, 'type' | 'name'>[];
};

/** @throws PlatformError if a trigger of the dump would take the name of one that stays */
export function planSwap(present: Contents, loaded: Contents, resets: boolean): Swap {
  const incoming = loaded.tables.map(({ name }) => name);
  const views = loaded.objects.filter(({ type }) => type === 'VIEW');
  const taken = new Set([...incoming, ...views.map(({ name }) => name)]);
  const tables = present.tables.map(({ name }) => name);
  const outgoing = new Set(tables.filter((name) => resets || taken.has(name)));
  const isInTheWay = ({ type, name, table }: StoredObject): boolean =>
    table === null ? type === 'VIEW' && incoming.includes(name) : outgoing.has(table);
  const staying = present.objects.filter((object) => !isInTheWay(object));
  const clash = staying.find(
    ({ table, name }) =>
      table !== null && loaded.objects.some((each) => each.table !== null && each.name === name),
  );
  if (clash !== undefined)
    throw new PlatformError(
      'invalid_params',
      `The dump has a trigger ${JSON.stringify(clash.name)}, and so has the table ${JSON.stringify(clash.table)} that stays`,
      { hint: 'Nothing was changed. Drop that trigger first' },
    );
  const broken = present.brokenViews.map((name) => ({ type: 'VIEW', name }));
  return {
    outgoing: [...outgoing],
    incoming,
    lacked: tables.filter((name) => !taken.has(name)),
    droppedBefore: present.objects.filter(isInTheWay),
    droppedAfter: resets ? [...staying, ...broken] : [],
  };
}

/** One statement, so that the app sees either all old tables or all new ones. */
export function renameSql(
  { outgoing, incoming }: Swap,
  databases: { readonly own: string; readonly loaded: string; readonly replaced: string },
): string {
  const move = (from: string, to: string) => (table: string) =>
    `${quoteName(from)}.${quoteName(table)} TO ${quoteName(to)}.${quoteName(table)}`;
  const { own, loaded, replaced } = databases;
  const moves = [...outgoing.map(move(own, replaced)), ...incoming.map(move(loaded, own))];
  return moves.length === 0 ? '' : `RENAME TABLE ${moves.join(', ')};\n`;
}

/**
 * Stops a foreign dump that would drop or empty tables without the user's word.
 * @param emptied the tables with rows that a dump without any rows would replace
 */
export function mustBeMeant(lacked: readonly string[], emptied: readonly string[]): void {
  if (emptied.length > 0)
    throw new PlatformError(
      'confirmation_required',
      `The dump has no rows, so it would drop those of these tables: ${listed(emptied)}`,
      {
        hint: 'Nothing was changed. To keep the rows, dump again without `--no-data`. To drop them, empty the tables first, or add --reset to drop everything',
      },
    );
  if (lacked.length > 0)
    throw new PlatformError(
      'confirmation_required',
      `The database has tables that the dump lacks: ${listed(lacked)}`,
      {
        hint: 'Nothing was changed. Add --keep-others to keep them, or --reset to drop them',
      },
    );
}

/**
 * Points foreign keys at the table of the same name in their own database.
 * @param columns one row for each column of a key, in order: table, key, column, parent, its column, and both rules
 */
export function repointSql(database: string, columns: readonly (readonly string[])[]): string {
  const keys = Map.groupBy(columns, ([table, key]) => JSON.stringify([table, key]));
  const statements = keys.values().map((rows) => {
    const [table = '', key = '', , parent = '', , onUpdate, onDelete] = rows[0] ?? [];
    const list = (at: number): string => rows.map((row) => quoteName(row[at] ?? '')).join(', ');
    const alter = `ALTER TABLE ${quoteName(database)}.${quoteName(table)}`;
    // MariaDB cannot drop and add the same name in one statement.
    return `${alter} DROP FOREIGN KEY ${quoteName(key)};
${alter} ADD CONSTRAINT ${quoteName(key)} FOREIGN KEY (${list(2)})
  REFERENCES ${quoteName(database)}.${quoteName(parent)} (${list(4)}) ON UPDATE ${onUpdate} ON DELETE ${onDelete};\n`;
  });
  return [...statements].join('');
}
