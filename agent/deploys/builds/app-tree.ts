import { constants, open, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { PlatformError } from '../../../src/errors.ts';
import { decodeText } from '../../../src/lib/text/decode-text.ts';
import { APP_FILES } from '../../../src/deploys/builds/layout/app-folders.ts';
import { isWithin } from '../../../src/deploys/builds/layout/paths.ts';
import { nulFlaw } from '../../../src/lib/text/is-garbled.ts';

// These files are normally tiny, but a build can replace them with anything.
export const TEXT_BYTES_MAX = 1024 * 1024;
/** Each takes about 4 KB of the agent's memory. Fewer real paths than this fit into `TEXT_BYTES_MAX`. */
const PATTERNS_MAX = 100_000;
/** Sets the default of WEB_CONCURRENCY in dynos. */
export const WORKERS_SCRIPT = '.profile.d/WEB_CONCURRENCY.sh';

/**
 * Reads a text file of an untrusted app. A pipe, folder or symlink counts as missing, because a symlink could point to
 * the agent's secrets.
 */
export async function readAppFile(
  dir: string,
  name: string,
  bytesMax = TEXT_BYTES_MAX,
): Promise<string | null> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  await using file = await open(join(dir, name), flags).catch(() => null);
  if (file === null) return null;
  const found = await file.stat();
  if (!found.isFile()) return null;
  const bytes = Math.min(found.size, bytesMax);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(bytes), 0, bytes, 0);
  return decodeText(buffer.subarray(0, bytesRead));
}

export async function readIgnoreFile(dir: string, name: string): Promise<string | null> {
  const text = await readAppFile(dir, name);
  const flaw = nulFlaw(text ?? '');
  // Its patterns would match nothing, and a static site would serve what they hide.
  if (flaw !== null) throw new PlatformError('build_failed', `Cannot read ${name}: ${flaw}`);
  if ((text?.match(/^[ \t]*[^#\s]/gm)?.length ?? 0) <= PATTERNS_MAX) return text;
  throw new PlatformError('build_failed', `${name} has more than the limit of ${PATTERNS_MAX} patterns`, {
    hint: 'List folders, or patterns such as *.log, instead of single files',
  });
}

/**
 * Removes git's files and everything that `.slugignore` matches. Returns the number of `.slugignore` matches.
 * @param spared the app's folder. The root's `.slugignore` may list it for another app
 */
export async function pruneSource(dir: string, spared = ''): Promise<number> {
  for (const name of await readdir(dir)) {
    if (name.startsWith('.git') && !isWithin(name, spared))
      await rm(join(dir, name), { recursive: true, force: true });
  }
  const text = await readIgnoreFile(dir, '.slugignore');
  if (text === null) return 0;
  const { parseSlugignore } = await import('../../../src/deploys/builds/slugignore.ts');
  const ignores = parseSlugignore(text);
  let removed = 0;
  const walk = async (below: string): Promise<void> => {
    for (const entry of await readdir(join(dir, below), { withFileTypes: true })) {
      const path = below === '' ? entry.name : `${below}/${entry.name}`;
      if (path === spared) continue;
      // Many patterns and a large folder would otherwise stall the agent.
      await setImmediate();
      if (!isWithin(path, spared) && ignores(path, entry.isDirectory())) {
        await rm(join(dir, path), { recursive: true, force: true });
        removed += 1;
      } else if (entry.isDirectory()) await walk(path);
    }
  };
  await walk('');
  return removed;
}

/**
 * If `dir` contains only one folder, as GitHub archives do, moves that folder's contents up into `dir`.
 * @param folder the app's folder in the repository, which may itself be the only one
 * @returns the folder's name, or null if nothing was moved
 */
export async function liftOnlyFolder(dir: string, folder: string | null = null): Promise<string | null> {
  const [only, ...others] = await readdir(dir, { withFileTypes: true });
  if (only === undefined || others.length > 0 || !only.isDirectory()) return null;
  if (folder !== null && isWithin(only.name, folder)) {
    const inner = await readdir(join(dir, only.name, folder)).catch(() => []);
    if (!inner.some((name) => APP_FILES.some((pattern) => pattern.test(name)))) return null;
  }
  const beside = `${dir}.lifted`;
  await rename(join(dir, only.name), beside);
  await rmdir(dir);
  await rename(beside, dir);
  return only.name;
}

/** Whether a buildpack has asked for the routing rule `buffering`. As a file, that wish survives a slug's export. */
export async function bufferingWish(dir: string): Promise<{ readonly wantsBuffering?: true }> {
  return (await readAppFile(dir, '.kith/buffering')) === null ? {} : { wantsBuffering: true };
}

/** Heroku's buildpacks write this file too, so an imported slug gets the mark. */
export async function defaultsMark(dir: string): Promise<{ readonly hasDefaults?: true }> {
  return (await readAppFile(dir, WORKERS_SCRIPT)) === null ? {} : { hasDefaults: true };
}
