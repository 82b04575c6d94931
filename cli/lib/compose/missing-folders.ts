import type { Client } from '../api/client.ts';
import type { Wish } from './plan/plan-types.ts';

export type MissingFolder = { readonly path: string; readonly wishes: readonly Wish[] };

/**
 * Finds the paths that Docker would create for a service's own data. A path that is only read, that is a host folder
 * already, or whose disk is not mounted, stands for existing files instead.
 */
export async function findMissingFolders(
  api: Client,
  wanted: readonly Wish[],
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
  return missing;
}

function isWritten({ privilege }: Wish): boolean {
  return privilege?.kind === 'folder' && !privilege.readonly;
}
