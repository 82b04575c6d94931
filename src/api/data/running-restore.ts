import { withTimeLeft } from '../../lib/text/time-left.ts';
import type { AppRef } from '../app.ts';
import { formatSize } from '../../lib/text/format-size.ts';

/** A volume whose files a host is fetching from a backup. */
export type RunningRestoreResource = {
  readonly app: AppRef;
  readonly volume: { readonly id: string; readonly name: string };
  readonly backup: string | null;
  readonly done_bytes: number;
  /** Null while it is unknown, and for an archive. */
  readonly total_bytes: number | null;
  readonly seconds_left: number | null;
};

/** `12 GB of 1.5 TB, about 4h 10m left` */
export function describeFetched(
  doneBytes: number,
  totalBytes: number | null,
  seconds: number | null,
): string {
  return `${formatSize(doneBytes)}${totalBytes === null ? '' : ` of ${formatSize(totalBytes)}`}${withTimeLeft(seconds)}`;
}

export function describeRestoreProgress(restore: RunningRestoreResource): string {
  const { app, volume, done_bytes: done, total_bytes: total, seconds_left: seconds } = restore;
  return `"${volume.name}" of "${app.name}", ${describeFetched(done, total, seconds)}`;
}
