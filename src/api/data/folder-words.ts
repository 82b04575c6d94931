import { withTimeLeft } from '../../lib/text/time-left.ts';
import type { FolderProgressResource, FolderRestoreResource } from './folder.ts';

/** The CLI and the dashboard describe a restore in the same words. */
export function restoreSummary(
  { peer, added, replaced, bytes }: FolderRestoreResource,
  formatBytes: (bytes: number) => string,
): string {
  if (added + replaced === 0) return `No file was added on ${peer.name}.`;
  const files = `${added} missing ${added === 1 ? 'file' : 'files'}`;
  return `Added ${files}${replaced > 0 ? ` and replaced ${replaced}` : ''} on ${peer.name} (${formatBytes(bytes)}).`;
}

/** Null if the restore is complete. */
export function restoreFailure({ failed = 0 }: FolderRestoreResource): string | null {
  if (failed === 0) return null;
  return `The restore is incomplete: ${failed} ${failed === 1 ? 'file or folder' : 'files or folders'} could not be written`;
}

export function restoreProgress(
  { done_bytes: done, total_bytes: total, seconds_left: seconds }: FolderProgressResource,
  formatBytes: (bytes: number) => string,
): string {
  return total === null
    ? 'looking for files'
    : `${formatBytes(done)} of ${formatBytes(total)}${withTimeLeft(seconds)}`;
}
