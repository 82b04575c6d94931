import { join } from 'node:path';
import { type SeenPoint } from '../../../../src/data/backups/folder-mounts.ts';
import { mountsText } from '../../../../src/ledger/folders/mount-advice.ts';
import { IN_MEMORY, parseMounts } from '../../../../src/dynos/folders/mount-table.ts';
import { mountsInside } from '../../../../src/dynos/folders/mounts-inside.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { InnerMount } from '../../../../src/ledger/folders/folder-types.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import type { ReachedFolder } from './reach-folder.ts';

/** Looks at the expected paths, and at every mount inside the folder. It uses the agent's own table, as restic does. */
export async function seeMounts(
  { root, calls }: ReachedFolder,
  expected: readonly InnerMount[],
): Promise<readonly SeenPoint[]> {
  const table = (): ReadonlyMap<string, string> =>
    mountsInside(parseMounts(textOrEmpty('/proc/self/mountinfo')), root);
  const looks = [];
  for (const path of new Set([...table().keys(), ...expected.map((each) => each.path)])) {
    // Reading makes an idle automount return. restic reports a disk that is mounted but cannot be read.
    const hasFiles = await calls
      .hasEntries(join(root, path))
      .catch((error: unknown) => !hasCode(error, ['ENOENT']));
    looks.push({ path, hasFiles, bornAt: await calls.bornAt(join(root, path)).catch(() => 0) });
  }
  const now = table();
  return looks.map((look): SeenPoint => {
    const fileSystem = now.get(look.path) ?? 'autofs';
    if (fileSystem === 'autofs') return { ...look, kind: null };
    return IN_MEMORY.test(fileSystem) ? { ...look, kind: 'memory', bornAt: 0 } : { ...look, kind: 'disk' };
  });
}

export async function mustKeepMounts(folder: ReachedFolder, mounts: readonly InnerMount[]): Promise<void> {
  if (mounts.length === 0) return;
  const gone = (await seeMounts(folder, mounts))
    .filter(({ path, kind }) => kind === null && mounts.some((each) => each.path === path))
    .map(({ path }) => path);
  if (gone.length === 0) return;
  throw new PlatformError('unavailable', `The folder "${folder.name}" has just lost ${mountsText(gone)}`, {
    hint: 'Mount the disk again, and repeat the command',
  });
}
