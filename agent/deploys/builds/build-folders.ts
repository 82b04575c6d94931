import { createHash } from 'node:crypto';
import { chmod, lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { foreignError } from '../lib/foreign-files.ts';
import type { Sandbox } from './sandbox/sandbox.ts';
import { clearLeftovers } from '../../lib/files/set-aside.ts';

/** The folder for running builds. It is in the build root, next to the per-app caches. */
export const WORK = '.work';

/** Creates the build root and removes work files left by a previous agent. */
export async function openBuildRoot(dir: string, sandbox: Sandbox): Promise<string> {
  const root = buildRoot(dir, sandbox);
  await mkdir(root, { recursive: true, mode: 0o711 });
  // In /var/tmp, another user could have created it first.
  const [{ uid }, user] = [await lstat(root), process.getuid?.() ?? 0];
  if (uid !== user) throw foreignError(root, uid, user);
  // The build user must be able to traverse both folders, regardless of the umask.
  await chmod(root, 0o711);
  const work = join(root, WORK);
  await clearLeftovers(dir, work);
  await mkdir(work);
  await chmod(work, 0o711);
  return root;
}

/**
 * A root agent runs builds as another user. Without bubblewrap that user cannot traverse the private data directory, so
 * the build root moves to /var/tmp.
 */
function buildRoot(dir: string, sandbox: Sandbox): string {
  if (sandbox.kind !== 'none' || sandbox.uid === null) return join(dir, 'build-cache');
  return `/var/tmp/kith-builds-${createHash('sha256').update(dir).digest('hex').slice(0, 16)}`;
}
