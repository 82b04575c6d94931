import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { replaceFile } from '../../outside/replace.ts';
import { fileError } from './line/file-error.ts';

/**
 * Saves a response to a file that only its owner can read. `target` appears only once the download is complete.
 * @returns bytes written
 */
export async function writeWhole(target: string, sent: IncomingMessage): Promise<number> {
  // A unique name, so that neither a second download nor the remains of a killed one get in the way.
  const draft = `${target}.${randomBytes(4).toString('hex')}.partial`;
  let bytes = 0;
  async function* whole(): AsyncGenerator<Buffer> {
    for await (const chunk of sent as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      yield chunk;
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
