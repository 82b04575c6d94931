import { PlatformError } from '../../errors.ts';

/** `pg_restore --clean` cannot drop a partition's key, or anything that a newer object depends on. */
const IN_THE_WAY = /ERROR: +(cannot drop |.* already exists|".*" is not an? |.* READ COMMITTED)/;

export const RESET_HINT =
  'Nothing was changed. Add --reset to drop everything in the database first, including newer tables';

export function isCuredByReset(error: unknown): error is PlatformError {
  return error instanceof PlatformError && IN_THE_WAY.test(error.message);
}

/** Names `--reset` if a restore failed because of what the database already contains. */
export function withResetHint(cause: unknown): unknown {
  if (!isCuredByReset(cause)) return cause;
  return new PlatformError(cause.code, cause.message, { hint: RESET_HINT, cause });
}
