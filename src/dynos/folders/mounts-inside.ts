import { isWithin } from '../../lib/limits/mount-paths.ts';
import { type Mount, withoutSelfBinds } from './mount-table.ts';

/** These show files that are stored elsewhere, or none. They come and go with a container, a session or an image. */
const PASSING_TYPES =
  /^(?:overlay|aufs|nsfs|proc|sysfs|devtmpfs|devpts|mqueue|cgroup2?|squashfs|erofs|iso9660|udf|fuse\.(?:fuse-overlayfs|gvfsd-fuse|portal|lxcfs|snapfuse|squashfuse.*|.*AppImage))$/;
/** ZFS mounts a snapshot while someone reads it. Container engines name their mounts by id. */
const PASSING_PATHS = /\/(?:\.zfs\/snapshot|[0-9a-f]{64}(?:-init)?|pods\/[0-9a-f-]{36})(?:\/|$)/;

/** The file system at each lasting mount point inside `root`. An idle automount has `autofs`. */
export function mountsInside(table: readonly Mount[], root: string): ReadonlyMap<string, string> {
  const inside = withoutSelfBinds(table)
    .filter(({ point }) => point !== root && isWithin(root, point))
    .map(({ point, fileSystem }) => [point.slice(root.length + 1), fileSystem] as const);
  const passing = inside.filter(([path, type]) => PASSING_TYPES.test(type) || PASSING_PATHS.test(`/${path}`));
  return new Map(inside.filter(([path]) => !passing.some(([other]) => isWithin(other, path))));
}
