import { PlatformError } from '../../errors.ts';

/** `pg_restore --clean` cannot drop anything that a newer object depends on. */
const IN_THE_WAY = /ERROR: +(cannot drop |.* already exists|".*" is not an? )/;

const BAD_TEXT = /ERROR: +invalid byte sequence for encoding/;

export const ENCODING_HINT =
  'Nothing was changed. Dump the database again with the encoding that its text has, such as `pg_dump --encoding=LATIN1`';

/** Adds the next step to an error of PostgreSQL's programs. */
export function withLoadHint(cause: unknown, resets: boolean): unknown {
  if (!(cause instanceof PlatformError)) return cause;
  const hinted = (hint: string): PlatformError =>
    new PlatformError(cause.code, cause.message, { hint, cause });
  if (BAD_TEXT.test(cause.message)) return hinted(ENCODING_HINT);
  if (resets || !IN_THE_WAY.test(cause.message)) return cause;
  return hinted(
    'Nothing was changed. Add --reset to drop everything in the database first, including newer tables',
  );
}
