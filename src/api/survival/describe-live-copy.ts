import { formatDuration } from '../../lib/text/duration.ts';
import type { LiveCopyResource } from './live-copy-types.ts';
import type { DamagedFile } from '../../lib/reports/mirror.ts';

/** `on attic, 10s old` */
export function describeLiveCopy({
  state,
  peer,
  age_seconds: age,
  sent_bytes: sent,
  total_bytes: total,
}: LiveCopyResource): string {
  if (peer === null) return 'waiting for a host';
  if (state === 'unreachable') return `on ${peer.name}, unreachable`;
  const progress = sent === null ? '' : `, ${Math.round(sent / 1_024 ** 2)} MB sent`;
  const whole = total === undefined ? '' : `, ${Math.round(total / 1_024 ** 2)} MB in all`;
  if (age === null) return `copying to ${peer.name}${progress}${whole}`;
  return `on ${peer.name}, ${formatDuration(age * 1_000)} old${progress}`;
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
