import { Readable, type Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pipe } from 'it-pipe';
import { z } from 'zod';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogFilter, LogLine } from '../../../src/monitoring/logs/line.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import { isRecord, parseNumberedLine, toNumberedLine } from '../../../src/monitoring/logs/wire.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { jsonLines, toJsonLine } from '../../lib/processes/json-lines.ts';
import { openStream, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { isAppId } from './app-id.ts';
import { RING_LINES } from './ring.ts';
import { travelMs } from '../../../src/hosts/membership/timing.ts';
import { closeSignal } from '../../lib/waiting/close-signal.ts';

/** A peer that takes longer is reported as missing. */
const ASK_MS_MAX = 1_500;
/** Enough for a reply of pages over 1 Mbit/s. */
const PAGES_MS_MAX = 15_000;
/** Enough to search for a page, and to send it over 1 Mbit/s. */
export const SEARCH_MS_MAX = 25_000;
/** TCP starts slowly, so a full reply takes several round trips. */
export const REPLY_TRIPS = 5;
export const REPLY_PAGES_MAX = 16;
// Each reply line holds one log line or page. JSON escapes a control character with up to six bytes.
export const REPLY_LINE_BYTES_MAX = 128 * 1024;

/** Requests the last `lines` lines that match the filter or, if `after` is set, all later lines unfiltered. */
export type LogRequest = {
  readonly app: AppId;
  readonly lines: number;
  readonly filter: LogFilter;
  readonly after: LogPosition | null;
  /** With `after`: asks for pages, which reach further back. */
  readonly wantsPages?: boolean | undefined;
  /** See search/searcher.ts. */
  readonly search?: unknown;
};

/** Lines in order, either parsed or in pages (src/monitoring/logs/page.ts). */
export type LogReply = {
  readonly lines: readonly LogLine[];
  readonly pages?: readonly Buffer[];
  /** Where the reply ends. Unless `hasMore`, this is the peer's latest position. */
  readonly position: LogPosition;
  /** The first page may begin with lines that the reader has, up to this number. */
  readonly afterSeq?: number | undefined;
  readonly hasMore?: boolean | undefined;
};

export const positionShape: z.ZodType<LogPosition> = z.object({ boot: z.int().min(0), seq: z.int().min(0) });

const endShape = z.object({
  end: positionShape,
  afterSeq: z.int().optional(),
  hasMore: z.boolean().optional(),
});

/** Sends one JSON line for each log line or page (in base64), then `endShape`. */
export const logsService: PeerService<LogRequest> = {
  name: 'logs',
  request: z.object({
    app: z.custom<AppId>(isAppId),
    lines: z
      .int()
      .min(0)
      .transform((lines) => Math.min(lines, RING_LINES)),
    filter: z.object({
      source: z.enum(['app', 'heroku']).optional().catch(undefined),
      process: z.string().optional(),
    }),
    after: positionShape.nullable(),
    wantsPages: z.boolean().optional(),
    search: z.unknown().optional(),
  }),
  reply: anyReply,
  replyFormat: 'none',
};

/** Asks one peer. Rejects if the complete reply does not arrive in time. */
export async function askForLogs(
  mesh: AskingMesh,
  peer: PeerId,
  request: LogRequest,
  signal?: AbortSignal,
): Promise<LogReply> {
  // A peer in a flood is slow to accept the channel, and a tail that gives up skips the lines.
  const options = { withinMs: patienceMs(request), ...(signal === undefined ? {} : { signal }) };
  const { channel } = await openStream(mesh, peer, logsService, request, options);
  const giveUp = (): void => void channel.destroy(new Error('Stopped waiting for log lines'));
  using _ = setTimeout(giveUp, replyMs(mesh, peer, request));
  return await pipe(channel, jsonLines(REPLY_LINE_BYTES_MAX), (rows) =>
    collectReply(rows, request.app, peer),
  );
}

export function serveLogs(
  mesh: Mesh,
  answer: (request: LogRequest, from: PeerId) => Promise<LogReply>,
  search?: (request: LogRequest, signal: AbortSignal) => Promise<AsyncIterable<string>>,
): void {
  serveStream(mesh, logsService, async (request, from) => {
    if (search !== undefined && request.search !== undefined) {
      const talk = async (channel: Duplex): Promise<void> => {
        using _ = setTimeout(() => channel.destroy(), SEARCH_MS_MAX * 2).unref();
        await pipeline(await search(request, closeSignal(channel)), channel.resume());
      };
      return { reply: null, talk };
    }
    const out = Readable.from(rowsOf(await answer(request, from)));
    const timer = setTimeout(() => out.destroy(), replyMs(mesh, from, request) * 2).unref();
    return { reply: null, out: out.once('close', () => clearTimeout(timer)) };
  });
}

function replyMs(mesh: AskingMesh, peer: PeerId, request: LogRequest): number {
  return patienceMs(request) + travelMs(mesh.distanceMs?.(peer) ?? 0, REPLY_TRIPS);
}

function patienceMs({ wantsPages }: LogRequest): number {
  return wantsPages === true ? PAGES_MS_MAX : ASK_MS_MAX;
}

function* rowsOf({ lines, pages = [], position, afterSeq, hasMore }: LogReply): Generator<string> {
  if (lines.length > 0) yield lines.map((line) => toJsonLine(toNumberedLine(line))).join('');
  for (const page of pages) yield `"${page.toString('base64')}"\n`;
  yield toJsonLine({ end: position, afterSeq, hasMore });
}

async function collectReply(rows: AsyncIterable<unknown>, app: AppId, peer: PeerId): Promise<LogReply> {
  const lines: LogLine[] = [];
  const pages: Buffer[] = [];
  for await (const row of rows) {
    if (isRecord(row) && 'end' in row) {
      const { end, ...rest } = endShape.parse(row);
      return { lines, pages, position: end, ...rest };
    }
    const line = parseNumberedLine(row, app, peer);
    if (line !== null && lines.length < RING_LINES) lines.push(line);
    else if (typeof row === 'string' && pages.length < REPLY_PAGES_MAX)
      pages.push(Buffer.from(row, 'base64'));
    else throw new Error('The reply has invalid or too many log lines');
  }
  throw new Error('The reply ended early');
}
