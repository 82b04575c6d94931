import { chmod, mkdir, mkdtemp, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { PackedSlug } from '../../../src/interfaces/builds.ts';
import { bufferingWish, defaultsMark } from './app-tree.ts';
import { appDirIn } from './layout/place-app.ts';
import { packSlug, slugArch } from './slug-pack.ts';
import { unpackSource } from './source.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';

/** The same limit as for slugs built here. */
const UNPACKED_BYTES_MAX = 4 * 1024 ** 3;

/**
 * Converts a prebuilt archive to a slug. The app's files are at its root or, as on Heroku, in a folder named `app`.
 * @param scratch where to create a temporary folder
 */
export async function packUpload(
  source: Readable,
  scratch: string,
  blobs: Pick<Blobs, 'write'>,
  arch: string,
  signal: AbortSignal,
  timeMs?: number,
): Promise<PackedSlug> {
  await mkdir(scratch, { recursive: true });
  const dir = await mkdtemp(join(scratch, 'upload-'));
  try {
    await unpackSource(source, dir, UNPACKED_BYTES_MAX);
    const root = await rootOf(dir);
    // The dyno's user needs access regardless of the agent's umask.
    await chmod(root, 0o755);
    const [{ id, bytes }, needs] = await Promise.all([
      packSlug(root, blobs, signal, { timeMs }),
      slugArch(root, arch),
    ]);
    const appDir = await appDirIn(root);
    return { id, bytes, arch: needs, ...(await bufferingWish(appDir)), ...(await defaultsMark(appDir)) };
  } finally {
    await removeTree(dir);
  }
}

async function rootOf(dir: string): Promise<string> {
  const [only, ...others] = await readdir(dir);
  if (only === undefined)
    throw new PlatformError('invalid_params', 'Cannot accept the slug: its archive is empty');
  const inner = join(dir, 'app');
  return only === 'app' && others.length === 0 && (await stat(inner)).isDirectory() ? inner : dir;
}
