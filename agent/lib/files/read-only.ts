import { mountOf, parseMounts } from '../../../src/dynos/folders/mount-table.ts';

/**
 * Whether a folder is on a read-only file system. The kernel remounts a file system read-only when it finds a fault,
 * which is how SD cards typically fail. Since Linux 6.15, ext4 then reports `emergency_ro` instead of `ro`.
 * @param mounts text of /proc/self/mountinfo. https://man7.org/linux/man-pages/man5/proc_pid_mountinfo.5.html
 */
export function isReadOnlyIn(mounts: string, path: string): boolean {
  const options = mountOf(parseMounts(mounts), path)?.options ?? [];
  return options.includes('ro') || options.includes('emergency_ro');
}
