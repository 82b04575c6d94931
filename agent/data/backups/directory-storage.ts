import { randomBytes, randomUUID } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { PlatformError } from '../../../src/errors.ts';
import { spending } from '../../lib/processes/spent-buffers.ts';
import { unlessMissing } from '../../lib/files/disk.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { CURABLE, folderHint, isOnMountedDisk, reasonOf } from './folder-faults.ts';
import { type Rights, rightsBelow, SEALED_NAME } from './folder-helper/folder-rights.ts';
import { inParts } from './in-parts.ts';
import { type Chunks, BACKUP_MS } from './parts.ts';
import {
  type BackupStorage,
  type ByteRange,
  type Content,
  type Folder,
  type ListedFile,
  type TargetState,
  FILE_ID,
  FOLDERS,
  MARKER_NAME,
  MARKER_TEXT,
  storedPath,
} from './storage.ts';
import type { FileCalls } from './folder-helper/file-calls.ts';
import { namesIn, readSteps, replaceInSteps, STEP_BYTES } from './folder-helper/folder-tree.ts';
import { helperCalls } from './folder-helper/helper-calls.ts';

const UNFINISHED = '.kith-partial';
/** The names of the unfinished archives that this process still writes. */
const liveDrafts = new Set<string>();
/** By directory: the rights that this process has passed on to the backups that were already there. */
const passedOn = new Map<string, number>();
const MARKER_MODE = 0o644;
/** The folder for a repository's unfinished files. */
const DRAFTS = 'tmp';
/** A prune writes a lock and a new index before it deletes anything. This file in the repository keeps room for them. */
const RESERVE = 'kith-reserve';
const RESERVE_BYTES_MIN = 256 * 1024;
const ABANDONED_MS = 3_600_000;

type Options = {
  /** Without them, it is a directory that a user has named, and a helper process touches it. */
  readonly calls?: FileCalls;
  /** This peer's id, because several hosts may share the directory. */
  readonly peer?: string;
  /** Whether to leave the unfinished files of other hosts alone. */
  readonly isSpared?: () => boolean;
  /** Throws if nothing may be written now. */
  readonly mustAccept?: () => void;
  /** For a directory that needs no marker: its free bytes. */
  readonly room?: () => Promise<number | null>;
};

/** A directory on this host. A marker file tells a mounted disk or share from its empty mount point. */
export class DirectoryStorage implements BackupStorage {
  readonly #path: string;
  readonly #calls: FileCalls;
  /** Whether a user has named it, so that a later host may need its files. */
  readonly #isShared: boolean;
  readonly #isSpared: Options['isSpared'];
  readonly #mark: string;
  readonly #room: Options['room'];
  readonly #mustAccept: Options['mustAccept'];

  constructor(path: string, { peer = '', room, calls, isSpared, mustAccept }: Options = {}) {
    this.#mustAccept = mustAccept;
    this.#isSpared = isSpared;
    this.#calls = calls ?? helperCalls(path);
    this.#isShared = calls === undefined;
    this.#room = room;
    this.#mark = `.by-${peer.slice(-12)}-`;
    this.#path = path;
  }

  /** Creates the directory only on a mounted disk or share, because an empty mount point must not become a target. */
  async prepare(): Promise<TargetState> {
    const [calls, path] = [this.#calls, this.#path];
    try {
      const isMissing = (await unlessMissing(calls.stat(path))) === null;
      if (isMissing && this.#isShared && (await isOnMountedDisk(calls, dirname(path))))
        await calls.makeFolderAs(path, rightsBelow((await calls.stat(dirname(path))).mode).folder);
      // The marker may belong to a former host's user, so it is replaced, and not overwritten.
      await this.#replace(join(path, MARKER_NAME), [Buffer.from(MARKER_TEXT)], MARKER_MODE);
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      const reason = hasCode(cause, ['ENOENT']) ? 'the directory does not exist' : reasonOf(cause);
      throw new PlatformError('invalid_params', `Cannot write to "${path}": ${reason}`, {
        hint: await folderHint(calls, path, cause),
        cause,
      });
    }
    return this.check();
  }

  /** An empty mount point must never look like an empty target, so the other methods call this. */
  async check(): Promise<TargetState> {
    if (this.#room !== undefined) return { roomBytes: await this.#room(), isVersioned: false };
    await this.#calls.stat(join(this.#path, MARKER_NAME)).catch((cause: unknown) => {
      if (!hasCode(cause, ['ENOENT', 'ENOTDIR'])) return this.#fail('use', cause, true);
      throw new PlatformError(
        'unavailable',
        `"${this.#path}" seems not to be mounted: its file ${MARKER_NAME} is missing`,
        { cause },
      );
    });
    return { roomBytes: await roomIn(this.#calls, this.#path), isVersioned: false };
  }

  async names(): Promise<ReadonlyMap<string, number>> {
    const sizes = new Map<string, number>();
    for (const name of await this.#reading(this.#calls.names(this.#path))) {
      if (!name.startsWith('kith-')) continue;
      const found = await this.#calls.stat(join(this.#path, name)).catch(nullIfAnswered);
      sizes.set(name, found?.isFile === true ? found.size : 0);
    }
    return sizes;
  }

  async list(repository: string, folder: Folder): Promise<readonly ListedFile[]> {
    await this.check();
    const root = join(this.#path, repository, folder);
    const files: ListedFile[] = [];
    for (const path of (await this.#reading(unlessMissing(this.#calls.pathsBelow(root)))) ?? []) {
      const name = basename(path);
      const found = FILE_ID.test(name) ? await unlessMissing(this.#calls.stat(join(root, path))) : null;
      if (found?.isFile === true) files.push({ name, size: found.size });
    }
    return files;
  }

  async size(path: string): Promise<number | null> {
    await this.check();
    return (await this.#reading(unlessMissing(this.#calls.stat(this.#placeOf(path)))))?.size ?? null;
  }

  async *read(path: string, range: ByteRange | null = null): Chunks {
    // A copy of the directory may lack the marker.
    await this.#calls.stat(this.#placeOf(path)).catch(() => this.check());
    try {
      yield* spending(readSteps(this.#calls, this.#placeOf(path), range));
    } catch (cause) {
      await this.#fail('read', cause);
    }
  }

  async write(path: string, chunks: Content, bytes: number = Infinity): Promise<void> {
    this.#mustAccept?.();
    await this.check();
    let hasSourceFailed = false;
    async function* steps(): Chunks {
      try {
        for await (const { part } of inParts(spending(chunks), Math.min(STEP_BYTES, bytes + 1))) yield part;
      } catch (error) {
        hasSourceFailed = true;
        throw error;
      }
    }
    await this.#write(path, steps()).catch((cause: unknown) =>
      hasSourceFailed ? Promise.reject(cause) : this.#fail('write to', cause),
    );
  }

  async remove(path: string): Promise<void> {
    await this.check();
    // `rm` reports a protected file as "not a directory".
    await unlessMissing(this.#calls.unlink(this.#placeOf(path))).catch((cause: unknown) =>
      this.#fail('delete from', cause),
    );
    const [repository = '', folder] = path.split('/');
    // A prune follows the removal of a snapshot, and each of restic's commands ends with that of its lock.
    if (folder === 'snapshots') await this.#spendReserve(repository).catch(() => undefined);
    if (folder === 'locks') await this.#fillReserve(repository).catch(() => undefined);
  }

  async #write(path: string, chunks: Content): Promise<void> {
    const place = this.#placeOf(path);
    const [repository = '', file] = path.split('/');
    const rights = await this.#rightsFor(repository);
    if (file === undefined) return this.#replace(place, chunks, rights?.file);
    const root = join(this.#path, repository);
    const folders = [DRAFTS, ...(file === 'config' ? FOLDERS : [])].map((name) => join(root, name));
    for (const folder of [...folders, dirname(place)])
      await (rights === null
        ? this.#calls.makeFolderDurably(folder)
        : this.#calls.makeFolderAs(folder, rights.folder));
    await replaceInSteps(this.#calls, place, chunks, join(root, DRAFTS, randomUUID()), rights?.file);
  }

  /** For a file at the top of the directory. */
  async #replace(place: string, chunks: Content, mode: number | undefined): Promise<void> {
    // Without its draft, the late rename of a failed write cannot replace this file.
    await this.removeAbandoned();
    const draft = place + this.#mark + randomBytes(4).toString('hex') + UNFINISHED;
    liveDrafts.add(basename(draft));
    await replaceInSteps(this.#calls, place, chunks, draft, mode).finally(() =>
      liveDrafts.delete(basename(draft)),
    );
  }

  /** Null keeps an archive or repository for the agent's user alone. See folder-rights.ts. */
  async #rightsFor(name: string): Promise<Rights | null> {
    if (!this.#isShared || !SEALED_NAME.test(name)) return null;
    const rights = rightsBelow((await this.#calls.stat(this.#path)).mode);
    if (passedOn.get(this.#path) !== rights.folder) {
      passedOn.set(this.#path, rights.folder);
      await this.#calls.passRightsOn(this.#path, rights).catch((error: unknown) => {
        passedOn.delete(this.#path);
        nullIfAnswered(error);
      });
    }
    return rights;
  }

  #reading<T>(work: Promise<T>): Promise<T> {
    return work.catch((cause: unknown) => this.#fail('read', cause));
  }

  /** Adds the cure to an error that has one. Callers still need the codes of others, such as ENOENT and ENOSPC. */
  async #fail(verb: string, cause: unknown, isAnyCode: boolean = false): Promise<never> {
    const isExplained = isAnyCode || (this.#isShared && hasCode(cause, CURABLE));
    if (cause instanceof PlatformError || !isExplained) throw cause;
    throw new PlatformError('unavailable', `Cannot ${verb} "${this.#path}": ${reasonOf(cause)}`, {
      hint: await folderHint(this.#calls, this.#path, cause),
      cause,
    });
  }

  async #spendReserve(repository: string): Promise<void> {
    const path = join(this.#path, repository, RESERVE);
    if (((await roomIn(this.#calls, this.#path)) ?? Infinity) < 2 * (await this.#calls.stat(path)).size)
      await this.#calls.unlink(path);
  }

  /** Random bytes, because some file systems compress. */
  async #fillReserve(repository: string): Promise<void> {
    const path = join(this.#path, repository, RESERVE);
    const wanted = (await this.list(repository, 'index')).reduce(
      (sum, { size }) => sum + size,
      RESERVE_BYTES_MIN,
    );
    const lacking = wanted - ((await unlessMissing(this.#calls.stat(path)))?.size ?? 0);
    for (let left = lacking; left > 0; left -= STEP_BYTES)
      await this.#calls.appendFile(path, randomBytes(Math.min(left, STEP_BYTES)));
  }

  removeFolder(repository: string): Promise<void> {
    return this.#calls.rm(join(this.#path, repository), { recursive: true, force: true });
  }

  async removeAbandoned(repository?: string): Promise<void> {
    const [folder, ageMs] =
      repository === undefined
        ? [this.#path, BACKUP_MS]
        : [join(this.#path, repository, DRAFTS), ABANDONED_MS];
    for (const name of await this.#reading(namesIn(this.#calls, folder))) {
      if (repository === undefined && !name.endsWith(UNFINISHED)) continue;
      const path = join(folder, name);
      const found = await this.#calls.stat(path).catch(nullIfAnswered);
      const isOwn = name.includes(this.#mark) && !liveDrafts.has(name);
      if (isOwn || (found !== null && found.mtimeMs < Date.now() - ageMs && this.#isSpared?.() !== true))
        await this.#calls.rm(path, { force: true });
    }
  }

  #placeOf(path: string): string {
    return join(this.#path, storedPath(path));
  }
}

/** The bytes that backups may still use. Null on a share that reports no size. */
export async function roomIn(calls: FileCalls, path: string, keptMiB: number = 0): Promise<number | null> {
  const { totalBytes, freeBytes } = await calls.space(path);
  return totalBytes === 0 ? null : Math.max(0, freeBytes - keptMiB * 1024 ** 2);
}

/** A silent folder says nothing about a file. */
function nullIfAnswered(error: unknown): null {
  if (error instanceof PlatformError) throw error;
  return null;
}
