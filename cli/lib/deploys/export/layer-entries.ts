import { createReadStream } from 'node:fs';
import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract, type Header } from 'tar-stream';
import { ZLIB_CHUNKS } from './image-folder.ts';

/**
 * The entries of an image that `isWanted` accepts, by absolute path.
 * @param files the image's layers, lowest first
 */
export async function layerEntries(
  files: readonly string[],
  isWanted: (header: Header, path: string) => boolean,
): Promise<ReadonlyMap<string, Header>> {
  const tree = new Map<string, Header>();
  for (const file of files) {
    const entries = extract();
    // The loop below receives the error.
    pipeline(createReadStream(file), createGunzip(ZLIB_CHUNKS), entries).catch(() => {});
    for await (const entry of entries) {
      const { header } = entry;
      const path = posix.resolve('/', header.name);
      if (isWanted(header, path)) tree.set(path, header);
      else tree.delete(path.replace('/.wh.', '/'));
      entry.resume();
    }
  }
  return tree;
}
