import { PlatformError } from '../../../src/errors.ts';

export function isNoSpace(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/** Explains a start that failed for lack of space. Returns null for other errors. */
export function explainNoSpace(dir: string, cause: unknown): PlatformError | null {
  if (!isNoSpace(cause)) return null;
  return new PlatformError('disk_full', 'Cannot start the agent: the disk is full', {
    hint: `Free some space on the disk of "${dir}", then start the agent again`,
    cause,
  });
}

/** For a write that the work can do without. */
export async function unlessFull(work: Promise<unknown>): Promise<void> {
  await work.catch((error: unknown) => (isNoSpace(error) ? undefined : Promise.reject(error)));
}
