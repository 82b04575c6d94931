import { REPLY_PAGES_MAX, type LogReply, type LogRequest } from './exchange.ts';
import type { RingStore } from './ring-store.ts';
import type { LogSpool } from './spool.ts';

/** Reads this peer's lines for a local or remote reader. */
export async function answerLogRequest(
  rings: RingStore,
  spool: LogSpool,
  request: LogRequest,
): Promise<LogReply> {
  const { app, lines, filter, after, wantsPages } = request;
  const { boot } = rings;
  const ring = rings.ring(app);
  if (ring === null) return { lines: [], position: { boot, seq: 0 } };
  if (after === null) return { lines: ring.last(lines, filter), position: ring.position };
  const afterSeq = ring.seqOf(after);
  if (wantsPages !== true) return { lines: ring.after(afterSeq), position: ring.position };
  const spooled = spool.read(app, afterSeq);
  if (spooled !== null) {
    return {
      lines: [],
      pages: await spooled.pages,
      position: { boot, seq: spooled.lastSeq },
      afterSeq,
      hasMore: true,
    };
  }
  const pages = ring.pagesAfter(afterSeq).slice(0, REPLY_PAGES_MAX);
  const seq = pages[REPLY_PAGES_MAX - 1]?.lastSeq ?? ring.position.seq;
  const copies = pages.map((page) => Buffer.from(page.bytes));
  return { lines: [], pages: copies, position: { boot, seq }, afterSeq, hasMore: seq < ring.position.seq };
}
