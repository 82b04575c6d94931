import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, type Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, type Header, type Pack } from 'tar-stream';
import { CliError } from '../../../line/cli-error.ts';
import { fileError } from '../../../line/file-error.ts';
import { mustBeVisible, ownerOf } from '../file/confinement.ts';

/** `content` is absent for folders and links. */
export type Entry = {
  readonly header: Partial<Header> & { readonly name: string };
  readonly content?: () => Readable;
};

export type ListLimits = {
  readonly mibMax: number;
  readonly hint: string;
  readonly skips?: (name: string) => boolean;
};

const ENTRIES_MAX = 500_000;

/** Lists the files, folders and links of a folder, itself included. Stops as soon as it is too large. */
export function listFolder(root: string, { mibMax, hint, skips }: ListLimits): readonly Entry[] {
  mustBeVisible(root);
  const entries: Entry[] = [];
  const pending = ['.'];
  let bytes = 0;
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    const path = join(root, name);
    try {
      const entry = entryOf(path, name);
      if (entry === null) continue;
      entries.push(entry);
      bytes += entry.header.size ?? 0;
      for (const child of entry.header.type === 'directory' ? readdirSync(path).sort() : []) {
        if (skips?.(join(name, child)) !== true) pending.push(join(name, child));
      }
    } catch (cause) {
      throw fileError(path, cause);
    }
    if (bytes > mibMax * 2 ** 20)
      throw new CliError(`Cannot copy ${root}: it holds more than ${mibMax} MiB`, { hint });
    if (entries.length > ENTRIES_MAX)
      throw new CliError(`Cannot copy ${root}: it holds more than ${ENTRIES_MAX} files`);
  }
  return entries;
}

export function textEntry(name: string, text: string): Entry {
  return {
    header: { name, size: Buffer.byteLength(text) },
    content: () => Readable.from([Buffer.from(text)]),
  };
}

/** Ignores times and owners, which differ between checkouts. */
export async function digestEntries(entries: readonly Entry[]): Promise<string> {
  const digest = createHash('sha256');
  for (const { header, content } of entries) {
    digest.update(JSON.stringify([header.name, header.size, header.linkname, (header.mode ?? 0) & 0o100]));
    for await (const chunk of content?.() ?? []) digest.update(chunk);
  }
  return digest.digest('hex').slice(0, 40);
}

/** Packs the entries into a temporary file, which exists while `use` runs. */
export async function withArchive<T>(
  entries: readonly Entry[],
  compress: Transform,
  use: (file: string) => Promise<T>,
): Promise<T> {
  const dir = await mkdtemp(join(tmpdir(), 'kith-compose-'));
  try {
    const file = join(dir, 'archive');
    const tar = pack();
    const written = pipeline(Readable.from(tar), compress, createWriteStream(file));
    await Promise.all([addEntries(tar, entries), written]).catch((cause: unknown) => {
      throw fileError(cause instanceof Error && 'path' in cause ? String(cause.path) : file, cause);
    });
    return await use(file);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

async function addEntries(tar: Pack, entries: readonly Entry[]): Promise<void> {
  for (const { header, content } of entries) {
    if (content === undefined) tar.entry({ ...header });
    else await pipeline(content(), tar.entry({ ...header }));
  }
  tar.finalize();
}

/** Null for sockets, pipes and devices. */
function entryOf(path: string, name: string): Entry | null {
  const found = name === '.' ? statSync(path) : lstatSync(path);
  const header = { name, mode: found.mode & 0o7777, ...ownerOf(found), mtime: found.mtime };
  if (found.isDirectory()) return { header: { ...header, type: 'directory' } };
  if (found.isSymbolicLink()) return { header: { ...header, type: 'symlink', linkname: readlinkSync(path) } };
  return found.isFile()
    ? { header: { ...header, size: found.size }, content: () => createReadStream(path) }
    : null;
}
