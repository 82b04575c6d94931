import { PlatformError } from '../../errors.ts';

/** A reset needs a `pg_restore` that knows `\restrict`. */
export class RestoreTooOld extends PlatformError {}

/** Restores without a reset only if the tools cannot do one, because tables that the dump lacks then stay. */
export function resetIfSupported(restore: (resets: boolean) => Promise<void>): Promise<void> {
  return restore(true).catch((error: unknown) => {
    if (error instanceof RestoreTooOld) return restore(false);
    throw error;
  });
}
