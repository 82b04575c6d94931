import { randomBytes, randomUUID } from 'node:crypto';
import { userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { explain, PlatformError } from '../../../src/errors.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { spending } from '../../lib/processes/spent-buffers.ts';
import { unlessMissing } from '../../lib/files/disk.ts';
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
/** The folder for a repository's unfinished files. */
const DRAFTS = 'tmp';
/** A prune writes a lock and a new index before it deletes anything. This file in the repository keeps room for them. */
const RESERVE = 'kith-reserve';
const RESERVE_BYTES_MIN = 256 * 1024;
const ABANDONED_MS = 3_600_000;

type Options = {
  /** By default, a helper process touches the directory. */
  readonly calls?: FileCalls;
  /** This peer's id, because several hosts may share the directory. */
  readonly peer?: string;
  /** For a directory that needs no marker: its free bytes. */
  readonly room?: () => Promise<number | null>;
};

/** A directory on this host. A marker file tells a mounted disk or share from its empty mount point. */
export class DirectoryStorage implements BackupStorage {
  readonly #path: string;
  readonly #calls: FileCalls;
  readonly #mark: string;
  readonly #room: Options['room'];

  constructor(path: string, { peer = '', room, calls = helperCalls(path) }: Options = {}) {
    this.#calls = calls;
    this.#room = room;
    this.#mark = `.by-${peer.slice(-12)}-`;
    this.#path = path;
  }

  /** Never creates the directory, because its absence may mean that a share is not mounted. */
  async prepare(): Promise<TargetState> {
    await this.#calls.writeText(join(this.#path, MARKER_NAME), MARKER_TEXT).catch((cause: unknown) => {
      if (cause instanceof PlatformError) throw cause;
      const { code } = cause as NodeJS.ErrnoException;
      const reason = code === 'ENOENT' ? 'the directory does not exist' : explain(cause);
      throw new PlatformError('invalid_params', `Cannot write to "${this.#path}": ${reason}`, {
        hint: unwritableHint(this.#path, code),
        cause,
      });
    });
    await this.#calls.syncFolder(this.#path);
    return this.check();
  }

  /** An empty mount point must never look like an empty target, so the other methods call this. */
  async check(): Promise<TargetState> {
    if (this.#room !== undefined) return { roomBytes: await this.#room(), isVersioned: false };
    await this.#calls.stat(join(this.#path, MARKER_NAME)).catch((cause: unknown) => {
      if (cause instanceof PlatformError) throw cause;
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
    for (const name of (await this.#calls.names(this.#path)).filter((each) => each.startsWith('kith-'))) {
      const found = await this.#calls.stat(join(this.#path, name)).catch(nullIfAnswered);
      sizes.set(name, found?.isFile === true ? found.size : 0);
    }
    return sizes;
  }

  async list(repository: string, folder: Folder): Promise<readonly ListedFile[]> {
    await this.check();
    const root = join(this.#path, repository, folder);
    const files: ListedFile[] = [];
    for (const path of (await unlessMissing(this.#calls.pathsBelow(root))) ?? []) {
      const name = basename(path);
      const found = FILE_ID.test(name) ? await unlessMissing(this.#calls.stat(join(root, path))) : null;
      if (found?.isFile === true) files.push({ name, size: found.size });
    }
    return files;
  }

  async size(path: string): Promise<number | null> {
    await this.check();
    return (await unlessMissing(this.#calls.stat(this.#placeOf(path))))?.size ?? null;
  }

  async *read(path: string, range: ByteRange | null = null): Chunks {
    // A copy of the directory may lack the marker.
    await this.#calls.stat(this.#placeOf(path)).catch(() => this.check());
    yield* spending(readSteps(this.#calls, this.#placeOf(path), range));
  }

  async write(path: string, chunks: Content, bytes: number = Infinity): Promise<void> {
    await this.check();
    const place = this.#placeOf(path);
    const [repository = '', file] = path.split('/');
    async function* steps(): Chunks {
      for await (const { part } of inParts(spending(chunks), Math.min(STEP_BYTES, bytes + 1))) yield part;
    }
    if (file === undefined) {
      // Without its draft, the late rename of a failed write cannot replace this file.
      await this.removeAbandoned();
      const draft = place + this.#mark + randomBytes(4).toString('hex') + UNFINISHED;
      liveDrafts.add(basename(draft));
      return replaceInSteps(this.#calls, place, steps(), draft).finally(() =>
        liveDrafts.delete(basename(draft)),
      );
    }
    for (const folder of [DRAFTS, ...(file === 'config' ? FOLDERS : [])])
      await this.#calls.makeFolderDurably(join(this.#path, repository, folder));
    await this.#calls.makeFolderDurably(dirname(place));
    await replaceInSteps(this.#calls, place, steps(), join(this.#path, repository, DRAFTS, randomUUID()));
  }

  async remove(path: string): Promise<void> {
    await this.check();
    // `rm` reports a protected file as "not a directory".
    await unlessMissing(this.#calls.unlink(this.#placeOf(path)));
    const [repository = '', folder] = path.split('/');
    // A prune follows the removal of a snapshot, and each of restic's commands ends with that of its lock.
    if (folder === 'snapshots') await this.#spendReserve(repository).catch(() => undefined);
    if (folder === 'locks') await this.#fillReserve(repository).catch(() => undefined);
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
    for (const name of await namesIn(this.#calls, folder)) {
      if (repository === undefined && !name.endsWith(UNFINISHED)) continue;
      const path = join(folder, name);
      const found = await this.#calls.stat(path).catch(nullIfAnswered);
      const isOwn = name.includes(this.#mark) && !liveDrafts.has(name);
      if (isOwn || (found !== null && found.mtimeMs < Date.now() - ageMs))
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

export function unwritableHint(path: string, code: string | undefined): string {
  const word = /^[\w./-]+$/.test(path) ? path : shellQuote(path);
  const install = `\`sudo install -d -o ${agentUser()} ${word}\``;
  const places = 'The systemd service can write only below /mnt, /media, /srv and /var/backups';
  // The unit in cli/lib/hosts/service/unit.ts hides other paths or makes them read-only.
  const limit = /^\/(mnt|media|srv|var\/backups)(\/|$)/.test(path) ? '' : `. ${places}`;
  if (code === 'ENOENT') return `Mount or create the directory on that host: ${install}${limit}`;
  if (code === 'EACCES' || code === 'EPERM')
    return `Give the directory to the agent's user on that host: ${install}${limit}`;
  return `Check that it is a directory on a writable disk with free space${limit}`;
}

/** A silent folder says nothing about a file. */
function nullIfAnswered(error: unknown): null {
  if (error instanceof PlatformError) throw error;
  return null;
}

function agentUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container's user may have no name.
    return String(process.getuid?.());
  }
}
