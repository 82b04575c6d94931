import { messageOf, PlatformError } from '../../src/errors.ts';

/** Formats an error for users: the message, then the hint if there is one. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof PlatformError)) return messageOf(error);
  return error.hint === undefined ? error.message : `${error.message}. ${error.hint}`;
}
