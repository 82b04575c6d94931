import { FIRST_LINE, LAST_LINE } from '../../../../src/data/databases/mysql/own-dump.ts';
import { objectsScript } from '../../../../src/data/databases/mysql/stored-objects.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import { Program, type Running } from '../program.ts';
import { readContents } from './mysql-contents.ts';
import { heldByLoads, holdWriters } from './mysql-hold.ts';
import { MysqlSession, type MysqlTools } from './mysql-session.ts';

export type DumpTools = MysqlTools & {
  /** @param isSpooled runs the program into a file beside the server, and prints that file afterwards */
  startDump(args: readonly string[], isSpooled: boolean): Promise<Running>;
};

const DUMP = [
  '--single-transaction',
  '--hex-blob',
  '--skip-triggers',
  '--no-tablespaces',
  '--default-character-set=utf8mb4',
  '--max-allowed-packet=1G',
];
const HEAD_BYTES = 256;
/** Only a recent MariaDB client accepts the line about its sandbox. */
const HEAD = /^(?:\/\*M?!999999\\-[^\n]*\n)?(?=-- (?:MariaDB|MySQL) dump)/;
const WAITING = `SELECT 1 FROM information_schema.processlist
  WHERE user = SUBSTRING_INDEX(CURRENT_USER(), '@', 1) AND db = DATABASE() AND state LIKE 'Waiting for%';`;

/**
 * Streams one instant of a database as SQL. A transaction fixes the rows of InnoDB. Other engines have none, so their
 * writers wait meanwhile. Ending the iteration early kills the program.
 * @throws PlatformError before the first byte, if it cannot log in or read the database
 */
export async function dumpDatabase(
  tools: DumpTools,
  database: string,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const { head, tail } = await peek(dumpChunks(tools, database, signal), 1);
  return joined(head, tail);
}

async function* dumpChunks(
  tools: DumpTools,
  database: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  using session = await MysqlSession.open(tools, signal);
  const { tables, objects, brokenViews } = await readContents(session, database, signal);
  const held = heldByLoads.get(database) ?? [];
  const unsafe = tables
    .filter(({ name, type, engine }) => engine !== 'InnoDB' && type !== 'SEQUENCE' && !held.includes(name))
    .map(({ name }) => name);
  const holds = unsafe.length > 0;
  // The program would write each view with its definer.
  const views = [...objects.flatMap(({ type, name }) => (type === 'VIEW' ? name : [])), ...brokenViews];
  const args = [
    ...DUMP,
    ...(tables.some(({ type }) => type === 'SYSTEM VERSIONED') ? ['--loose-dump-history'] : []),
    // A table's lock would keep the load from the sequence in its default.
    ...(tables.some(({ type }) => type === 'SEQUENCE') ? ['--skip-add-locks'] : []),
    ...views.map((view) => `--ignore-table=${database}.${view}`),
    '--',
    database,
  ];
  await holdWriters(session, database, unsafe, signal);
  const state: { released?: Promise<void> } = {};
  const release = (): Promise<void> => (state.released ??= unlock(session, signal));
  const isBusy = async (): Promise<boolean> =>
    holds &&
    state.released === undefined &&
    (await session.query(WAITING, signal).catch(() => [[]])).length === 0;
  const start = async (): Promise<Running> => {
    // A slow download must not keep the writers waiting.
    const running = await tools.startDump(args, holds);
    // The reader may never come back.
    running.ended.then(release).catch(() => {});
    return running;
  };
  using program = await Program.start('The dump', start, signal, isBusy);
  const { head, tail } = await peek(program.output(), HEAD_BYTES);
  await release();
  const skipped = HEAD.exec(head.toString('latin1', 0, HEAD_BYTES))?.[0].length;
  if (skipped === undefined) {
    // Not a dump, so the program failed. Reading to the end throws its error.
    for await (const _ of tail);
    throw new PlatformError('internal', 'The dump program printed no dump');
  }
  const notes = brokenViews.map((view) => `-- Left out the broken view ${JSON.stringify(view)}\n`);
  yield Buffer.from(`${FIRST_LINE}\n${notes.join('')}`);
  yield* joined(head.subarray(skipped), tail);
  yield Buffer.from(`${objectsScript(objects)}\n${LAST_LINE}\n`);
}

/** Fails if the session has lost its locks early. */
async function unlock(session: MysqlSession, signal: AbortSignal): Promise<void> {
  using _ = session;
  await session.query('UNLOCK TABLES;', signal);
}
