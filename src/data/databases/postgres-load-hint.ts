import { PlatformError } from '../../errors.ts';
import type { DumpEntry } from './postgres-archive.ts';

/** `pg_restore --clean` cannot drop anything that a newer object depends on. */
const IN_THE_WAY = /ERROR: +(cannot (drop|keep) |.* already exists|".*" is not an? )/;
const BROKEN_KEY = /ERROR: +(cannot keep the foreign key |.* violates foreign key constraint )/;
/** The server's own hint is to drop with CASCADE. */
const REASON = /ERROR: +(.)(.*?)\s*(?:\n(?:HINT:|CONTEXT:|Command was:|pg_restore:)|$)/s;
/** The server has aborted the transaction, or the program has stopped before its COMMIT. */
const ROLLED_BACK = /^[^\n]*(ERROR: |could not (read from input file|uncompress data))/;

const BAD_TEXT = /ERROR: +invalid byte sequence for encoding/;

const NO_LOCKS = /ERROR: +out of shared memory/;
const NOT_OWNED = /ERROR: +(must be owner of |.* already exists)/;

export const ENCODING_HINT =
  'Nothing was changed. Dump the database again with the encoding that its text has, such as `pg_dump --encoding=LATIN1`';

/** False if the outcome of an archive's load is unknown, as after a timeout or a lost connection. */
export function isRolledBack(error: unknown): boolean {
  return error instanceof PlatformError && error.code === 'invalid_params' && ROLLED_BACK.test(error.message);
}

/** Adds the next step to an error of PostgreSQL's programs. */
export function withLoadHint(cause: unknown, resets: boolean, entries: readonly DumpEntry[]): unknown {
  if (!(cause instanceof PlatformError)) return cause;
  const hinted = (hint: string): PlatformError =>
    new PlatformError(cause.code, cause.message, { hint, cause });
  if (BAD_TEXT.test(cause.message)) return hinted(ENCODING_HINT);
  if (NO_LOCKS.test(cause.message))
    return hinted(
      "Nothing was changed. A restore locks each table, and each large object that it replaces. Restore into a new add-on, or have the server's administrator raise max_locks_per_transaction and restart it",
    );
  const has = (wanted: string): boolean => entries.some(({ type }) => type === wanted);
  if (has('TABLE DATA') && !has('TABLE') && cause.message.includes('ERROR: '))
    return explained(
      cause,
      'The dump has only rows, which must fit the present tables. To replace its tables, dump them again without `--data-only`',
    );
  if (BROKEN_KEY.test(cause.message))
    return explained(
      cause,
      "Restore a dump that has both tables. Or change the rows of the table that stays, so that they match the dump's, and try again",
    );
  if (resets && NOT_OWNED.test(cause.message))
    return explained(
      cause,
      "If another role owns that object, have the server's administrator drop it or give it to the database's owner. Or restore into a new add-on",
    );
  if (resets || !IN_THE_WAY.test(cause.message)) return cause;
  return explained(
    cause,
    'Change that object so that it does not need what the dump replaces, and try again. Or restore into a new add-on, and copy the rows from there',
  );
}

/** Keeps only the server's reason. */
function explained(cause: PlatformError, step: string): PlatformError {
  const [, first = '', rest = cause.message] = REASON.exec(cause.message) ?? [];
  const message = first.toUpperCase() + rest.replace(/\nDETAIL: +/, ': ');
  return new PlatformError(cause.code, message, { hint: `Nothing was changed. ${step}`, cause });
}
