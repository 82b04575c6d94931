import { driftMs } from '../../clock-skew.ts';
import type { Ending, Span, WalHead } from './span-types.ts';

/** The default of `initdb`, which Kith never changes. */
export const SEGMENT_BYTES = 16 * 1024 ** 2;
/** A larger jump of a clock makes the times around it unusable. */
const JUMP_MS_MAX = 30_000;

export function segmentStart(position: number): number {
  return position - (position % SEGMENT_BYTES);
}

/** The file with this position. A new timeline begins with a copy of the segment in which it branches off. */
export function segmentName(
  { timeline, lineage }: Pick<WalHead, 'timeline' | 'lineage'>,
  position: number,
): string {
  const owner = ancestors(lineage).find(({ end }) => position < segmentStart(end))?.timeline ?? timeline;
  const segment = Math.floor(position / SEGMENT_BYTES);
  return [owner, Math.floor(segment / 256), segment % 256]
    .map((part) => part.toString(16).toUpperCase().padStart(8, '0'))
    .join('');
}

/** Why the server's WAL cannot continue the span. If null, the fingerprints must still be compared. */
export function endingOf(span: Span, head: WalHead): Ending | null {
  if (span.system !== head.system) return 'replaced';
  const path = [...ancestors(head.lineage), { timeline: head.timeline, end: head.position }];
  const shared = path.find(({ timeline }) => timeline === span.timeline);
  if (shared === undefined || shared.end < span.end || !head.lineage.startsWith(span.lineage))
    return 'diverged';
  return driftMs(head, span.skewMs) > JUMP_MS_MAX || head.serverAt - span.skewMs < span.to - JUMP_MS_MAX
    ? 'clock'
    : null;
}

function ancestors(lineage: string): readonly { readonly timeline: number; readonly end: number }[] {
  return [...lineage.matchAll(/^(\d+)\t([0-9A-F]+)\/([0-9A-F]+)/gm)].map(([, timeline, high, low]) => ({
    timeline: Number(timeline),
    end: Number(`0x${high}`) * 2 ** 32 + Number(`0x${low}`),
  }));
}
