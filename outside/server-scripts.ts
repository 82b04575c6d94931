import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Engine } from '../src/ledger/volumes/roles-types.ts';

export const SERVER_BUILDPACK = 'procfile';

/** The source of a database server, which ships with Kith. */
export function scriptsFolder(engine: Engine): string {
  return join(import.meta.dirname, '..', 'services', engine);
}

/** Hashes the source files, to detect a deploy made by a different version of Kith. */
export async function scriptsVersion(engine: Engine): Promise<string> {
  const entries = await readdir(scriptsFolder(engine), { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const hash = createHash('sha256');
  for (const file of files.sort()) hash.update(await readFile(file));
  return hash.digest('hex').slice(0, 40);
}
