import { lstat, readdir } from 'node:fs/promises';
import { childPath, shownOf } from '../../../../src/api/files/raw-path.ts';
import type { LocalCopy } from '../../../lib/files/disk-copies.ts';
import { inTrash, isWrapper } from '../browsing/trash-wrappers.ts';
import { databaseOf } from '../../../../src/lib/restores/files-together.ts';
import { pathsWith } from '../copies/unpack-copy.ts';

/** The paths in a copy of single files. A SQLite database stands for its helper files too. */
export async function* heldPaths(copy: LocalCopy, signal: AbortSignal, parent = ''): AsyncGenerator<string> {
  const names = new Set((await readdir(inTrash(copy.path, parent), 'latin1')).sort());
  for (const name of names) {
    signal.throwIfAborted();
    const database = databaseOf(name);
    const path = childPath(parent, name);
    if (database !== null && names.has(database)) {
      const together = await pathsWith(copy.path, shownOf(childPath(parent, database)));
      if (together.length > 1) continue;
    }
    const isAbove = copy.folder.endsWith('.replaced')
      ? await isWrapper(copy.path, path, signal)
      : (await lstat(inTrash(copy.path, path))).isDirectory();
    if (isAbove) yield* heldPaths(copy, signal, path);
    else yield shownOf(path);
  }
}
