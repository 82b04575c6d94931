/* The Linux calls that Node lacks. All of them block. Their constants are the same on x64 and arm64. */
import { createRequire } from 'node:module';
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';

type Argument = number | bigint | string | ArrayBufferView;
type Call = (...values: Argument[]) => number | bigint;
type Koffi = { load(name: string): { func(signature: string): Call }; errno(): number };

const SIGNATURES = {
  clockGettime: 'int clock_gettime(int, void *)',
  close: 'int close(int)',
  fallocate: 'int fallocate(int, int, int64_t, int64_t)',
  fcntl: 'int fcntl(int, int, long)',
  fcntlLock: 'int fcntl(int, int, void *)',
  getsockopt: 'int getsockopt(int, int, int, void *, void *)',
  getxattr: 'long getxattr(const char *, void *, void *, size_t)',
  inotifyAdd: 'int inotify_add_watch(int, const char *, uint32_t)',
  inotifyInit: 'int inotify_init1(int)',
  inotifyRemove: 'int inotify_rm_watch(int, int)',
  ioctl: 'int ioctl(int, unsigned long, void *)',
  landlockAllow: 'long syscall(long, long, long, void *, long)',
  landlockCreate: 'long syscall(long, void *, long, long)',
  landlockRestrict: 'long syscall(long, long, long)',
  listxattr: 'long listxattr(const char *, void *, size_t)',
  lseek: 'int64_t lseek(int, int64_t, int)',
  mallocTrim: 'int malloc_trim(size_t)',
  memset: 'uintptr_t memset(void *, int, size_t)',
  mkfifo: 'int mkfifo(const char *, uint32_t)',
  prctl: 'int prctl(int, long, long, long, long)',
  readlinkat: 'long readlinkat(int, const char *, void *, size_t)',
  removexattr: 'int removexattr(const char *, void *)',
  renameat2: 'int renameat2(int, void *, int, void *, unsigned int)',
  setxattr: 'int setxattr(const char *, void *, void *, size_t, int)',
  syncFileRange: 'int sync_file_range(int, int64_t, int64_t, unsigned int)',
  syncfs: 'int syncfs(int)',
  utimensat: 'int utimensat(int, const char *, void *, int)',
} as const;

const calls = new Map<string, Call>();
let koffi: Koffi | undefined;

/** Loads the native library on first use. Throws errors with a `code`, as `node:fs` does. */
export function systemCall(name: keyof typeof SIGNATURES, ...values: Argument[]): number {
  koffi ??= createRequire(import.meta.url)('koffi') as Koffi;
  const call = calls.get(name) ?? koffi.load('libc.so.6').func(SIGNATURES[name]);
  calls.set(name, call);
  const result = Number(call(...values));
  if (result >= 0) return result;
  const errno = -koffi.errno();
  const code = getSystemErrorName(errno);
  throw Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}, ${name}`), { code });
}

export function hasCode(error: unknown, codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

/** Returns null if `work` fails with one of the codes. */
export function unless<T>(codes: readonly string[], work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    if (hasCode(error, codes)) return null;
    throw error;
  }
}
