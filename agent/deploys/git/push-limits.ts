import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { SOURCE_BYTES_MAX, SOURCE_ENTRIES_MAX } from '../../../src/deploys/builds/source-limits.ts';
import { PlatformError } from '../../../src/errors.ts';
import { outputOf, type Quarantine } from './git-process.ts';

const MIB = 1024 ** 2;
export const PUSH_BYTES_MAX = 1024 * MIB;

/** Aborts when an upload exceeds the limit, and discards the rest of it. Call it in the tick that pipes the request. */
export function whenTooLarge(request: IncomingMessage): AbortSignal {
  const tooLarge = new AbortController();
  let bytes = 0;
  request.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= PUSH_BYTES_MAX || tooLarge.signal.aborted || request.complete) return;
    request.unpipe().resume();
    const hint = 'Remove large files from the history, or deploy without it: kith builds:create -a APP';
    tooLarge.abort(new PlatformError('too_large', `it is larger than ${PUSH_BYTES_MAX / MIB} MiB`, { hint }));
  });
  return tooLarge.signal;
}

/** Why a commit is too large to build, or null. Reads only sizes, so the answer comes before anything is unpacked. */
export async function sizeRefusal(
  repo: string,
  commit: string,
  quarantine: Quarantine,
): Promise<string | null> {
  await using input = outputOf(repo, ['ls-tree', '-r', '-t', '-l', commit], quarantine);
  let [bytes, entries] = [0, 0];
  let largest = { bytes: 0, path: '' };
  const lines = createInterface({ input }).on('error', () => undefined);
  for await (const line of lines) {
    // Git quotes paths with control characters.
    const [, size = '0', path = ''] = / (\d+)\t(.*)/.exec(line) ?? [];
    bytes += Number(size);
    entries += 1;
    if (Number(size) > largest.bytes) largest = { bytes: Number(size), path };
    if (entries > SOURCE_ENTRIES_MAX)
      return `the commit has more than ${SOURCE_ENTRIES_MAX} files and folders. Leave generated files out of the repository.`;
  }
  if (bytes <= SOURCE_BYTES_MAX) return null;
  return `the commit's files take ${Math.ceil(bytes / MIB)} MiB, and the limit is ${SOURCE_BYTES_MAX / MIB} MiB. Remove large files, such as ${largest.path} (${Math.ceil(largest.bytes / MIB)} MiB).`;
}
