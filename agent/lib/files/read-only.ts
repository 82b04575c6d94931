import { readFile, realpath } from 'node:fs/promises';

/**
 * Whether a folder is on a read-only file system. The kernel remounts a file system read-only when it finds a fault,
 * which is how SD cards typically fail. Since Linux 6.15, ext4 then reports `emergency_ro` instead of `ro`.
 */
export async function isReadOnly(dir: string): Promise<boolean> {
  const [path, mounts] = await Promise.all([realpath(dir), readFile('/proc/self/mountinfo', 'utf8')]);
  return isReadOnlyIn(mounts, path);
}

/** @param mounts text of /proc/self/mountinfo. https://man7.org/linux/man-pages/man5/proc_pid_mountinfo.5.html */
export function isReadOnlyIn(mounts: string, path: string): boolean {
  let best = { point: '', options: [] as readonly string[] };
  for (const line of mounts.split('\n')) {
    const fields = line.split(' ');
    const point = unescape(fields[4] ?? '');
    const isAbove = point === path || path.startsWith(point.endsWith('/') ? point : `${point}/`);
    // A later mount hides an earlier one at the same mount point.
    if (point === '' || !isAbove || point.length < best.point.length) continue;
    const options = `${fields[5] ?? ''},${fields.at(-1) ?? ''}`.split(',');
    best = { point, options };
  }
  return best.options.includes('ro') || best.options.includes('emergency_ro');
}

/** mountinfo writes whitespace in paths as octal escapes. */
function unescape(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
