import type { Duplex } from 'node:stream';
import { parseJsonLine } from '../processes/json-lines.ts';

/** Anything larger belongs in the bytes that follow the line. */
const HEAD_BYTES_MAX = 1024 * 1024;
/** Each chunk takes a few hundred bytes of memory, even if it holds only one. */
const CHUNKS_MAX = 64;

/** Reads one line of JSON and leaves the rest in the channel. Rejects if the channel ends or is too slow. */
export async function readHead(
  channel: Duplex,
  withinMs: number,
  bytesMax: number = HEAD_BYTES_MAX,
): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const chunks: Buffer[] = [];
  let bytes = 0;
  const onEnd = (): void => reject(new Error('The channel closed before its first line'));
  const onReadable = (): void => {
    for (let chunk: Buffer | null = channel.read(); chunk !== null; chunk = channel.read()) {
      const end = chunk.indexOf(10);
      chunks.push(end === -1 ? chunk : chunk.subarray(0, end));
      if (chunks.length > CHUNKS_MAX) chunks.push(Buffer.concat(chunks.splice(0)));
      bytes += chunk.length;
      if (end === -1 && bytes <= bytesMax) continue;
      // Stop reading now: more data may arrive before `finally` runs.
      channel.off('readable', onReadable);
      if (end === -1) return reject(new Error(`The first line exceeded ${bytesMax} bytes`));
      if (end + 1 < chunk.length) channel.unshift(chunk.subarray(end + 1));
      return resolve(Buffer.concat(chunks));
    }
  };
  const timer = setTimeout(() => reject(new Error('The first line did not arrive in time')), withinMs);
  channel.on('readable', onReadable).on('end', onEnd).on('close', onEnd).on('error', reject);
  if (channel.destroyed) onEnd();
  try {
    return parseJsonLine(await promise);
  } finally {
    clearTimeout(timer);
    channel.off('readable', onReadable).off('end', onEnd).off('close', onEnd).off('error', reject);
  }
}
