import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** The names in `dir` that match and were last modified more than `ageMs` ago. A missing folder has none. */
export async function staleEntries(dir: string, pattern: RegExp, ageMs: number): Promise<readonly string[]> {
  const stale: string[] = [];
  for (const name of await readdir(dir).catch(() => [])) {
    const found = pattern.test(name) ? await lstat(join(dir, name)).catch(() => null) : null;
    if (found !== null && Date.now() - found.mtimeMs > ageMs) stale.push(name);
  }
  return stale;
}
