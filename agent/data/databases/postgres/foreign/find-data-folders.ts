import type { Dirent } from 'node:fs';
import { opendir } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCode } from '../../../../lib/files/system-calls.ts';

/** `path` is relative to the volume. */
export type DataFolder = { readonly path: string; readonly names: readonly string[] };

/** Enough for `lib/postgresql/17/main`. The other bounds keep a volume of photos cheap. */
const DEPTH_MAX = 4;
const FOLDERS_MAX = 300;
const ENTRIES_MAX = 200;

/** Finds PostgreSQL's data in a volume. It reads only names, because a dyno controls the files. */
export async function findDataFolders(volume: string): Promise<readonly DataFolder[]> {
  const found: DataFolder[] = [];
  const queue = [{ path: '.', depth: 0 }];
  for (let count = 0; count < FOLDERS_MAX; count += 1) {
    const next = queue.shift();
    if (next === undefined) break;
    const entries = await firstEntries(join(volume, next.path));
    const names = entries.map(({ name }) => name);
    if (names.includes('PG_VERSION') && names.includes('global')) found.push({ path: next.path, names });
    else if (next.depth < DEPTH_MAX)
      for (const { name } of entries.filter((entry) => entry.isDirectory())) {
        const path = join(next.path, name);
        queue[/postgres|\bpg/i.test(path) ? 'unshift' : 'push']({ path, depth: next.depth + 1 });
      }
  }
  return found;
}

async function firstEntries(folder: string): Promise<readonly Dirent[]> {
  const entries: Dirent[] = [];
  try {
    for await (const entry of await opendir(folder)) if (entries.push(entry) === ENTRIES_MAX) break;
  } catch (error) {
    if (!hasCode(error, ['ENOENT', 'ENOTDIR', 'EACCES'])) throw error;
  }
  return entries;
}
