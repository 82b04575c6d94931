import type { Duplex } from 'node:stream';
import { readAtMost } from '../../../outside/send.ts';

/** Reads until the remote side ends the stream. Throws if it sends more than `bytesMax`. */
export async function readAll(channel: Duplex, bytesMax: number): Promise<Uint8Array> {
  const bytes = await readAtMost(channel, bytesMax);
  if (bytes === null) throw new Error(`Received more than ${bytesMax} bytes`);
  return bytes;
}
