import { formatDuration } from '../../lib/text/duration.ts';
import { withTimeLeft } from '../../lib/text/time-left.ts';
import type { LiveCopyResource, VerificationResource } from './live-copy-types.ts';
import type { DamagedFile, JobProgress } from '../../lib/reports/mirror.ts';
import { formatSize } from '../../lib/text/format-size.ts';

/** `on attic, 10s old` */
export function describeLiveCopy({
  state,
  peer,
  age_seconds: age,
  sent_bytes: sent,
  total_bytes: total,
  copied_bytes: copied,
  seconds_left: secondsLeft = null,
}: LiveCopyResource): string {
  if (peer === null) return 'waiting for a host';
  if (state === 'unreachable') return `on ${peer.name}, unreachable`;
  if (age === null && total !== undefined && copied !== undefined)
    return `copying to ${peer.name}, ${describeProgress({ doneBytes: copied, totalBytes: total, secondsLeft })}`;
  const progress = sent === null ? '' : `, ${formatSize(sent)} sent`;
  const whole = total === undefined ? '' : `, ${formatSize(total)} in all`;
  if (age === null) return `copying to ${peer.name}${progress}${whole}`;
  return `on ${peer.name}, ${formatDuration(age * 1_000)} old${progress}`;
}

/** `410 GiB of 1.5 TiB, about 3h 20m left` */
export function describeProgress({ doneBytes, totalBytes, secondsLeft }: JobProgress): string {
  return `${formatSize(doneBytes)} of ${formatSize(totalBytes)}${withTimeLeft(secondsLeft)}`;
}

/** Null unless the comparison has figures. */
export function describeVerifying({ progress }: VerificationResource): string | null {
  if (progress === undefined) return null;
  const { done_bytes: doneBytes, total_bytes: totalBytes, seconds_left: secondsLeft } = progress;
  return describeProgress({ doneBytes, totalBytes, secondsLeft });
}

export function describeFailover({
  failover,
  why_no_failover: why,
  failover_wait_seconds: wait,
}: LiveCopyResource): string {
  if (why !== null) return `auto, but not now: ${why}`;
  return wait === undefined ? failover : `${failover}, after ${formatDuration(wait * 1_000)}`;
}

/** `"2019/cat.jpg" on attic, "notes.db" on pi` */
export function describeFiles(files: readonly DamagedFile[]): string {
  return files.map(({ host, path }) => `${JSON.stringify(path)} on ${host}`).join(', ');
}
