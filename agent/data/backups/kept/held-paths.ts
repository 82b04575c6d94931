import { lstat, readdir } from 'node:fs/promises';
import { childPath, shownOf } from '../../../../src/api/files/raw-path.ts';
import type { LocalCopy } from '../../../lib/files/disk-copies.ts';
import { inTrash, isWrapper } from '../browsing/trash-wrappers.ts';
import { pathsWith, SQLITE } from '../copies/unpack-copy.ts';

/** The paths in a copy of single files. A SQLite database stands for its helper files too. */
export async function* heldPaths(copy: LocalCopy, signal: AbortSignal, parent = ''): AsyncGenerator<string> {
  const names = new Set((await readdir(inTrash(copy.path, parent), 'latin1')).sort());
  for (const name of names) {
    signal.throwIfAborted();
    const suffix = [...SQLITE.journals, SQLITE.index].find((each) => name.endsWith(each));
    const path = childPath(parent, name);
    if (suffix !== undefined && names.has(name.slice(0, -suffix.length))) {
      const together = await pathsWith(copy.path, shownOf(path.slice(0, -suffix.length)));
      if (together.length > 1) continue;
    }
    const isAbove = copy.folder.endsWith('.replaced')
      ? await isWrapper(copy.path, path, signal)
      : (await lstat(inTrash(copy.path, path))).isDirectory();
    if (isAbove) yield* heldPaths(copy, signal, path);
    else yield shownOf(path);
  }
}
