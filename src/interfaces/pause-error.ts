import { messageOf, PlatformError } from '../errors.ts';

/** A volume's dynos could not be paused or inspected. Its files can still be copied once they have stopped. */
export class PauseError extends PlatformError {}

export function throwPauseError(cause: unknown): never {
  if (cause instanceof PlatformError) {
    const { code, message, hint } = cause;
    throw new PauseError(code, message, { cause, ...(hint !== undefined && { hint }) });
  }
  throw new PauseError('unavailable', `Cannot pause the volume's dynos: ${messageOf(cause)}`, { cause });
}
