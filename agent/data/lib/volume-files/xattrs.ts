import { statfsSync } from 'node:fs';
import { pathOf } from './handles.ts';
import { hasCode, systemCall, unless } from '../../../lib/files/system-calls.ts';

/** Sorted pairs of a latin1 name and a base64 value. */
export type Xattrs = readonly (readonly [string, string])[];

/** The others grant privileges or belong to the host. */
const COPIED = /^(?:user\.|system\.posix_acl_(?:access|default)$)/;
const FULL_BYTES = 16 * 1024 ** 2;
/** The kernel's limit for a value and for the list of names. */
const scratch = Buffer.allocUnsafe(65_536);

/** Reads the user's extended attributes and the ACLs. */
export function readXattrs(handle: number): Xattrs {
  return namesOf(handle).flatMap((name): Xattrs => {
    const length = unless(['ENODATA'], () =>
      systemCall('getxattr', pathOf(handle), terminated(name), scratch, scratch.length),
    );
    return length === null ? [] : [[name, scratch.toString('base64', 0, length)]];
  });
}

/** Replaces them. Like tar, it skips those that the file system does not support. */
export function writeXattrs(handle: number, xattrs: Xattrs): void {
  for (const name of namesOf(handle)) systemCall('removexattr', pathOf(handle), terminated(name));
  for (const [name, text] of xattrs) {
    if (!COPIED.test(name)) continue;
    const length = scratch.write(text, 'base64');
    try {
      systemCall('setxattr', pathOf(handle), terminated(name), scratch, length, 0);
    } catch (error) {
      if (!isUnsupported(error, handle)) throw error;
    }
  }
}

/** ext4 has one block for a file's attributes, and reports more as a full disk. EINVAL: an ACL names an unmapped user. */
function isUnsupported(error: unknown, handle: number): boolean {
  if (!hasCode(error, ['ENOSPC'])) return hasCode(error, ['ENOTSUP', 'E2BIG', 'ERANGE', 'EINVAL']);
  const { bavail, bsize } = statfsSync(pathOf(handle));
  return bavail * bsize > FULL_BYTES;
}

function namesOf(handle: number): string[] {
  const length = unless(['ENOTSUP'], () => systemCall('listxattr', pathOf(handle), scratch, scratch.length));
  return scratch
    .toString('latin1', 0, length ?? 0)
    .split('\0')
    .filter((name) => COPIED.test(name))
    .sort();
}

function terminated(name: string): Buffer {
  return Buffer.from(`${name}\0`, 'latin1');
}
