import { addAbortListener, once } from 'node:events';
import type { Readable } from 'node:stream';
import { reasonOf } from './open-streams.ts';
import { writeAll } from './write-all.ts';
import type { ApiRequest } from './api.ts';

// Clients time out after 60 s of silence. Like Heroku, send NUL bytes as a keepalive.
const KEEP_ALIVE_MS = 25_000;

/**
 * Streams build or release output until it ends, the client leaves, or the server closes. If `ended` aborts, its
 * reason is appended to the output.
 */
export async function streamOutput(request: ApiRequest, output: Readable, ended: AbortSignal): Promise<void> {
  const { response } = request;
  const signal = request.signal(ended);
  response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8', 'Cache-Control': 'no-store' });
  response.flushHeaders();
  const keepAlive = setInterval(() => response.write('\0'), KEEP_ALIVE_MS);
  using _ = addAbortListener(signal, () => output.destroy());
  try {
    for await (const chunk of output) await writeAll(response, chunk as Buffer | string, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    clearInterval(keepAlive);
    output.destroy();
    if (ended.aborted) response.write(`\n !     ${reasonOf(ended).message}\n`);
    response.end();
  }
  if (!response.writableFinished && !response.destroyed) await once(response, 'close');
}
