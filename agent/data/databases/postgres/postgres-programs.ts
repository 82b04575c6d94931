import { randomBytes } from 'node:crypto';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import {
  markedAsOwn,
  openDump,
  RESET,
  SCRIPT_START,
} from '../../../../src/data/databases/postgres-contents.ts';
import { postgresEnvironment } from '../../../../src/data/databases/postgres-environment.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { readerOf, toolsFor, ON_PATH, startTool } from './postgres-tools.ts';
import { factsAt, isWorking } from './postgres-server.ts';
import type { IsBusy } from '../program.ts';
import type { ServerDyno } from '../server-dyno.ts';

const DUMP = [
  '--format=custom',
  '--no-owner',
  '--no-privileges',
  '--no-subscriptions',
  '--no-password',
  '--lock-wait-timeout=60s',
];
const RESTORE = [
  '--format=custom',
  '--no-owner',
  '--no-tablespaces',
  '--no-privileges',
  '--no-password',
  '--single-transaction',
];
const PSQL = [
  '--no-psqlrc',
  '--no-password',
  '--quiet',
  '--set=ON_ERROR_STOP=1',
  '--output=/dev/null',
  '--file=-',
];
const CLEAN = ['--clean', '--if-exists'];
/** Opens the transaction that the script from `pg_restore` commits. */
const resetAfter = (first: string): string => `--command=BEGIN; ${first}${RESET}`;
/** The first bytes of a `pg_dump` archive. */
const MAGIC = 'PGDMP';
const HEAD_BYTES = 8;
/** Includes the header. It is small, so that a download begins at once. */
const DUMP_HEAD_BYTES = 1024;
const PREAMBLE_BYTES_MAX = 64 * 1024;
/** The first lines of a script from `pg_restore`. After `\restrict`, `psql` runs only SQL and ignores its own commands in the archive. */
const RESTRICTED = /^(?:--[^\n]*\n|\n)*\\restrict [A-Za-z0-9]+\n/;
/**
 * Matches a PostgreSQL 17 setting that older servers reject. Only the script's preamble is searched, because a table
 * row could contain the same text.
 */
const UNKNOWN_SETTING =
  /^((?:--[^\n]*\n|\n|\\restrict \w+\n|BEGIN;\n|SET [^\n]*\n|SELECT pg_catalog\.set_config[^\n]*\n)*?)SET transaction_timeout = 0;\n/;

export type PostgresPlace = {
  /** The database URL as this peer connects to it. */
  readonly url: URL;
  /** The server's dyno, if Kith runs the server. Its tools match the server's version. */
  readonly dyno?: ServerDyno | null;
  /** The directory on this host with the tools for each major version. Defaults to Debian's. */
  readonly folder?: string;
};

/**
 * Streams a `pg_dump` archive in the custom format. Ending the iteration early kills the program.
 * @throws PlatformError before the first byte, if the program is missing, has the wrong version or cannot log in
 */
export async function dumpDatabase(
  { url, dyno = null, folder }: PostgresPlace,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const env = postgresEnvironment(url);
  const facts = await factsAt(url, signal);
  const tools = dyno ?? (await toolsFor(facts?.major ?? 0, folder));
  // The database's `client_encoding` may lack some of its characters.
  const args = facts === null ? DUMP : [...DUMP, `--encoding=${facts.encoding}`];
  const program = await startTool(tools, ['pg_dump', args, env], signal);
  const dump = await openDump(program.output(), DUMP_HEAD_BYTES);
  if (dump.head.toString('latin1', 0, MAGIC.length) === MAGIC) return markedAsOwn(dump);
  // Not an archive, so the program failed. Reading to the end throws its error.
  for await (const _ of dump.tail);
  throw new PlatformError('internal', 'pg_dump did not produce an archive');
}

/**
 * Runs a dump in one transaction, so a failed or interrupted restore changes nothing.
 * @param drops `listed`: the objects that the dump has. `all`: everything. `none`: the dump's own SQL does that
 * @param first SQL that runs before `all` is dropped
 */
export async function restoreDatabase(
  { url, dyno = null, folder }: PostgresPlace,
  dump: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  drops: 'listed' | 'all' | 'none' = 'listed',
  first: string = '',
): Promise<void> {
  const major = (await factsAt(url, signal))?.major ?? 0;
  const { head, tail } = await peek(dump, HEAD_BYTES);
  const whole = joined(head, tail);
  if (drops === 'all' && head.toString('latin1').startsWith(SCRIPT_START))
    return runScript({ url, dyno }, whole, first, signal);
  const reader = readerOf(head);
  const tools =
    dyno !== null && reader <= major ? { ...dyno, major } : await toolsFor(Math.max(major, reader), folder);
  const { env, isBusy } = watchedSession(url, signal);
  const args = drops === 'listed' ? [...RESTORE, ...CLEAN] : RESTORE;
  if (drops !== 'all' && (major === 0 || tools.major <= major)) {
    const direct = [...args, `--dbname=${env['PGDATABASE']}`];
    using program = await startTool(tools, ['pg_restore', direct, env], signal, isBusy);
    return await program.consume(whole);
  }
  // A script can follow a reset, and can lose the settings that an older server rejects. It ends with COMMIT, so a
  // truncated one changes nothing.
  using writer = await startTool(tools, ['pg_restore', [...args, '--file=-'], {}], signal, isBusy);
  const psql = drops === 'all' ? [resetAfter(first), ...PSQL] : PSQL;
  using runner = await startTool(tools, ['psql', psql, env], signal, isBusy);
  await Promise.all([writer.take(whole), runner.consume(withoutUnknown(writer.output()))]);
}

/** The script's author cannot know the key, so `psql` runs only SQL. A `psql` without `\restrict` stops there. */
async function runScript(
  { url, dyno }: PostgresPlace,
  script: AsyncIterable<Uint8Array>,
  first: string,
  signal: AbortSignal,
): Promise<void> {
  const { env, isBusy } = watchedSession(url, signal);
  using psql = await startTool(dyno ?? ON_PATH, ['psql', [resetAfter(first), ...PSQL], env], signal, isBusy);
  await psql.consume(joined(Buffer.from(`\\restrict ${randomBytes(32).toString('hex')}\n`), script));
}

/** A program reads no more of its input while a statement runs, which can take an hour. */
function watchedSession(
  url: URL,
  signal: AbortSignal,
): { readonly env: Record<string, string>; readonly isBusy: IsBusy } {
  const name = `kith restore ${randomBytes(8).toString('hex')}`;
  return {
    env: { ...postgresEnvironment(url), PGAPPNAME: name },
    isBusy: () => isWorking(url, name, signal),
  };
}

async function* withoutUnknown(script: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { head, tail } = await peek(script, PREAMBLE_BYTES_MAX);
  const preamble = head.toString('latin1');
  if (!RESTRICTED.test(preamble)) {
    throw new PlatformError('unavailable', 'pg_restore on this host is too old to restore this dump safely', {
      hint: 'Update `postgresql-client` on that host, or use another host',
    });
  }
  yield* joined(Buffer.from(preamble.replace(UNKNOWN_SETTING, '$1'), 'latin1'), tail);
}
