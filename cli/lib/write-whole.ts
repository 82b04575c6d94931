import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { replaceFile } from '../../outside/replace.ts';
import { fileError } from './line/file-error.ts';

const SYNC_BYTES = 16 * 1024 ** 2;

/**
 * Saves a response to a file that only its owner can read. `target` appears only once the download is complete.
 * @returns bytes written
 */
export async function writeWhole(target: string, sent: IncomingMessage): Promise<number> {
  // A unique name, so that neither a second download nor the remains of a killed one get in the way.
  const draft = `${target}.${randomBytes(4).toString('hex')}.partial`;
  let bytes = 0;
  async function* whole(): AsyncGenerator<Buffer> {
    // Syncing along the way leaves little to wait for at the end. The last sync reports any failure.
    await using file = await open(draft, 'r+');
    let syncAt = SYNC_BYTES;
    const goOn = (): void => void (syncAt = bytes + SYNC_BYTES);
    for await (const chunk of sent as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      yield chunk;
      if (bytes < syncAt) continue;
      syncAt = Infinity;
      file.datasync().then(goOn, goOn);
    }
    if (!sent.complete) throw new Error('the download was interrupted');
  }
  try {
    await replaceFile(target, whole(), { draft });
  } catch (error) {
    sent.destroy();
    throw fileError(target, error);
  }
  return bytes;
}
