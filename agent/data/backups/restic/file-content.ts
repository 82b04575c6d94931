import type { Readable, Writable } from 'node:stream';
import { PlatformError } from '../../../../src/errors.ts';
import { noteSpentBuffers } from '../../../lib/processes/spent-buffers.ts';
import { whenDrained } from '../../../lib/waiting/when-drained.ts';

/**
 * The bytes of a file in transit. `chunks` can be read once, and throws unless it has exactly `bytes` bytes.
 * Reading it, even in part, releases the file or connection behind it.
 */
export type FileContent = {
  readonly bytes: number;
  readonly chunks: AsyncIterable<Uint8Array> | readonly Uint8Array[];
};

/** Each write has a fixed cost in every layer below, and restic's requests arrive in far smaller chunks. */
const BATCH_BYTES = 256 * 1024;

export function contentOf(whole: Uint8Array): FileContent {
  return { bytes: whole.length, chunks: [whole] };
}

/** @param source may end early or be too long, which fails the content */
export function sizedContent(bytes: number, source: AsyncIterable<Uint8Array>): FileContent {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    let seen = 0;
    for await (const chunk of source) {
      seen += chunk.length;
      if (seen > bytes)
        throw new PlatformError('unavailable', `Received more than the ${bytes} bytes of a file`);
      noteSpentBuffers(chunk.length);
      yield chunk;
    }
    if (seen < bytes)
      throw new PlatformError('unavailable', `The link broke after ${seen} of ${bytes} bytes`);
  }
  return { bytes, chunks: chunks() };
}

/** The body of a request. Its stream stays open after a failure, because the answer must still get out. */
export function requestContent(bytes: number, request: Readable): FileContent {
  return sizedContent(bytes, request.iterator({ destroyOnReturn: false }));
}

/** Only for content that is small, or that must be known in full before it is sent. */
export async function gather(
  { bytes, chunks }: FileContent,
  into: Buffer = Buffer.allocUnsafe(bytes),
): Promise<Buffer> {
  const whole = into.subarray(0, bytes);
  let at = 0;
  for await (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  return whole;
}

/** Writes the content at the pace of `to`, and ends `to`. Stops if `to` closes, and rejects only if the content fails. */
export async function sendContent({ chunks }: FileContent, to: Writable): Promise<void> {
  const batch: Uint8Array[] = [];
  let batchBytes = 0;
  for await (const chunk of chunks) {
    if (to.destroyed) return;
    batch.push(chunk);
    batchBytes += chunk.length;
    if (batchBytes < BATCH_BYTES) continue;
    batchBytes = 0;
    writeAll(to, batch.splice(0));
    await new Promise<void>((resolve) => whenDrained(to, resolve));
    if (to.destroyed) return;
  }
  if (to.destroyed) return;
  writeAll(to, batch);
  to.end();
}

function writeAll(to: Writable, chunks: readonly Uint8Array[]): void {
  to.cork();
  for (const chunk of chunks) to.write(chunk);
  to.uncork();
}
