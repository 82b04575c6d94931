import { join } from 'node:path';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { z } from 'zod';
import type { BackupSource } from '../../../../src/api/files/file-sources.ts';
import type { FolderResource } from '../../../../src/api/files/file-types.ts';
import { FolderPage, type FolderQuery, type RawEntry } from '../../../../src/api/files/folder-page.ts';
import type { NameMatcher } from '../../../../src/api/files/name-matcher.ts';
import { childPath, rawOf, shownOf, splitPath } from '../../../../src/api/files/raw-path.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { notInBackup, plainTar } from '../../lib/volume-tar.ts';
import { readCopy, snapshotIn, VolumeAbsent } from '../copies/read-copy.ts';
import type { BackupParts, Chunks } from '../parts.ts';
import { withRestic, locateSnapshot } from '../restic/restic.ts';
import { isTarSnapshot } from '../restic/tar-snapshot.ts';
import { unpackEntries } from '../../lib/tar-entries.ts';
import type { OnFound } from './find-entries.ts';

type Placed = RawEntry & { readonly parent: string };
type OnEntry = (entry: Placed) => void;

/** About 10 MB of memory. */
const REMEMBERED_MAX = 50_000;
const REMEMBERED_MS = 5 * 60_000;
/** The words of restic and of tar-stream, whose `link` is a further name of a file. */
const TYPES: Readonly<Record<string, RawEntry['type']>> = {
  dir: 'folder',
  directory: 'folder',
  file: 'file',
  link: 'file',
  symlink: 'link',
};

const paxShape = z.object({ pax: z.record(z.string(), z.string()).nullish() });

/** Lists the folders of backups without unpacking them. An archive has no index, so the last one's entries are remembered. */
export class BackupListings {
  readonly #parts: BackupParts;
  #last: {
    readonly id: string;
    readonly entries: readonly Placed[];
    readonly expiry: NodeJS.Timeout;
  } | null = null;

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  async list(source: BackupSource, query: FolderQuery, signal: AbortSignal): Promise<FolderResource> {
    const page = new FolderPage(query);
    let isFound = query.path === '';
    const onEntry: OnEntry = (entry) => {
      isFound ||= entry.type === 'folder' && childPath(entry.parent, entry.name) === query.path;
      if (entry.parent === query.path && entry.name !== '') page.add(entry);
    };
    await this.#read(source, shownOf(query.path), onEntry, signal);
    if (!isFound) throw notInBackup(shownOf(query.path));
    return page.resource();
  }

  async find(
    source: BackupSource,
    matches: NameMatcher,
    onFound: OnFound,
    signal: AbortSignal,
  ): Promise<void> {
    const onEntry: OnEntry = ({ parent, name, type, bytes, modifiedAt }) => {
      if (name !== '' && matches(parent, name))
        onFound({ name: childPath(parent, name), type, bytes, modifiedAt });
    };
    await this.#read(source, null, onEntry, signal).catch((error: unknown) => {
      if (!(error instanceof VolumeAbsent)) throw error;
    });
  }

  /** Reports at least the entries of `folder`, or with null those of all folders. */
  async #read(
    source: BackupSource,
    folder: string | null,
    onEntry: OnEntry,
    signal: AbortSignal,
  ): Promise<void> {
    const snapshot = snapshotIn(source.copy, source.volume);
    if (snapshot !== undefined && !isTarSnapshot(snapshot))
      await listSnapshot(this.#parts, snapshot, folder, onEntry, signal);
    else if (this.#last?.id === source.id) this.#last.entries.forEach(onEntry);
    else await this.#listArchive(source, onEntry, signal);
  }

  async #listArchive(
    { id, copy, volume }: BackupSource,
    onEntry: OnEntry,
    signal: AbortSignal,
  ): Promise<void> {
    const entries: Placed[] = [];
    for await (const entry of archiveEntries(readCopy(this.#parts, copy, volume), signal)) {
      onEntry(entry);
      if (entries.length <= REMEMBERED_MAX) entries.push(entry);
    }
    if (entries.length > REMEMBERED_MAX) return;
    clearTimeout(this.#last?.expiry);
    this.#last = { id, entries, expiry: setTimeout(() => (this.#last = null), REMEMBERED_MS).unref() };
  }
}

export async function* archiveEntries(archive: Chunks, signal: AbortSignal): AsyncGenerator<Placed> {
  for await (const { header, chunks } of unpackEntries(plainTar(archive))) {
    await finished(Readable.from(chunks, { signal }).resume());
    const pax = paxShape.safeParse(header).data?.pax;
    yield {
      ...placeOf(pax?.['GNU.sparse.name'] ?? header.name),
      type: TYPES[header.type ?? ''] ?? 'other',
      bytes: header.type === 'link' ? undefined : Number(pax?.['GNU.sparse.realsize']) || header.size,
      modifiedAt: exactTime(pax?.['mtime']) ?? header.mtime?.getTime(),
    };
  }
}

async function listSnapshot(
  parts: BackupParts,
  backup: StoredBackup,
  path: string | null,
  onEntry: OnEntry,
  signal: AbortSignal,
): Promise<void> {
  const { repository, id, folder } = locateSnapshot(backup);
  const root = join('/', folder);
  await withRestic(parts, repository, signal, (restic) =>
    // A lock would need a writable target, and could make a prune fail.
    restic.list(['--no-lock', id, ...(path === null ? [] : [join(root, path)])], (node) =>
      onEntry({
        ...placeOf(node.path.slice(root.length)),
        type: TYPES[node.type] ?? 'other',
        bytes: node.size,
        modifiedAt: Date.parse(node.mtime),
      }),
    ),
  );
}

/** In whole ms. A float would round some times up. */
function exactTime(paxSeconds = ''): number | undefined {
  const [, whole, fraction = ''] = /^(\d+)(?:\.(\d{1,3}))?/.exec(paxSeconds) ?? [];
  return whole === undefined ? undefined : Number(whole + fraction.padEnd(3, '0'));
}

function placeOf(path: string): Pick<Placed, 'parent' | 'name'> {
  return splitPath(rawOf(join('/', path, '.').slice(1)));
}
