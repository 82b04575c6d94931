/** EBADMSG and EUCLEAN, with which file systems report bad metadata. Node has no names for them. */
const BAD_METADATA = [-74, -117];

/** Whether a file is gone or damaged. Other errors, such as too many open files, say nothing about the file. */
export function isUnreadable(error: unknown): boolean {
  const { code = '', errno = 0 } = error as NodeJS.ErrnoException;
  return ['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN'].includes(code) || BAD_METADATA.includes(errno);
}

/** Returns null if the file is gone or damaged. */
export function unlessUnreadable<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (isUnreadable(error)) return null;
    throw error;
  }
}
