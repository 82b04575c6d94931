/*
 * With the root password, an image's server gets the add-ons' loader, which changes nothing until the whole dump has run.
 * Without it, only the app's own database is within reach. The dump then runs there, and a failure puts back a saved dump.
 */
import { unpacked } from '../../../../outside/unpacked.ts';
import { alteredRows, SHOW_WARNINGS } from '../../../../src/data/databases/mysql/altered-rows.ts';
import { mustBeMeant } from '../../../../src/data/databases/mysql/plan-swap.ts';
import { checkDump, readDump } from '../../../../src/data/databases/mysql/read-dump.ts';
import { noTables } from '../../../../src/data/databases/mysql/refusal.ts';
import { dropSql } from '../../../../src/data/databases/mysql/stored-objects.ts';
import { parseTarget, TARGET_SQL } from '../../../../src/data/databases/mysql/target.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import { readContents } from '../mysql/mysql-contents.ts';
import { loadDatabase } from '../mysql/mysql-load.ts';
import { CLIENT_ARGS, MysqlSession, type MysqlTools } from '../mysql/mysql-session.ts';
import type { DatabaseLoad } from './load-types.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** With a binary log, which is MySQL 8's default, only an administrator may create triggers and functions. */
const DISTRUSTS = 'SELECT @@log_bin AND NOT @@log_bin_trust_function_creators;';
const FINISH_MS = 60_000;

/** @returns warnings */
export function loadMysql(load: DatabaseLoad): Promise<readonly string[]> {
  const { dyno, survey } = load;
  const tools: MysqlTools = {
    start(args, login) {
      // The dyno can also read a password that Kith does not know.
      if (login === null || login.user === dyno.server.login.user)
        return dyno.start('client', '', [login === null && survey.isAdmin ? 'admin' : 'app', ...args]);
      return dyno.start('client', '', ['given', ...args], {
        KITH_USER: login.user,
        KITH_PASSWORD: login.password,
      });
    },
  };
  return survey.isAdmin ? loadAsAdmin(load, tools) : loadInPlace(load, tools);
}

async function loadAsAdmin(load: DatabaseLoad, tools: MysqlTools): Promise<readonly string[]> {
  const { dyno, database, tables, reset, isSelection, save } = load;
  const { login } = dyno.server;
  await using cleanUp = new AsyncDisposableStack();
  const session = cleanUp.use(await MysqlSession.open(tools, dyno.signal));
  if ((await session.query(DISTRUSTS, dyno.signal))[0]?.[0] === '1') {
    const trust = (isOn: boolean): Promise<unknown> =>
      session.query(`SET GLOBAL log_bin_trust_function_creators = ${isOn};`, AbortSignal.timeout(FINISH_MS));
    await trust(true);
    // A restart ends it too.
    cleanUp.defer(async () => void (await trust(false).catch(() => null)));
  }
  const owner =
    login.user !== 'root' && database === login.database ? { user: login.user, password: '' } : null;
  const how = {
    resets: reset,
    isOwnDump: isSelection,
    beforeChange: save,
    ...(tables.length > 0 && { tables }),
  };
  return await loadDatabase({ tools, database, owner, ...how }, load.read(), dyno.signal);
}

async function loadInPlace(load: DatabaseLoad, tools: MysqlTools): Promise<readonly string[]> {
  const { dyno, database, reset } = load;
  const { signal } = dyno;
  const only = load.tables.length > 0 ? { tables: load.tables } : {};
  using session = await MysqlSession.open(tools, signal);
  const target = parseTarget(await session.query(TARGET_SQL, signal));
  const before = await readContents(session, database, signal);
  const names = before.tables.map(({ name }) => name);
  // Each reading of a copy starts its server again.
  if (!load.isSelection || 'tables' in only) await mustFit(load, names);
  const isStored = before.objects.some(({ type }) => type === 'TRIGGER' || type === 'FUNCTION');
  if (isStored && (await session.query(DISTRUSTS, signal))[0]?.[0] === '1')
    throw new PlatformError(
      'precondition_failed',
      `Cannot load into "${database}": after a failure, only root could put its triggers and functions back`,
      { hint: "Nothing was changed. Set MYSQL_ROOT_PASSWORD to the server's root password, and try again" },
    );
  const run = async (dump: Chunks, selected: typeof only): Promise<readonly string[]> => {
    const read = readDump(unpacked(dump), { target, isWatched: true, ...selected });
    const altered = alteredRows(database);
    const args = ['app', ...CLIENT_ARGS, SHOW_WARNINGS, `--database=${database}`];
    await dyno.feed('client', '', args, altered.guard(read.sql), altered.read);
    return [...altered.warnings(), ...read.report().warnings];
  };
  const saved = await load.saveForRollback();
  try {
    if (reset === true && !('tables' in only)) await empty(tools, database, null, signal);
    return await run(load.read(), only);
  } catch (cause) {
    const touched = 'tables' in only ? load.tables.filter((name) => names.includes(name)) : null;
    try {
      await empty(tools, database, touched && load.tables, signal);
      if ((touched ?? [...names, ...before.objects]).length > 0)
        await run(saved.read(), touched ? { tables: touched } : {});
    } catch {
      load.onDamage();
      throw cause;
    }
    throw new PlatformError('invalid_params', messageOf(cause), {
      hint: ['The previous data is back in place', (cause instanceof PlatformError ? cause.hint : null) ?? []]
        .flat()
        .join('. '),
      cause,
    });
  }
}

/** Finds what it can before anything changes. */
async function mustFit({ read, tables, reset }: DatabaseLoad, present: readonly string[]): Promise<void> {
  const { tables: dumped, hasRows } = await checkDump(unpacked(read()), tables.length > 0 ? { tables } : {});
  if (dumped.length === 0) throw noTables();
  const lacked = present.filter((name) => !dumped.includes(name));
  const emptied = hasRows ? [] : present.filter((name) => dumped.includes(name));
  if (reset !== true) mustBeMeant(reset === null && tables.length === 0 ? lacked : [], emptied);
}

/** @param tables null for everything. It takes a new session, because the first may have ended with the server */
async function empty(
  tools: MysqlTools,
  database: string,
  tables: readonly string[] | null,
  signal: AbortSignal,
): Promise<void> {
  using session = await MysqlSession.open(tools, signal);
  const found = await readContents(session, database, signal);
  const all = [
    ...(tables === null
      ? [...found.objects, ...found.brokenViews.map((name) => ({ type: 'VIEW', name }))]
      : []),
    ...(tables ?? found.tables.map(({ name }) => name)).map((name) => ({ type: 'TABLE', name })),
  ];
  await session.query(all.map(dropSql).join(''), signal);
}
