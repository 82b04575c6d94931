import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import type { VolumeMount } from '../../../../src/interfaces/runtime.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';

/**
 * The Engine cannot create a mount point in a read-only volume. Kith does not either, since the dyno may not change it.
 * @throws PlatformError `conflict` if such a volume lacks one of the paths
 */
export async function mustHaveMountPoints(
  volumes: readonly VolumeMount[],
  paths: readonly string[],
): Promise<void> {
  const innerFirst = volumes.toSorted((a, b) => b.path.length - a.path.length);
  for (const path of paths) {
    const outer = innerFirst.find((volume) => volume.path !== path && isWithin(volume.path, path));
    if (outer?.isReadOnly !== true) continue;
    const name = path.slice(outer.path.length + 1);
    if (!(await isMissing(join(outer.source, name)))) continue;
    throw new PlatformError(
      'conflict',
      `Cannot mount "${path}": the read-only volume at "${outer.path}" has no "${name}". Create it from a dyno that can write there`,
    );
  }
}

function isMissing(path: string): Promise<boolean> {
  return lstat(path).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
}
