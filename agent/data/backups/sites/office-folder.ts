/*
 * The files that a backup site keeps for one office. They have the layout of a directory target, so the disk alone is
 * enough for a restore. The office may be in an attacker's hands, so the site enforces these rules itself:
 *
 * - A file never changes. Its name also stays taken while the file waits for deletion.
 * - A deletion waits for a week (delayed-deletions.ts). Only restic's locks and unused keys go at once.
 * - A repository takes no key after its config. restic tries only the first key that the passphrase opens, so a key
 *   from another `init` could lock it out.
 * - Everything counts towards the quota, and a full quota never makes anything expire early.
 */
import { dirname, join } from 'node:path';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { costOfFile, FULL_HINT, type Room, roomAtSite } from '../../../../src/data/backup-sites/quota.ts';
import type { BackupUsage } from '../../../../src/data/backup-sites/usage-types.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { DirectoryStorage } from '../directory-storage.ts';
import { folderHint } from '../folder-faults.ts';
import { BACKUP_MS } from '../parts.ts';
import { STALE_LOCK_MS } from '../restic/repository-files.ts';
import { type ListedFile, FOLDERS, MARKER_NAME, MARKER_TEXT, storedPath } from '../storage.ts';
import { DelayedDeletions, DELETED } from './delayed-deletions.ts';
import type { FileRequest, Piece } from './file-service.ts';
import {
  filesBelow,
  moveFile,
  namesIn,
  replaceInSteps,
  sizeOf,
  withFile,
} from '../folder-helper/folder-tree.ts';
import { DIRECT_CALLS, type FileCalls } from '../folder-helper/file-calls.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

const UPLOADS = '.uploads';
/** An upload that has paused for this long was probably cut off, and gives way to one that needs its room. */
const PAUSE_MS = 30 * 60_000;
/** Limits the folders, which the quota does not count. */
const REPOSITORIES_MAX = 1_000;

export type FolderSettings = {
  /** Its parent must exist. */
  readonly path: string;
  readonly calls: FileCalls;
  /** A file on the agent's own disk. Once it exists, a missing folder means that a disk is not mounted. */
  readonly record: string;
  readonly quotaBytes: number | null;
  readonly keepsReserve?: () => boolean;
};

type Count = { usedBytes: number; deletedBytes: number };

export class OfficeFolder {
  readonly #settings: FolderSettings;
  readonly #path: string;
  readonly #calls: FileCalls;
  readonly #deletions: DelayedDeletions;
  readonly #turns = new Semaphore(1);
  /** Null if the files must be counted again. */
  #count: Count | null = null;

  constructor(settings: FolderSettings) {
    this.#settings = settings;
    this.#path = settings.path;
    this.#calls = settings.calls;
    this.#deletions = new DelayedDeletions(settings.calls, settings.path);
  }

  /** Whether this host has the files, even if their disk is missing now. */
  async isHere(): Promise<boolean> {
    return (
      ((await sizeOf(DIRECT_CALLS, this.#settings.record)) ?? (await sizeOf(this.#calls, this.#path))) !==
      null
    );
  }

  /** Resolves once any change is on the disk. The result is JSON, except for a read. */
  async answer(asked: FileRequest, body: Buffer, signal: AbortSignal): Promise<Buffer> {
    const result = await this.#inTurn(signal, () => this.#perform(asked, body));
    return Buffer.isBuffer(result) ? result : Buffer.from(JSON.stringify(result ?? null));
  }

  /** Call this after each hour on a monotonic clock. */
  passHour(signal: AbortSignal): Promise<void> {
    return this.#inTurn(signal, async () => {
      for (const draft of await this.#draftsIdleFor(BACKUP_MS)) await this.#erase(draft);
      if (!(await this.#deletions.passHour())) return;
      this.#count = null;
      for (const name of await this.#repositories())
        if ((await filesBelow(this.#calls, join(this.#path, name))).length === 0)
          await this.#calls.rm(join(this.#path, name), { recursive: true });
    });
  }

  #perform(asked: FileRequest, body: Buffer): Promise<unknown> {
    if (asked.do === 'usage') return this.#usage();
    if (asked.do === 'prepare') return this.#prepare();
    if (asked.do === 'names') return this.#names();
    if (asked.do === 'undelete') return this.#undelete();
    if (asked.do === 'discard') return this.#erase(join(this.#path, UPLOADS, asked.upload));
    if (asked.do === 'list')
      return new DirectoryStorage(this.#path, { calls: this.#calls, room: () => Promise.resolve(null) }).list(
        asked.repository,
        asked.folder,
      );
    const path = storedPath(asked.path);
    if (asked.do === 'size') return sizeOf(this.#calls, join(this.#path, path));
    if (asked.do === 'read') return this.#read(path, asked.offset, asked.bytes);
    return asked.do === 'write' ? this.#write({ ...asked, path }, body) : this.#remove(path);
  }

  #inTurn<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    return this.#turns.run(signal, async () => {
      try {
        await this.#mustBeMounted();
        return await work();
      } catch (cause) {
        // A call that got no answer may still take effect.
        if (!(cause instanceof PlatformError) || cause.code === 'unavailable') this.#count = null;
        if (cause instanceof PlatformError) throw cause;
        throw new PlatformError(isNoSpace(cause) ? 'disk_full' : 'unavailable', explain(cause), {
          hint: await folderHint(this.#calls, dirname(this.#path), cause),
          cause,
        });
      }
    });
  }

  async #mustBeMounted(): Promise<void> {
    await this.#calls.stat(dirname(this.#path));
    if ((await sizeOf(this.#calls, this.#path)) !== null) return;
    this.#count = null;
    if (!(await this.isHere())) return;
    throw new PlatformError('unavailable', `Its folder "${this.#path}" is missing`, {
      hint: 'Mount the disk on that box, or move the folder there. If the backups are lost, create an empty folder',
    });
  }

  async #prepare(): Promise<void> {
    for (const [calls, file] of [
      [this.#calls, join(this.#path, MARKER_NAME)],
      [DIRECT_CALLS, this.#settings.record],
    ] as const) {
      if ((await sizeOf(calls, file)) !== null) continue;
      await calls.makeFolderDurably(dirname(file));
      await replaceInSteps(calls, file, [Buffer.from(MARKER_TEXT)]);
    }
  }

  /** Leaves out the empty folders of deleted repositories. */
  async #names(): Promise<readonly ListedFile[]> {
    const found: ListedFile[] = [];
    for (const name of await namesIn(this.#calls, this.#path)) {
      if (!/^kith-[\w.-]+\.(age|restic)$/.test(name)) continue;
      const isArchive = name.endsWith('.age');
      const size = await sizeOf(this.#calls, join(this.#path, name, isArchive ? '' : 'config'));
      if (size !== null) found.push({ name, size: isArchive ? size : 0 });
    }
    return found;
  }

  async #read(path: string, offset: number, bytes: number): Promise<Buffer> {
    const piece = await unlessMissing(
      withFile(this.#calls, join(this.#path, path), 'r', (file) => this.#calls.read(file, offset, bytes)),
    );
    if (piece === null) throw new PlatformError('not_found', `It lacks the file "${path}"`);
    return piece;
  }

  async #write({ path, upload, offset, isLast }: Piece, body: Buffer): Promise<void> {
    const draft = join(this.#path, UPLOADS, upload);
    const [before, end] = [await sizeOf(this.#calls, draft), offset + body.length];
    if (offset > (before ?? 0)) {
      // Only the answer to the last piece was lost.
      if (isLast && before === null && (await sizeOf(this.#calls, join(this.#path, path))) === end) return;
      throw new PlatformError('gone', `It has lost the start of "${path}"`, { hint: 'Repeat the backup' });
    }
    // A piece that was given up can arrive after later ones.
    if (end < (before ?? 0)) throw new PlatformError('conflict', `It already has that piece of "${path}"`);
    await this.#prepare();
    if (offset === 0 && path.includes('/')) await this.#mustFitRepository(path);
    const growth = costOfFile(end) - (before === null ? 0 : costOfFile(before));
    await this.#mustFit(path, growth, draft);
    (await this.#counted()).usedBytes += growth;
    await writeAt(this.#calls, draft, offset, body);
    if (isLast) await this.#complete(draft, path);
  }

  async #complete(draft: string, path: string): Promise<void> {
    const place = join(this.#path, path);
    const earlier = await this.#find(path);
    if (earlier === null) {
      if (path.includes('/keys/') && (await this.#hasConfigFor(path))) {
        await this.#erase(draft);
        throw new PlatformError('conflict', `It still keeps the repository "${dirname(dirname(path))}"`, {
          hint: 'If it was deleted, get it back with `kith backups:restore site:NAME --deleted`',
        });
      }
      // restic expects these if it opens the repository without Kith.
      if (path.endsWith('/config'))
        for (const folder of FOLDERS) await this.#calls.makeFolderDurably(join(dirname(place), folder));
      return moveFile(this.#calls, draft, place);
    }
    const isSame =
      (await sizeOf(this.#calls, earlier)) === (await sizeOf(this.#calls, draft)) &&
      (await this.#calls.sha256(earlier)) === (await this.#calls.sha256(draft));
    await this.#erase(draft);
    if (!isSame) throw new PlatformError('conflict', `It never overwrites a file, and already has "${path}"`);
    if (earlier === place) return;
    this.#count = null;
    await moveFile(this.#calls, earlier, place);
  }

  /** Also finds a file that waits for deletion. */
  async #find(path: string): Promise<string | null> {
    const place = join(this.#path, path);
    return (await sizeOf(this.#calls, place)) === null ? this.#deletions.find(path) : place;
  }

  async #hasConfigFor(key: string): Promise<boolean> {
    return (await this.#find(join(key, '../../config'))) !== null;
  }

  async #remove(path: string): Promise<void> {
    const isUnusedKey = path.includes('/keys/') && !(await this.#hasConfigFor(path));
    if (isUnusedKey || path.includes('/locks/')) return this.#erase(join(this.#path, path));
    const [size, count] = [await sizeOf(this.#calls, join(this.#path, path)), await this.#counted()];
    if (size === null) return;
    await this.#deletions.add(path);
    count.deletedBytes += costOfFile(size);
  }

  /** A prune that has begun would go on to delete the data of the snapshots that come back. */
  async #undelete(): Promise<number> {
    for (const name of await this.#repositories()) {
      const locks = join(this.#path, name, 'locks');
      for (const lock of await namesIn(this.#calls, locks))
        if ((await ageMsOf(this.#calls, join(locks, lock))) < STALE_LOCK_MS)
          throw new PlatformError('conflict', `restic is working on "${name}"`, {
            hint: 'Try again when it has finished. The lock of a dead process expires after 30 minutes',
          });
    }
    this.#count = null;
    return this.#deletions.undo();
  }

  /** Only for drafts, locks and unused keys. */
  async #erase(file: string): Promise<void> {
    const [size, count] = [await sizeOf(this.#calls, file), await this.#counted()];
    if (size === null) return;
    await this.#calls.rm(file);
    count.usedBytes -= costOfFile(size);
  }

  async #repositories(): Promise<readonly string[]> {
    return (await namesIn(this.#calls, this.#path)).filter((name) => /^kith-.*\.restic$/.test(name));
  }

  async #draftsIdleFor(ms: number): Promise<readonly string[]> {
    const idle: string[] = [];
    for (const name of await namesIn(this.#calls, join(this.#path, UPLOADS))) {
      const draft = join(this.#path, UPLOADS, name);
      if ((await ageMsOf(this.#calls, draft)) > ms) idle.push(draft);
    }
    return idle;
  }

  async #mustFitRepository(path: string): Promise<void> {
    const names = await this.#repositories();
    if (names.length < REPOSITORIES_MAX || names.some((name) => path.startsWith(`${name}/`))) return;
    throw new PlatformError(
      'conflict',
      `It has reached the limit of ${REPOSITORIES_MAX} restic repositories`,
    );
  }

  async #mustFit(path: string, bytes: number, draft: string): Promise<void> {
    const { quotaBytes, roomBytes, upkeepBytes } = await this.#room();
    if (bytes <= (/\/(locks|index)\//.test(path) ? upkeepBytes : roomBytes)) return;
    const idle = (await this.#draftsIdleFor(PAUSE_MS)).filter((each) => each !== draft);
    for (const each of idle) await this.#erase(each);
    if (idle.length > 0) return this.#mustFit(path, bytes, draft);
    const { usedBytes } = await this.#counted();
    const reason =
      upkeepBytes < quotaBytes - usedBytes ? 'on its disk' : `in its quota of ${formatSize(quotaBytes)}`;
    throw new PlatformError('disk_full', `It has no space left ${reason}`, { hint: FULL_HINT });
  }

  async #usage(): Promise<BackupUsage> {
    const { quotaBytes, roomBytes } = await this.#room();
    let idleBytes = 0;
    for (const draft of await this.#draftsIdleFor(PAUSE_MS))
      idleBytes += (await sizeOf(this.#calls, draft)) ?? 0;
    return { ...(await this.#counted()), quotaBytes, roomBytes: roomBytes + idleBytes };
  }

  async #room(): Promise<Room> {
    const disk =
      (await unlessMissing(this.#calls.space(this.#path))) ?? (await this.#calls.space(dirname(this.#path)));
    return roomAtSite(
      (await this.#counted()).usedBytes,
      this.#settings.quotaBytes,
      disk,
      this.#settings.keepsReserve?.(),
    );
  }

  async #counted(): Promise<Count> {
    if (this.#count !== null) return this.#count;
    const count = { usedBytes: 0, deletedBytes: 0 };
    for (const path of await filesBelow(this.#calls, this.#path)) {
      if (path === MARKER_NAME || dirname(path) === DELETED) continue;
      const cost = costOfFile((await sizeOf(this.#calls, join(this.#path, path))) ?? 0);
      count.usedBytes += cost;
      if (path.startsWith(DELETED)) count.deletedBytes += cost;
    }
    return (this.#count = count);
  }
}

/** First cuts off what a power cut may have left of this piece. */
async function writeAt(calls: FileCalls, draft: string, offset: number, body: Buffer): Promise<void> {
  await calls.makeFolderDurably(dirname(draft));
  await withFile(calls, draft, 'a', async (file) => {
    await calls.truncate(file, offset);
    await calls.append(file, body);
    await calls.sync(file);
  });
  if (offset === 0) await calls.syncFolder(dirname(draft));
}

async function ageMsOf(calls: FileCalls, path: string): Promise<number> {
  return Math.abs(Date.now() - (await calls.stat(path)).mtimeMs);
}
