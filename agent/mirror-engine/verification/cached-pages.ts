import { systemCall, unless } from '../../lib/volume-files/system-calls.ts';

const PROT_NONE = 0;
const MAP_SHARED = 1;
/** The answer takes one byte for each page. */
const FILE_BYTES_MAX = 64 * 1024 ** 3;

/**
 * Tells which parts of a file were in the page cache at this call. A page that a program has just written still is.
 * All count as cached if the kernel does not tell, as for a file that the agent may not write. See mincore(2).
 */
export function cachedPages(fd: number, size: number): (offset: number) => boolean {
  if (size > FILE_BYTES_MAX) return () => true;
  const pageBytes = systemCall('getpagesize');
  const pages = Buffer.alloc(Math.ceil(size / pageBytes), 1);
  unless(['EACCES', 'EAGAIN', 'EINVAL', 'ENODEV', 'ENOMEM', 'ENOSYS', 'EPERM'], () => {
    const address = systemCall('mmap', 0, size, PROT_NONE, MAP_SHARED, fd, 0);
    try {
      systemCall('mincore', address, size, pages);
    } finally {
      systemCall('munmap', address, size);
    }
  });
  return (offset) => pages[Math.floor(offset / pageBytes)] !== 0;
}
