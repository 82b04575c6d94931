import { randomBytes } from 'node:crypto';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import { afterLoad, ARCHIVE_HEAD_BYTES } from '../../../../src/data/databases/postgres-after-load.ts';
import { SCRIPT_START } from '../../../../src/data/databases/postgres-contents.ts';
import { postgresEnvironment } from '../../../../src/data/databases/postgres-environment.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { readerOf, toolsFor, ON_PATH, startTool } from './postgres-tools.ts';
import { isWorking, majorAt, mustSeeAllRows } from './postgres-server.ts';
import type { IsBusy } from '../program.ts';
import type { ServerDyno } from '../server-dyno.ts';
import { RestoreTooOld } from '../../../../src/data/databases/postgres-reset-support.ts';

const DUMP = ['--format=custom', '--no-owner', '--no-privileges', '--no-password', '--lock-wait-timeout=60s'];
const RESTORE = [
  '--format=custom',
  '--clean',
  '--if-exists',
  '--no-owner',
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
/** Opens the transaction that the script from `pg_restore` commits. A dump never creates the schema `public`. */
const RESET =
  '--command=BEGIN ISOLATION LEVEL READ COMMITTED; SET client_min_messages = error; SET statement_timeout = 0; DROP OWNED BY CURRENT_USER CASCADE; CREATE SCHEMA IF NOT EXISTS public';
/** The first bytes of a `pg_dump` archive. */
const MAGIC = 'PGDMP';
const HEAD_BYTES = 8;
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
  await mustSeeAllRows(url, signal);
  const tools = dyno ?? (await toolsFor(await majorAt(url, signal), folder));
  const program = await startTool(tools, ['pg_dump', DUMP, env], signal);
  const { head, tail } = await peek(program.output(), MAGIC.length);
  if (head.toString('latin1', 0, MAGIC.length) === MAGIC) return joined(head, tail);
  // Not an archive, so the program failed. Reading to the end throws its error.
  for await (const _ of tail);
  throw new PlatformError('internal', 'pg_dump did not produce an archive');
}

/**
 * Restores a dump with `pg_restore` in one transaction, so a failed or interrupted restore changes nothing.
 * @param resets also drops objects that the dump lacks. `--clean` fails if they depend on its tables
 */
export async function restoreDatabase(
  { url, dyno = null, folder }: PostgresPlace,
  dump: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  resets: boolean = false,
): Promise<void> {
  const env = postgresEnvironment(url);
  const major = await majorAt(url, signal);
  const { head, tail } = await peek(dump, HEAD_BYTES);
  const whole = joined(head, tail);
  if (resets && head.toString('latin1').startsWith(SCRIPT_START))
    return runScript({ url, dyno }, whole, signal);
  const reader = readerOf(head);
  const tools =
    dyno !== null && reader <= major ? { ...dyno, major } : await toolsFor(Math.max(major, reader), folder);
  if (resets || (major > 0 && tools.major > major))
    return restoreByScript(tools, { url, dump: whole, resets }, signal);
  const args = [...RESTORE, `--dbname=${env['PGDATABASE']}`];
  using program = await startTool(tools, ['pg_restore', args, env], signal);
  await program.consume(whole);
}

/** The script's author cannot know the key, so `psql` runs only SQL. A `psql` without `\restrict` stops there. */
async function runScript(
  { url, dyno }: PostgresPlace,
  script: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const { env, isBusy } = watchedSession(url, signal);
  using psql = await startTool(dyno ?? ON_PATH, ['psql', [RESET, ...PSQL], env], signal, isBusy);
  await psql.consume(joined(Buffer.from(`\\restrict ${randomBytes(32).toString('hex')}\n`), script));
}

/** `psql` reads no more of a script while a statement runs, which can take an hour. */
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

/**
 * Lets `pg_restore` write a script for `psql`, to reset the database first or to remove settings that an older server
 * rejects. The script ends with COMMIT, so a truncated one changes nothing.
 */
async function restoreByScript(
  tools: Pick<ServerDyno, 'start'>,
  {
    url,
    dump,
    resets,
  }: { readonly resets: boolean; readonly url: URL; readonly dump: AsyncIterable<Uint8Array> },
  signal: AbortSignal,
): Promise<void> {
  const { head, tail } = await peek(dump, ARCHIVE_HEAD_BYTES);
  const { env, isBusy } = watchedSession(url, signal);
  using writer = await startTool(tools, ['pg_restore', [...RESTORE, '--file=-'], {}], signal, isBusy);
  using runner = await startTool(tools, ['psql', resets ? [RESET, ...PSQL] : PSQL, env], signal, isBusy);
  const script = withoutUnknown(writer.output(), resets ? afterLoad(head) : '');
  await Promise.all([writer.take(joined(head, tail)), runner.consume(script)]);
}

/** @param last SQL to add at the end */
async function* withoutUnknown(script: AsyncIterable<Uint8Array>, last: string): AsyncGenerator<Uint8Array> {
  const { head, tail } = await peek(script, PREAMBLE_BYTES_MAX);
  const preamble = head.toString('latin1');
  if (!RESTRICTED.test(preamble)) {
    throw new RestoreTooOld('unavailable', 'pg_restore on this host is too old to restore this dump safely', {
      hint: 'Update `postgresql-client` on that host, or use another host',
    });
  }
  yield* joined(Buffer.from(preamble.replace(UNKNOWN_SETTING, '$1'), 'latin1'), tail);
  yield Buffer.from(last);
}
