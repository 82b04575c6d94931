import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { access } from 'node:fs/promises';
import type { SlugFile } from '../../../src/interfaces/slug-files.ts';
import { isUnreadable } from './unreadable.ts';

/** @param pace awaited after each chunk, to limit the rate */
export async function matchesId(
  { id, path }: SlugFile,
  pace?: (bytes: number) => Promise<void>,
): Promise<boolean> {
  const sum = createHash('sha256');
  try {
    for await (const chunk of createReadStream(path, { highWaterMark: 1024 ** 2 }) as AsyncIterable<Buffer>) {
      sum.update(chunk);
      await pace?.(chunk.length);
    }
  } catch (error) {
    if (isUnreadable(error)) return false;
    throw error;
  }
  return sum.digest('hex') === id;
}

/** Call this before unpacking: neither tar nor our zstd frames notice a flipped bit in a file's content. */
export async function mustMatchId(file: SlugFile): Promise<void> {
  await access(file.path);
  if (!(await matchesId(file))) throw new Error(`"${file.path}" is damaged`);
}
