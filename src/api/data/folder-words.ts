import { withTimeLeft } from '../../lib/text/time-left.ts';
import type { FolderProgressResource, FolderRestoreResource } from './folder.ts';
import { formatSize } from '../../lib/text/format-size.ts';

/** The CLI and the dashboard describe a restore in the same words. */
export function restoreSummary({ peer, added, replaced, bytes }: FolderRestoreResource): string {
  if (added + replaced === 0) return `No file was added on ${peer.name}.`;
  const files = `${added} missing ${added === 1 ? 'file' : 'files'}`;
  return `Added ${files}${replaced > 0 ? ` and replaced ${replaced}` : ''} on ${peer.name} (${formatSize(bytes)}).`;
}

/** Null if the restore is complete. */
export function restoreFailure({ failed = 0 }: FolderRestoreResource): string | null {
  if (failed === 0) return null;
  return `The restore is incomplete: ${failed} ${failed === 1 ? 'file or folder' : 'files or folders'} could not be written`;
}

export function restoreProgress({
  done_bytes: done,
  total_bytes: total,
  seconds_left: seconds,
}: FolderProgressResource): string {
  return total === null
    ? 'looking for files'
    : `${formatSize(done)} of ${formatSize(total)}${withTimeLeft(seconds)}`;
}
