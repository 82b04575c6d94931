/*
 * Each app's confined Engine keeps its base images and its cache in a Docker volume, so apps share neither. Docker
 * measures only all volumes at once, which is slow. So a file records their sizes, with the latest build first.
 */
import { writeFile } from 'node:fs/promises';
import type Docker from 'dockerode';
import type { AppId } from '../../../../src/ids.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';

export type Caches = { readonly docker: Docker; readonly owner: string };

type Usage = {
  readonly LayersSize?: number;
  readonly BuildCache?: readonly { readonly Size: number; readonly Shared: boolean }[] | null;
};

/** For all apps that a peer builds. */
export const CACHE_BYTES_MAX = 10 * 1024 ** 3;

export function cacheName(owner: string, app: AppId): string {
  return `kith-buildkit-${owner}-${app}`;
}

export async function cachedApps({ docker, owner }: Caches): Promise<readonly AppId[]> {
  const prefix = cacheName(owner, '' as AppId);
  const { Volumes } = await docker.listVolumes({ filters: { name: [prefix] } });
  return (Volumes ?? []).flatMap(({ Name }) =>
    Name.startsWith(prefix) ? [Name.slice(prefix.length) as AppId] : [],
  );
}

/** A cache that is in use stays. */
export async function removeCache({ docker, owner }: Caches, app: AppId): Promise<void> {
  await docker
    .getVolume(cacheName(owner, app))
    .remove()
    .catch(() => undefined);
}

export async function cacheBytes(confined: Docker): Promise<number> {
  const { LayersSize = 0, BuildCache } = (await confined.df()) as Usage;
  return (BuildCache ?? []).reduce((sum, { Size, Shared }) => sum + (Shared ? 0 : Size), LayersSize);
}

/** Records the size of an app's cache, and removes the oldest caches of other apps that no longer fit. */
export async function evictCaches(
  caches: Caches,
  recordPath: string,
  app: AppId,
  bytes: number,
): Promise<void> {
  const others = new Set(await cachedApps(caches));
  others.delete(app);
  let [record, total] = [`${app} ${bytes}\n`, bytes];
  for (const [line, id = '', size] of textOrEmpty(recordPath).matchAll(/^(\S+) (\d+)\n/gm)) {
    if (!others.has(id as AppId)) continue;
    total += Number(size);
    if (total > CACHE_BYTES_MAX) break;
    others.delete(id as AppId);
    record += line;
  }
  await writeFile(recordPath, record);
  for (const other of others) await removeCache(caches, other);
}
