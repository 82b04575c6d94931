import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { decodeText } from '../src/lib/text/decode-text.ts';
import { SOURCE_BYTES_MAX, SOURCE_ENTRIES_MAX, sourceTooLarge } from '../src/deploys/builds/source-limits.ts';
import { IncompleteTarError, readTar } from '../src/deploys/builds/read-tar.ts';
import { gunzipped } from './gunzipped.ts';
import { inFolder, partsOf } from '../src/deploys/builds/layout/paths.ts';

const NAME = 'app.json';
const BYTES_MAX = 1024 * 1024;

/**
 * Reads app.json from the root of a `.tar` or `.tar.gz`, or from its only top-level folder (as in GitHub archives).
 * Returns null if there is none.
 * @param folder the app's folder in the repository
 * @throws PlatformError `bad_request` for an invalid archive, `too_large` above `bytesMax` unpacked
 */
export async function readManifest(
  path: string,
  signal: AbortSignal,
  bytesMax = SOURCE_BYTES_MAX,
  folder = '',
): Promise<string | null> {
  const found = new Map<number, string>();
  // Two top-level names show that no single folder wraps the repository.
  const tops = new Set<string>();
  let entries = 0;
  try {
    for await (const entry of readTar(readUnpacked(path, signal, bytesMax))) {
      entries += 1;
      if (entries > SOURCE_ENTRIES_MAX) throw sourceTooLarge('read', bytesMax);
      const [top] = partsOf(entry.path);
      if (top !== undefined && tops.size < 2) tops.add(top);
      const depth = entry.type === 'file' && entry.bytes <= BYTES_MAX ? depthOf(entry.path, folder) : null;
      if (depth !== null) found.set(depth, decodeText(await buffer(entry.content)));
    }
  } catch (error) {
    // The build reports an empty or truncated archive.
    if (!(error instanceof IncompleteTarError)) throw error;
  }
  return found.get(0) ?? (tops.size === 1 ? found.get(1) : undefined) ?? null;
}

async function* readUnpacked(
  path: string,
  signal: AbortSignal,
  bytesMax: number,
): AsyncGenerator<Uint8Array> {
  const source = createReadStream(path, { signal });
  let bytes = 0;
  try {
    for await (const chunk of await gunzipped(source)) {
      bytes += chunk.byteLength;
      if (bytes > bytesMax) throw sourceTooLarge('read', bytesMax);
      yield chunk;
    }
  } finally {
    source.destroy();
  }
}

/** How many folders (0 or 1) wrap the repository, if this is the app's app.json. Null for other files. */
function depthOf(path: string, folder: string): number | null {
  const parts = partsOf(path);
  return [0, 1].find((depth) => parts.slice(depth).join('/') === inFolder(folder, NAME)) ?? null;
}
