/*
 * When memory is short, the kernel drops a program's code from its cache like any other file. Each page must then be
 * read again, behind all the writes that wait for the disk. On an SD card, that silences a process for seconds, and its
 * host looks dead. `MemoryLow` needs cgroup v2 with the memory controller, and covers only pages that the service read first.
 */
import { systemCall } from '../files/system-calls.ts';
import { textOrEmpty } from '../files/text-or-empty.ts';

/** Locks only the pages that are used, about 40 MiB. All of Kith's processes share them. */
const MLOCK_ONFAULT = 1;
/** A line of /proc/PID/maps for a private mapping of a file: start, end, rights and path. */
const MAPPING = /^([\da-f]+)-([\da-f]+) (r..)p \S+ \S+ [1-9]\d* +(.+)$/gm;
/** A build that still needs the memory then asks again. */
const LENT_MS = 10_000;

const lendings = new EventTarget();
let isLocked = false;
let relock: NodeJS.Timeout | undefined;

/**
 * Keeps the used parts of Node and its libraries in memory. Children do not inherit the locks.
 * @returns false if the host refuses. Users other than root need a `RLIMIT_MEMLOCK` above the size of those files
 */
export function lockCode(): boolean {
  const mappings = [...textOrEmpty('/proc/self/maps').matchAll(MAPPING)];
  const programs = new Set(
    mappings.filter(([, , , rights]) => rights === 'r-x').map(([, , , , path]) => path),
  );
  try {
    for (const [, start, end, , path] of mappings) {
      if (!programs.has(path)) continue;
      const [from, to] = [BigInt(`0x${start}`), BigInt(`0x${end}`)];
      systemCall('mlock2', from, to - from, MLOCK_ONFAULT);
      isLocked = true;
    }
    return programs.size > 0;
  } catch {
    return false;
  }
}

/** Ends the locks for a short time, because a build would fail without that memory. */
export function lendCode(): void {
  lendings.dispatchEvent(new Event('lend'));
  if (!isLocked) return;
  systemCall('munlockall');
  clearTimeout(relock);
  relock = setTimeout(lockCode, LENT_MS).unref();
}

/** A page stays locked while any process locks it, so the router must lend its code too. */
export function onLendCode(listener: () => void, signal: AbortSignal): void {
  lendings.addEventListener('lend', listener, { signal });
}
