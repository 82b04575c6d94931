import type { FolderRestoreResource } from './folder.ts';

/** The CLI and the dashboard describe a restore in the same words. */
export function restoreSummary(
  { peer, added, replaced, bytes }: FolderRestoreResource,
  formatBytes: (bytes: number) => string,
): string {
  if (added + replaced === 0) return `No file was added on ${peer.name}.`;
  const files = `${added} missing ${added === 1 ? 'file' : 'files'}`;
  return `Added ${files}${replaced > 0 ? ` and replaced ${replaced}` : ''} on ${peer.name} (${formatBytes(bytes)}).`;
}
