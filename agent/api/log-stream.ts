import type { Logs } from '../../src/interfaces/logs.ts';
import {
  cursorText,
  endEvent,
  gapEvent,
  isAfter,
  laterCursor,
  lineEvent,
  missingEvent,
  parseCursor,
  plainLines,
} from '../../src/monitoring/logs/log-event.ts';
import type { LogCursor } from '../../src/monitoring/logs/log-event.ts';
import { TailProgress } from '../../src/monitoring/logs/tail-progress.ts';
import { LOG_LINES_MAX } from '../../src/api/endpoints/log-sessions.ts';
import { peerRef } from '../../src/api/peer-names.ts';
import { withoutOutput } from './server-output.ts';
import { reasonOf } from './open-streams.ts';
import type { LogSession } from './log-sessions.ts';
import { writeAll } from './write-all.ts';
import type { Api, ApiRequest } from './api.ts';

const KEEP_ALIVE_MS = 25_000;

/**
 * Serves a log session as Server-Sent Events, or as bare lines. A session ends after the backlog. A tail runs until the client
 * leaves, the server closes or `ended` aborts; the reason of `ended` becomes the last line. Clients can resume with
 * `Last-Event-ID`.
 */
export async function streamLogs(
  request: ApiRequest,
  session: LogSession,
  ended: AbortSignal,
): Promise<void> {
  const { api, message, response } = request;
  const lastEventId = message.headers['last-event-id']?.toString();
  const signal = request.signal(ended);
  const isPlain = session.isPlain || message.headers.accept === 'text/plain';
  const framed = (events: string): string => (isPlain ? plainLines(events) : events);
  const type = isPlain ? 'text/plain; charset=utf-8' : 'text/event-stream';
  response.writeHead(200, { 'Content-Type': type, 'Cache-Control': 'no-store' }).flushHeaders();
  // Without this, the Heroku CLI lingers for 3 s after the stream ends.
  response.write(framed('retry: 10\n\n'));
  const keepAlive = setInterval(() => response.write(framed(': ping\n\n')), KEEP_ALIVE_MS);
  try {
    const events = session.tail
      ? tailEvents(api.logs, session, lastEventId, signal)
      : backlogEvents(api, session, parseCursor(lastEventId));
    for await (const event of events) {
      if (signal.aborted) break;
      await writeAll(response, framed(event), signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    clearInterval(keepAlive);
    if (ended.aborted) response.write(framed(endEvent(reasonOf(ended).message, nowUs())));
    // After a clean end, a tail reconnects automatically. A reset would make it fail.
    response.end();
  }
}

async function* backlogEvents(
  { logs, localPeer }: Api,
  { app, lines, filter, hidesOutput }: LogSession,
  from: LogCursor | null,
): AsyncIterable<string> {
  const recent = await logs.recent(app, lines, filter);
  let cursor = from;
  for (const line of recent.lines) {
    if (!isAfter(line, from)) continue;
    cursor = laterCursor(cursor, line);
    yield lineEvent(hidesOutput ? withoutOutput(line) : line, cursorText(cursor));
  }
  for (const peer of recent.missing) yield missingEvent(peerRef(localPeer.view(), peer).name, nowUs());
}

async function* tailEvents(
  logs: Logs,
  { app, lines, filter, hidesOutput }: LogSession,
  lastEventId: string | undefined,
  signal: AbortSignal,
): AsyncIterable<string> {
  const from = parseCursor(lastEventId);
  const received = new TailProgress(lastEventId);
  const sent = new TailProgress(lastEventId);
  let lastUs = from?.timeUs ?? nowUs();
  const batches =
    from === null
      ? logs.tail(app, lines, filter, signal)
      : logs.tail(app, LOG_LINES_MAX, filter, signal, received.marks);
  for await (const items of batches) {
    let events = '';
    for (const item of items) {
      if ('gap' in item) {
        events += gapEvent(item.gap.dropped, lastUs, nowUs());
      } else if (received.lacks(item.line)) {
        lastUs = item.line.timeUs;
        events += lineEvent(hidesOutput ? withoutOutput(item.line) : item.line, sent.pass(item.line));
      }
    }
    if (events !== '') yield events;
  }
}

const nowUs = (): number => Date.now() * 1_000;
