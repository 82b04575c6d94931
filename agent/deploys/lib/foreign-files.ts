import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../src/errors.ts';

/** Folders of the data directory in which the agent's user should own every file. */
const OWN = ['.', 'store', 'keeper'];

/** The error for a path that belongs to a user other than the agent's. */
export function foreignError(
  path: string,
  owner: number,
  user: number,
  { dir = path, cause }: { readonly dir?: string; readonly cause?: unknown } = {},
): PlatformError {
  const text = `Cannot use "${path}": it belongs to user ${owner}, and this agent runs as user ${user}`;
  return new PlatformError('internal', text, {
    hint: `Start the agent as user ${owner}. Or, if no other agent uses the directory, change the owner: \`sudo find ${dir} -uid ${owner} -exec chown -h ${user} {} +\``,
    cause,
  });
}

/**
 * Explains a permission error by finding a file in the data directory that belongs to another user, usually because the
 * agent was once started with `sudo`. Returns null if that is not the cause.
 */
export async function explainDenied(
  dir: string,
  user: number,
  error: unknown,
): Promise<PlatformError | null> {
  if (!isDenied(error)) return null;
  for (const folder of OWN) {
    const names = await readdir(join(dir, folder)).catch(() => []);
    for (const name of ['.', ...names]) {
      const path = join(dir, folder, name);
      const found = await lstat(path).catch(() => null);
      if (found !== null && found.uid !== user)
        return foreignError(path, found.uid, user, { dir, cause: error });
    }
  }
  return null;
}

function isDenied(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = 'code' in error ? error.code : null;
  return (
    code === 'EACCES' || code === 'EPERM' || /permission denied/i.test(error.message) || isDenied(error.cause)
  );
}
