import type { DatabaseEngine } from '../src/lib/databases/engines.ts';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

export const SERVER_BUILDPACK = 'procfile';

/** The source of a database server, which ships with Kith. */
export function scriptsFolder(engine: DatabaseEngine): string {
  return join(import.meta.dirname, '..', 'services', engine);
}

/** Hashes the source files, to detect a deploy made by a different version of Kith. */
export async function scriptsVersion(engine: DatabaseEngine): Promise<string> {
  const entries = await readdir(scriptsFolder(engine), { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const contents = new Map<string, Uint8Array>();
  for (const file of files) contents.set(file, await readFile(file));
  return versionOfFiles(contents);
}

/** Never change this hash, because it also shows that an older server's scripts are unedited. */
export function versionOfFiles(files: ReadonlyMap<string, Uint8Array>): string {
  const hash = createHash('sha256');
  for (const [, content] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) hash.update(content);
  return hash.digest('hex').slice(0, 40);
}
