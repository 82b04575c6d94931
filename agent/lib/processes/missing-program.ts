import { RunError } from '../../../outside/run.ts';
import { PlatformError } from '../../../src/errors.ts';

/** Explains a failure to spawn a missing or non-executable program. Returns null for other errors. */
export function missingProgram(error: unknown): PlatformError | null {
  if (!(error instanceof RunError) || (error.tag !== 'missing' && error.tag !== 'not-executable'))
    return null;
  const { program, reason } = error;
  return new PlatformError('unavailable', `This host needs the program "${program}": ${reason}`, {
    hint: `Install "${program}" on that host, in the agent's PATH, or use another host`,
    cause: error,
  });
}
