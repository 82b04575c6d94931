import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import type { Client } from '../../api/client.ts';
import type { Wish } from './plan/plan-types.ts';

export type MissingFolder = { readonly path: string; readonly wishes: readonly Wish[] };

/**
 * Finds the paths that Docker would create for a service's own data. A path that is only read, that is a host folder
 * already, or whose disk is not mounted, stands for existing files instead. A path inside another host folder is
 * left out too, because that folder's users would not see the volume's files.
 * @param isVolume whether an earlier run has made a volume of it
 */
export async function findMissingFolders(
  api: Client,
  wanted: readonly Wish[],
  isVolume: (wish: Wish) => boolean,
): Promise<readonly MissingFolder[]> {
  const byPath = Map.groupBy(wanted, ({ privilege }) =>
    privilege?.kind === 'folder' ? privilege.name : null,
  );
  const candidates = [...byPath].flatMap(([path, wishes]) =>
    path !== null && wishes.every(({ mayBeVolume }) => mayBeVolume) && wishes.some(isWritten)
      ? { path, wishes }
      : [],
  );
  if (candidates.length === 0) return [];
  const known = (await api.get('/kith/folders')).flatMap(({ hosts }) => hosts.map(({ path }) => path));
  const missing: MissingFolder[] = [];
  for (const folder of candidates.filter(({ path }) => !known.includes(path))) {
    const checks = await api.post('/kith/folder-checks', { path: folder.path });
    if (checks.length > 0 && checks.every(({ state }) => state === 'missing')) missing.push(folder);
  }
  const staying = [...known, ...byPath.keys()].filter((each) => missing.every(({ path }) => path !== each));
  return missing.filter(
    ({ path, wishes }) =>
      wishes.some(isVolume) || !staying.some((outer) => outer !== null && isWithin(outer, path)),
  );
}

function isWritten({ privilege }: Wish): boolean {
  return privilege?.kind === 'folder' && !privilege.readonly;
}
