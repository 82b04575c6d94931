import { once } from 'node:events';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ApiRequest } from './api.ts';
import { reasonOf } from './open-streams.ts';

export type Download = {
  /** A description for the log, e.g. `backup of a volume`. */
  readonly what: string;
  readonly type: string;
  /** In bytes, if known. */
  readonly length?: number;
  /** Aborts with a reason when the caller loses access. If omitted, the download always runs to completion. */
  readonly ended?: AbortSignal;
};

/**
 * Streams a download. Once the headers are sent, a failure can only be signalled by breaking the connection.
 * @throws PlatformError only if `ended` aborted before the first byte
 */
export async function download(
  { api, response }: ApiRequest,
  bytes: Readable,
  { what, type, length, ended }: Download,
): Promise<void> {
  if (isOver(ended)) {
    bytes.destroy();
    throw reasonOf(ended);
  }
  response.writeHead(200, {
    'Content-Type': type,
    ...(length === undefined ? {} : { 'Content-Length': length }),
    'Cache-Control': 'no-store',
  });
  try {
    await pipeline(bytes, response, {
      signal: ended === undefined ? api.closing : AbortSignal.any([api.closing, ended]),
    });
  } catch (err) {
    response.destroy();
    api.log.info({ what, err: isOver(ended) ? reasonOf(ended) : err }, 'download aborted');
  }
}

/** Waits for the first byte, so that an earlier failure can still be reported with its cause. */
export async function downloadOnceReadable(
  request: ApiRequest,
  chunks: AsyncIterable<Uint8Array>,
  describe: () => Download,
): Promise<void> {
  const file = Readable.from(chunks, { objectMode: false });
  request.api.downloadLinks.watch(request.caller.user, file, request.response);
  await once(file, 'readable');
  await download(request, file, describe());
}

function isOver(ended: AbortSignal | undefined): ended is AbortSignal {
  return ended?.aborted === true;
}
