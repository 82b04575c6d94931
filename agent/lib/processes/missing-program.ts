import { PlatformError } from '../../../src/errors.ts';

/** Explains a failure to spawn a missing or non-executable program. Returns null for other errors. */
export function missingProgram(error: unknown): PlatformError | null {
  if (!(error instanceof Error) || !('syscall' in error) || !('code' in error)) return null;
  const program = /^spawn (\S+)$/.exec(String(error.syscall))?.[1];
  if (program === undefined || (error.code !== 'ENOENT' && error.code !== 'EACCES')) return null;
  const found = error.code === 'ENOENT' ? 'it is not installed' : 'it is not executable';
  return new PlatformError('unavailable', `This peer needs the program "${program}": ${found}`, {
    hint: `Install "${program}" on that host, in the agent's PATH, or use another peer`,
    cause: error,
  });
}
