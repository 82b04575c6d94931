import { withTimeLeft } from '../../lib/text/time-left.ts';
import type { RunningBackupResource } from './copy.ts';
import { formatSize } from '../../lib/text/format-size.ts';

/** `52 MB of 80 MB, about 5s left (host folder photos)`, for the CLI and the dashboard. */
export function describeBackupProgress({
  done_bytes: done,
  total_bytes: total,
  seconds_left: left,
  part,
}: RunningBackupResource): string {
  const bytes = `${formatSize(done)} ${total === null ? 'so far' : `of ${formatSize(total)}`}`;
  return `${bytes}${withTimeLeft(left)}${part === undefined ? '' : ` (${part})`}`;
}
