import { readdirSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { readKernelFile, unlessEnded } from './kernel-file.ts';

/** The last octal digit of the flags is the access mode. Linux shows the inode since 5.14. */
const WRITABLE = /^flags:\t\d*[12]\n(?:mnt_id:.*\n)?ino:\t(\d+)$/gm;
/** A server may have thousands of sockets. */
const READS_PER_TURN = 200;

export function parseOpened(fdinfo: string): bigint[] {
  return [...fdinfo.matchAll(WRITABLE)].map(([, inode = '0']) => BigInt(inode));
}

/** Null if this agent may not inspect one of the processes. */
export async function readOpened(pids: readonly number[]): Promise<bigint[] | null> {
  const inodes: bigint[] = [];
  let reads = 0;
  try {
    for (const pid of pids) {
      for (const fd of unlessEnded(() => readdirSync(`/proc/${pid}/fdinfo`), [])) {
        inodes.push(...parseOpened(readKernelFile(`/proc/${pid}/fdinfo/${fd}`)));
        reads += 1;
        if (reads % READS_PER_TURN === 0) await setImmediate();
      }
    }
    return inodes;
  } catch (error) {
    if (['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error;
  }
}
