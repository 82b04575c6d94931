/*
 * The one loader of MySQL dumps. MySQL cannot roll back a CREATE or DROP, so the app's database is not touched until
 * the whole dump has run:
 *
 * 1. A scratch user runs the dump in a scratch database, and has no rights elsewhere.
 * 2. Writers of the tables to replace wait, while the present data goes to the trash.
 * 3. One RENAME TABLE swaps the tables. Triggers cannot change databases, so they are dropped just before.
 * 4. The app's user creates the dump's routines, views, triggers and events again. The administrator never runs their text.
 *
 * A host that stops during 3 or 4 leaves all old or all new tables, maybe without their triggers. A repeat mends that.
 */
import { unpacked } from '../../../../outside/unpacked.ts';
import { listed } from '../../../../src/data/databases/listed-tables.ts';
import {
  alteredRows,
  ENCODING_ADVICE,
  losesText,
  SHOW_WARNINGS,
  withoutDatabase,
} from '../../../../src/data/databases/mysql/altered-rows.ts';
import { EDGE_BYTES, isOwnHead, mustBeWhole } from '../../../../src/data/databases/mysql/own-dump.ts';
import {
  mustBeMeant,
  planSwap,
  renameSql,
  type Contents,
  type Swap,
} from '../../../../src/data/databases/mysql/plan-swap.ts';
import { readDump } from '../../../../src/data/databases/mysql/read-dump.ts';
import { noTables } from '../../../../src/data/databases/mysql/refusal.ts';
import { parseClientError, quoteName, quoteText } from '../../../../src/data/databases/mysql/sql-text.ts';
import { dropSql, objectsScript } from '../../../../src/data/databases/mysql/stored-objects.ts';
import { parseTarget, TARGET_SQL } from '../../../../src/data/databases/mysql/target.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { Load } from '../../../../src/interfaces/addon-provider.ts';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import { Program } from '../program.ts';
import { readContents } from './mysql-contents.ts';
import { heldByLoads, holdWriters } from './mysql-hold.ts';
import {
  claimScratch,
  dropScratch,
  killWhere,
  makeScratch,
  repointKeys,
  scratchOf,
  type Scratch,
} from './mysql-scratch.ts';
import { CLIENT_ARGS, MysqlSession, type MysqlLogin, type MysqlTools } from './mysql-session.ts';

export type MysqlLoad = Load & {
  readonly tools: MysqlTools;
  readonly database: string;
  /** Becomes the definer of the dump's objects. Null for the administrator. */
  readonly owner: MysqlLogin | null;
};

type Job = MysqlLoad & {
  readonly admin: MysqlSession;
  readonly scratch: Scratch;
  /** The connection id of `admin`. */
  readonly id: number;
  readonly signal: AbortSignal;
};

/** Limits the steps that go on after the caller has left. */
const FINISH_MS = 10 * 60_000;
/** How long a transaction of the app may keep the swap waiting. */
const BLOCKING_SECONDS = 3;
const NO_SUCH_TABLE = 1146;
const DENIED: ReadonlySet<number> = new Set([1044, 1045, 1142, 1143, 1227, 1370]);

/** @returns what the load has adapted, dropped or left out */
export async function loadDatabase(
  load: MysqlLoad,
  dump: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { tools, database } = load;
  const { head, tail } = await peek(unpacked(dump), EDGE_BYTES);
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(async () => void (await tail[Symbol.asyncIterator]().return?.()));
  const scratch = scratchOf(database);
  const admin = cleanUp.use(await MysqlSession.open(tools, signal));
  await claimScratch(admin, scratch, signal);
  const id = Number((await admin.query('SELECT CONNECTION_ID();', signal))[0]?.[0]);
  const job = { ...load, admin, scratch, id, signal };
  const isMarked = isOwnHead(head);
  const whole = isMarked ? mustBeWhole(joined(head, tail)) : joined(head, tail);
  const warnings = await replace(job, whole, load.isOwnDump || isMarked).catch(async (cause: unknown) => {
    const left = await tidy(job);
    if (left.length === 0 || !(cause instanceof PlatformError)) throw cause;
    throw new PlatformError(cause.code, cause.message, {
      hint: [cause.hint ?? [], left].flat().join('. '),
      cause,
    });
  });
  return [...warnings, ...(await tidy(job))];
}

async function replace(
  job: Job,
  dump: AsyncIterable<Uint8Array>,
  isOwn: boolean,
): Promise<readonly string[]> {
  const { tools, admin, scratch, database, signal } = job;
  await dropScratch(tools, admin, scratch, signal);
  const warnings = await runDump(job, dump);
  const loaded = await readContents(admin, scratch.loaded, signal);
  const present = await readContents(admin, database, signal);
  const resets = job.tables === undefined && (job.resets ?? isOwn);
  const swap = planSwap(present, loaded, resets);
  if (!isOwn) await mustFit(job, loaded, swap);
  await swapIn(job, present, loaded, swap);
  return [
    ...(resets && swap.lacked.length > 0
      ? [`Dropped the tables that the dump lacks: ${listed(swap.lacked)}`]
      : []),
    ...(loaded.brokenViews.length > 0 ? [`Left out the broken views ${listed(loaded.brokenViews)}`] : []),
    ...warnings,
  ];
}

async function runDump(job: Job, source: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
  const { tools, admin, scratch, signal, tables } = job;
  const target = parseTarget(await admin.query(TARGET_SQL, signal));
  const dump = readDump(source, { target, tables, isWatched: true });
  const login = await makeScratch(admin, scratch, signal);
  const start = () => tools.start([...CLIENT_ARGS, SHOW_WARNINGS, `--database=${scratch.loaded}`], login);
  // No other session locks the scratch database, so a silent client is building an index.
  using client = await Program.start('The load', start, signal, () => Promise.resolve(true));
  const altered = alteredRows(scratch.loaded, 'Nothing was changed. ');
  await client.consume(altered.guard(dump.sql), altered.read).catch((error: unknown) => {
    throw explained(error, scratch);
  });
  return [...altered.warnings(), ...dump.report().warnings];
}

function explained(error: unknown, { loaded }: Scratch): unknown {
  const found = parseClientError(messageOf(error).replace(/^The load failed: /, ''));
  if (found?.line == null) return error;
  const advice =
    found.number === NO_SUCH_TABLE
      ? 'The dump runs in an empty database, so it must create each table that it uses. Dump those tables too, with their structure'
      : DENIED.has(found.number)
        ? 'A dump may change only its own database. Remove that statement'
        : losesText(found.number, found.message)
          ? ENCODING_ADVICE
          : 'Correct that statement, and try again';
  return new PlatformError(
    'invalid_params',
    `The dump failed at line ${found.line}: ${withoutDatabase(found.message, loaded)}`,
    { hint: `Nothing was changed. ${advice}`, cause: error },
  );
}

async function mustFit(job: Job, loaded: Contents, { incoming, outgoing, lacked }: Swap): Promise<void> {
  if (incoming.length === 0 && loaded.objects.length === 0) throw noTables();
  if (job.resets === true) return;
  const hasRows = (await withRows(job, job.scratch.loaded, incoming)).length > 0;
  const emptied = hasRows ? [] : await withRows(job, job.database, outgoing);
  mustBeMeant(job.resets === null && job.tables === undefined ? lacked : [], emptied);
}

async function withRows(
  { admin, signal }: Job,
  database: string,
  tables: readonly string[],
): Promise<readonly string[]> {
  const asked = tables.map(
    (table) => `SELECT ${quoteText(table)} FROM ${quoteName(database)}.${quoteName(table)} LIMIT 1;`,
  );
  return (await admin.query(asked.join('\n'), signal)).flat();
}

async function swapIn(job: Job, present: Contents, loaded: Contents, swap: Swap): Promise<void> {
  const { tools, admin, scratch, database, signal } = job;
  // First, because the app may have used up its connections.
  using owner = await MysqlSession.open(tools, signal, {
    login: job.owner,
    args: [`--database=${database}`],
  }).catch((cause: unknown) => {
    if (!(cause instanceof PlatformError) || cause.code !== 'invalid_params') throw cause;
    throw new PlatformError('conflict', `Cannot log in as the app. ${cause.message}`, {
      hint: 'Nothing was changed. If its credentials were rotated meanwhile, repeat the restore',
      cause,
    });
  });
  const defaults = await sequenceDefaults(job);
  const unmovable = loaded.objects.filter(({ type }) => type === 'TRIGGER' || type === 'EVENT');
  await admin.query(
    `USE ${scratch.loaded};\n${unmovable.map(dropSql).join('')}USE ${quoteName(database)};`,
    signal,
  );
  if (present.tables.length + present.objects.length > 0) await save(job, present, swap);
  signal.throwIfAborted();
  const finishing = AbortSignal.timeout(FINISH_MS);
  const inTheWay = [
    ...swap.droppedBefore,
    ...present.brokenViews
      .filter((name) => swap.incoming.includes(name))
      .map((name) => ({ type: 'VIEW', name })),
  ];
  const move = `UNLOCK TABLES;\n${inTheWay.map(dropSql).join('')}${renameSql(swap, scratch)}`;
  await unblocked(job, admin.query(move, finishing)).catch(async (cause: unknown) => {
    await owner.query(objectsScript(swap.droppedBefore), finishing).catch(() => null);
    throw new PlatformError('unavailable', `Cannot replace the tables. ${messageOf(cause)}`, {
      hint: 'A long query may be using them. Try again once it has ended',
      cause,
    });
  });
  try {
    await owner.query(
      `${defaults}${swap.droppedAfter.map(dropSql).join('')}${objectsScript(loaded.objects)}`,
      finishing,
    );
    await repointKeys(admin, scratch, finishing);
    await killWhere(tools, 'CONNECTION', ofDumps(job), finishing);
  } catch (cause) {
    throw new PlatformError(
      'unavailable',
      `The tables are restored, but not all triggers, views, routines, events or foreign keys. ${messageOf(cause)}`,
      { hint: 'Repeat the restore', cause },
    );
  }
}

/** A column's default names its sequence together with the database. Returns the SQL that mends that after the swap. */
async function sequenceDefaults({ admin, scratch: { loaded }, signal }: Job): Promise<string> {
  const qualifier = `${quoteName(loaded)}.`;
  const columns = await admin.query(
    `SELECT table_name, column_name, column_default FROM information_schema.columns
     WHERE table_schema = '${loaded}' AND INSTR(column_default, '${qualifier}');`,
    signal,
  );
  const mended = columns.map(
    ([table = '', column = '', value = '']) =>
      `ALTER TABLE ${quoteName(table)} ALTER ${quoteName(column)} SET DEFAULT (${value.replaceAll(qualifier, '')});\n`,
  );
  return mended.join('');
}

/** Leaves the writers held. */
async function save(job: Job, { tables }: Contents, { outgoing }: Swap): Promise<void> {
  const { tools, admin, database, signal, beforeChange } = job;
  if (beforeChange === undefined) return;
  const held = tables.flatMap(({ name, type }) =>
    type !== 'SEQUENCE' && outgoing.includes(name) ? name : [],
  );
  await unblocked(job, holdWriters(admin, database, held, signal));
  heldByLoads.set(database, held);
  await beforeChange().finally(() => heldByLoads.delete(database));
  // These writes would succeed, and then be neither in the database nor in the trash.
  await killWhere(
    tools,
    'QUERY',
    `db = ${quoteText(database)} AND state = 'Waiting for table metadata lock'`,
    signal,
  );
}

/** Ends dumps, and the app's long transactions and queries, if `work` has to wait. */
async function unblocked<T>(job: Job, work: Promise<T>): Promise<T> {
  const { tools, database, id, signal } = job;
  const isLong = `(command <> 'Sleep' AND time >= ${BLOCKING_SECONDS} AND state NOT LIKE 'Waiting for table%'
    OR state NOT LIKE 'Waiting for table%' AND id IN (SELECT trx_mysql_thread_id FROM information_schema.innodb_trx
      WHERE trx_started <= NOW() - INTERVAL ${BLOCKING_SECONDS} SECOND))`;
  const blockers = `db = ${quoteText(database)} AND id <> ${id} AND ${isLong} OR ${ofDumps(job)}`;
  // A late attempt would end the next step, such as the dump for the trash.
  const done = new AbortController();
  const until = AbortSignal.any([signal, done.signal]);
  // If this fails, `work` reaches its own time limit.
  const end = (): void => void killWhere(tools, 'CONNECTION', blockers, until).catch(() => {});
  using _ = setInterval(end, BLOCKING_SECONDS * 1_000);
  return await work.finally(() => done.abort());
}

/** A dump that went on across the swap would mix old and new tables, and notice nothing. */
function ofDumps({ database, id }: Job): string {
  return `db = ${quoteText(database)} AND user = SUBSTRING_INDEX(CURRENT_USER(), '@', 1) AND id <> ${id}
    AND (command <> 'Sleep' OR id IN (SELECT trx_mysql_thread_id FROM information_schema.innodb_trx))`;
}

/** @returns a warning if it fails, because the load's own outcome matters more */
async function tidy({ tools, admin, scratch }: Job): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(FINISH_MS);
  try {
    // An error may have ended the first session, and with it the claim.
    using session = await admin.query('UNLOCK TABLES;', signal).then(
      () => admin,
      () => MysqlSession.open(tools, signal),
    );
    await claimScratch(session, scratch, signal);
    await dropScratch(tools, session, scratch, signal);
    return [];
  } catch (error) {
    return [
      `Cannot drop the temporary databases ${scratch.loaded} and ${scratch.replaced}, so they take up space until the next restore. ${messageOf(error)}`,
    ];
  }
}
