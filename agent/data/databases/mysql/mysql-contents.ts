import type { Contents } from '../../../../src/data/databases/mysql/plan-swap.ts';
import { quoteName, quoteText } from '../../../../src/data/databases/mysql/sql-text.ts';
import { inViewOrder, parseObject } from '../../../../src/data/databases/mysql/stored-objects.ts';
import type { MysqlSession, Rows } from './mysql-session.ts';

export async function readTables(
  session: MysqlSession,
  database: string,
  signal: AbortSignal,
): Promise<Contents['tables']> {
  const rows = await session.query(
    `SELECT table_name, table_type, engine FROM information_schema.tables
     WHERE table_schema = ${quoteText(database)} AND table_type NOT IN ('VIEW', 'TEMPORARY') ORDER BY 1;`,
    signal,
  );
  return rows.map(([name = '', type = '', engine = '']) => ({ name, type, engine }));
}

/** Also makes it the session's database. */
export async function readContents(
  session: MysqlSession,
  database: string,
  signal: AbortSignal,
): Promise<Contents> {
  const schema = quoteText(database);
  const ask = (sql: string): Promise<Rows> => session.query(sql, signal);
  await ask(`USE ${quoteName(database)};`);
  const tables = await readTables(session, database, signal);
  // Asking for the rows makes the server open each view. If it cannot, the error replaces the comment "VIEW".
  const opened = await ask(`SELECT table_name, table_comment, table_rows FROM information_schema.tables
    WHERE table_schema = ${schema} AND table_type = 'VIEW';`);
  const brokenViews = opened.flatMap(([name = '', comment]) => (comment === 'VIEW' ? [] : name));
  const views = (
    await ask(
      `SELECT table_name, view_definition FROM information_schema.views WHERE table_schema = ${schema};`,
    )
  )
    .map(([name = '', definition = '']) => ({ name, definition }))
    .filter(({ name }) => !brokenViews.includes(name));
  // Views may call functions. Triggers of the same event run in the order of their creation.
  const routines = await ask(`SELECT routine_type, routine_name FROM information_schema.routines
    WHERE routine_schema = ${schema} ORDER BY CAST(routine_type AS CHAR), 2;`);
  const others =
    await ask(`SELECT 'TRIGGER', trigger_name, event_object_table FROM information_schema.triggers
    WHERE trigger_schema = ${schema} ORDER BY 3, action_order;
    SELECT 'EVENT', event_name FROM information_schema.events WHERE event_schema = ${schema} ORDER BY 2;`);
  const listed = [
    ...routines,
    ...inViewOrder(views, database).map(({ name }) => ['VIEW', name]),
    ...others,
  ].map(([type = '', name = '', table = null]) => ({ type, name, table }));
  const shown = await ask(
    listed.map(({ type, name }) => `SHOW CREATE ${type} ${quoteName(name)};`).join('\n'),
  );
  // Before a column, the database's name could also mean a table.
  const qualifier = [...tables, ...views].some(({ name }) => name === database) ? null : database;
  return {
    tables,
    brokenViews,
    objects: listed.map((each, at) => parseObject(each, shown[at] ?? [], qualifier)),
  };
}
