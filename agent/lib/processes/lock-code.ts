/*
 * When memory is short, the kernel drops a program's code from its cache like any other file. Each page must then be
 * read again, behind all the writes that wait for the disk. On an SD card, that silences a process for seconds, and its
 * host looks dead. `MemoryLow` needs cgroup v2 with the memory controller, and covers only pages that the service read first.
 */
import { systemCall } from '../files/system-calls.ts';
import { textOrEmpty } from '../files/text-or-empty.ts';

const MLOCK_ONFAULT = 1;
const MADV_DONTNEED = 4;
/** An entry of /proc/PID/smaps for a read-only mapping of a file: start, end, rights, path and details. */
const MAPPING = /^([\da-f]+)-([\da-f]+) (r-.)p \S+ \S+ [1-9]\d* +(.+)\n((?:\w+:.*\n)+)/gm;
/** Changed pages, such as the linker's tables, would be lost. The flag `ac` marks a mapping that was ever writable. */
const MAY_BE_CHANGED = /^(?:Anonymous|Swap): +[1-9]|^VmFlags:.* ac\b/m;
/** Locked pages are lost to apps and builds, so code that ran only once must not stay. */
const RENEW_MS = 3_600_000;

/** The address ranges of programs and libraries whose pages can all be read again from their files. */
export function codeRanges(smaps: string): readonly { readonly from: bigint; readonly bytes: bigint }[] {
  const mappings = [...smaps.matchAll(MAPPING)].filter((match) => !MAY_BE_CHANGED.test(match[5] ?? ''));
  const programs = new Set(mappings.filter((match) => match[3] === 'r-x').map((match) => match[4]));
  return mappings
    .filter((match) => programs.has(match[4]))
    .map(([, start, end]) => ({
      from: BigInt(`0x${start}`),
      bytes: BigInt(`0x${end}`) - BigInt(`0x${start}`),
    }));
}

/**
 * Keeps the parts of Node and its libraries in memory that are used from now on. Call it after the start, which uses
 * far more. All of Kith's processes share those pages, and children do not inherit the locks.
 * @returns false if the host refuses. Users other than root need a `RLIMIT_MEMLOCK` above the size of those files
 */
export function lockCode(): boolean {
  const ranges = codeRanges(textOrEmpty('/proc/self/smaps'));
  try {
    systemCall('munlockall');
    for (const { from, bytes } of ranges) {
      // This only unmaps the pages. They stay in the cache, and each is locked when it is next used.
      systemCall('madvise', from, bytes, MADV_DONTNEED);
      systemCall('mlock2', from, bytes, MLOCK_ONFAULT);
    }
  } catch {
    return false;
  }
  setTimeout(lockCode, RENEW_MS).unref();
  return ranges.length > 0;
}
