/* One host's part of a search. Paths are raw, and the name of a found entry is its whole path. */
import type { FileHandle } from 'node:fs/promises';
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import type { NameMatcher } from '../../../../src/api/files/name-matcher.ts';
import { childPath } from '../../../../src/api/files/raw-path.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { ANY_TYPE, entriesIn, pin, pinIn, typeOf } from './disk-files.ts';
import type { FindReply } from './file-service.ts';

export type OnFound = (entry: RawEntry) => void;

export const MATCHES_MAX = 500;
/** Half of what fits into a reply. */
const MATCHES_BYTES_MAX = 512 * 1024;
/** Each level keeps two descriptors open. */
const DEPTH_MAX = 100;

/** Answers with what `walk` has found by the deadline, even if a disk or a download does not react to the signal. */
export async function collectMatches(
  walk: (onFound: OnFound, signal: AbortSignal) => Promise<void>,
  deadline: AbortSignal,
  explain: (error: unknown) => string,
): Promise<FindReply> {
  if (deadline.aborted) return { entries: [], gap: { cause: 'timeout' } };
  const { promise, resolve } = Promise.withResolvers<FindReply>();
  const over = new AbortController();
  const entries: RawEntry[] = [];
  let bytes = 0;
  const end = (gap: FindReply['gap']): void => {
    resolve({ entries, gap });
    over.abort();
  };
  const onFound: OnFound = (entry) => {
    if (over.signal.aborted) return;
    bytes += Buffer.byteLength(JSON.stringify(entry));
    if (entries.length === MATCHES_MAX || bytes > MATCHES_BYTES_MAX) end({ cause: 'too_many' });
    else
      entries.push({ ...entry, modifiedAt: Number.isNaN(entry.modifiedAt) ? undefined : entry.modifiedAt });
  };
  deadline.addEventListener('abort', () => end({ cause: 'timeout' }), { signal: over.signal });
  walk(onFound, over.signal).then(
    () => end(null),
    (error: unknown) => over.signal.aborted || end({ cause: 'failed', message: explain(error) }),
  );
  return promise;
}

/** Follows no links. A folder that cannot be read fails the walk, but only after all others have been read. */
export async function findOnDisk(
  root: string,
  matches: NameMatcher,
  onFound: (entry: RawEntry) => void | Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  let failure: unknown;
  async function walk(folder: FileHandle, parent: string, depth: number): Promise<void> {
    if (depth > DEPTH_MAX) throw new Error(`folders are nested more than ${DEPTH_MAX} deep`);
    for await (const { name, type } of entriesIn(folder, signal)) {
      const isMatch = matches(parent, name);
      if (!isMatch && type !== 'folder') continue;
      await using handle = await pinIn(folder, name);
      if (handle === null) continue;
      const entry = await describe(handle, childPath(parent, name));
      if (isMatch) await onFound(entry);
      if (entry.type === 'folder')
        await walk(handle, entry.name, depth + 1).catch((error: unknown) => (failure ??= error));
    }
  }
  await using top = await pin(root, '', ['folder']);
  await walk(top, '', 0);
  if (failure !== undefined) throw failure as Error;
}

/** Returns those that exist. */
export async function lookUp(root: string, paths: readonly string[]): Promise<readonly RawEntry[]> {
  // A disk that is not mounted says nothing about its files.
  await (await pin(root, '', ['folder'])).close();
  const found: RawEntry[] = [];
  for (const path of paths) {
    try {
      await using handle = await pin(root, path, ANY_TYPE);
      found.push(await describe(handle, path));
    } catch (error) {
      if (!hasCode(error, ['not_found', 'conflict'])) throw error;
    }
  }
  return found;
}

/** The time is in whole ms, as from a backup. */
async function describe(handle: FileHandle, path: string): Promise<RawEntry> {
  const stats = await handle.stat({ bigint: true });
  return { name: path, type: typeOf(stats), bytes: Number(stats.size), modifiedAt: Number(stats.mtimeMs) };
}
