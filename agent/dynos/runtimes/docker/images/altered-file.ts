import { posix } from 'node:path';
import { addAbortSignal, pipeline, type Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { extract, type Header } from 'tar-stream';

/** The Engine puts its own files there. */
const OF_ENGINE = /^\/(?:(?:dev|proc|sys)\/|etc\/(?:hosts|hostname|mtab|resolv\.conf)$|\.dockerenv$)/;
/** https://github.com/opencontainers/image-spec/blob/main/layer.md#whiteouts */
const WHITEOUT = '.wh.';
const OPAQUE = '.wh..wh..opq';

/** A file's checksum and the number of its layer. Null for what has no content to compare, such as a link. */
type Expected = { readonly sum: number | null; readonly layer: number };
type Entry = { readonly path: string; readonly header: Header; readonly sum: number };

/**
 * Finds a file that is missing from an unpacked image, or has other content than in its layers. After a power cut, files
 * that the Engine had just unpacked are often empty.
 * @param layers tars, lowest first
 * @param unpacked a tar of the image's files
 */
export async function findAlteredFile(
  layers: readonly (() => Readable)[],
  unpacked: () => Promise<Readable>,
  signal: AbortSignal,
): Promise<string | null> {
  const files = await expectedFiles(layers, signal);
  const links = new Set<string>();
  for await (const { path, header, sum } of entriesOf(await unpacked(), signal)) {
    const expected = files.get(path)?.sum ?? sum;
    // Of several names for one file, the Engine may give any as the file and the others as links.
    if (header.type !== 'link' && expected !== sum) return path;
    if (header.type === 'symlink') links.add(path);
    files.delete(path);
  }
  // The Engine may have followed a link when it unpacked the file.
  const missing = files
    .entries()
    .find(([path, { sum }]) => sum !== null && !foldersAbove(path).some((each) => links.has(each)));
  return missing?.[0] ?? null;
}

async function expectedFiles(
  layers: readonly (() => Readable)[],
  signal: AbortSignal,
): Promise<Map<string, Expected>> {
  const files = new Map<string, Expected>();
  /** The highest layer that hides what lower ones have in a folder. */
  const emptied = new Map<string, number>();
  for (const [layer, open] of layers.entries()) {
    for await (const { path, header, sum } of entriesOf(open(), signal)) {
      const { dir, base } = posix.parse(path);
      if (base === OPAQUE) emptied.set(dir, layer);
      else if (base.startsWith(WHITEOUT)) {
        const removed = posix.join(dir, base.slice(WHITEOUT.length));
        files.delete(removed);
        emptied.set(removed, layer);
      } else {
        if (header.type !== 'directory' && files.get(path)?.sum === null) emptied.set(path, layer);
        if (!OF_ENGINE.test(path)) files.set(path, { sum: isPlainFile(header) ? sum : null, layer });
      }
    }
  }
  for (const [path, { layer }] of files)
    if (foldersAbove(path).some((folder) => (emptied.get(folder) ?? 0) > layer)) files.delete(path);
  return files;
}

/** A sparse file's entry holds a map of its holes. */
function isPlainFile({ type, pax }: Header): boolean {
  return type === 'file' && !Object.keys(pax ?? {}).some((key) => key.startsWith('GNU.sparse.'));
}

function foldersAbove(path: string): readonly string[] {
  const folder = posix.dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}

async function* entriesOf(tar: Readable, signal: AbortSignal): AsyncGenerator<Entry> {
  // A failure of the pipeline also ends the loop with that error.
  const entries = pipeline(addAbortSignal(signal, tar), extract(), () => {});
  for await (const entry of entries) {
    let sum = 0;
    for await (const chunk of entry) sum = crc32(chunk as Buffer, sum);
    yield { path: posix.resolve('/', entry.header.name), header: entry.header, sum };
  }
}
