import type { PeerId } from '../../../src/ids.ts';
import type { LogItem } from '../../../src/interfaces/logs.ts';
import { matchesFilter } from '../../../src/monitoring/logs/filter.ts';
import type { LogFilter } from '../../../src/monitoring/logs/line.ts';
import { shortPeer } from '../../../src/monitoring/logs/log-event.ts';
import { mergeByTime } from '../../../src/monitoring/logs/merge.ts';
import type { LogMarks } from '../../../src/monitoring/logs/tail-progress.ts';
import type { LogReply } from './exchange.ts';

type Replies = ReadonlyMap<PeerId, LogReply | null>;

/** The matching lines of all replies, oldest first. */
export function backlogOf(replies: Replies, filter: LogFilter): readonly LogItem[] {
  return mergeByTime([...replies.values()].map((reply) => reply?.lines ?? []))
    .filter((line) => matchesFilter(filter, line))
    .map((line) => ({ line, boot: replies.get(line.peer)?.position.boot ?? 0 }));
}

/** Counts the lines after each mark that the unfiltered replies lack. */
export function gapsSince(marks: LogMarks, replies: Replies): readonly LogItem[] {
  return [...replies].flatMap(([peer, reply]) => {
    const mark = marks.get(shortPeer(peer));
    if (mark === undefined || reply === null) return [];
    const dropped = reply.position.seq - mark - reply.lines.filter(({ seq }) => seq > mark).length;
    return dropped > 0 ? [{ gap: { peer, dropped } }] : [];
  });
}
