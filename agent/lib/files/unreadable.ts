/** Whether a file is gone or damaged. Other errors, such as too many open files, say nothing about the file. */
export function isUnreadable(error: unknown): boolean {
  return ['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN'].includes((error as NodeJS.ErrnoException).code ?? '');
}
