import { readdirSync } from 'node:fs';
import { unless } from '../../../lib/files/system-calls.ts';
import { readKernelFile, unlessEnded } from './kernel-file.ts';

/** Address range, permissions, offset, device, inode and path. Shared memory has inodes too, which could match a file's. */
const SHARED_AND_WRITABLE = /^\S+ .w.s \S+ \S+ (\d+) +\/(?!dev\/zero |SYSV|memfd:|\[aio\])/gm;

/** Ignores the device, because btrfs reports different ones here and to `stat`. */
export function parseMapped(maps: string): bigint[] {
  return [...maps.matchAll(SHARED_AND_WRITABLE)].map(([, inode = '0']) => BigInt(inode));
}

/** Null if this agent may not inspect one of the processes. */
export function readMapped(pids: readonly number[]): bigint[] | null {
  return unless(['EACCES', 'EPERM'], () => pids.flatMap((pid) => parseMapped(mapsOf(pid))));
}

/** Once the first thread of a process has ended, only the others show its memory. */
function mapsOf(pid: number): string {
  let maps = readKernelFile(`/proc/${pid}/maps`);
  if (maps !== '') return maps;
  for (const thread of unlessEnded(() => readdirSync(`/proc/${pid}/task`), []))
    maps ||= readKernelFile(`/proc/${pid}/task/${thread}/maps`);
  return maps;
}
