import { randomBytes, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { access, readdir, rm, stat, statfs, unlink, writeFile, appendFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { makeFolderDurably, replaceFile, syncFolder } from '../../../outside/replace.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { spending } from '../../lib/processes/spent-buffers.ts';
import { namesOf, unlessMissing } from '../../lib/files/disk.ts';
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

const UNFINISHED = '.kith-partial';
/** Tells this process's unfinished files from those of a killed one. */
const RUN = randomBytes(4).toString('hex');
/** The folder for a repository's unfinished files. */
const DRAFTS = 'tmp';
/** A prune writes a lock and a new index before it deletes anything. This file in the repository keeps room for them. */
const RESERVE = 'kith-reserve';
const RESERVE_BYTES_MIN = 256 * 1024;
const ABANDONED_MS = 3_600_000;
/** Each read or write costs a trip to the thread pool. */
const STEP_BYTES = 512 * 1024;

type Options = {
  /** This peer's id, because several hosts may share the directory. */
  readonly peer?: string;
  /** For a directory that needs no marker: its free bytes. */
  readonly room?: () => Promise<number | null>;
};

/** A directory on this host. A marker file tells a mounted disk or share from its empty mount point. */
export class DirectoryStorage implements BackupStorage {
  readonly #path: string;
  readonly #mark: string;
  readonly #room: Options['room'];

  constructor(path: string, { peer = '', room }: Options = {}) {
    this.#room = room;
    this.#mark = `.by-${peer.slice(-12)}-`;
    this.#path = path;
  }

  /** Never creates the directory, because its absence may mean that a share is not mounted. */
  async prepare(): Promise<TargetState> {
    await writeFile(join(this.#path, MARKER_NAME), MARKER_TEXT, { flush: true }).catch((cause: unknown) => {
      const { code } = cause as NodeJS.ErrnoException;
      const reason = code === 'ENOENT' ? 'the directory does not exist' : explain(cause);
      throw new PlatformError('invalid_params', `Cannot write to "${this.#path}": ${reason}`, {
        hint: unwritableHint(this.#path, code),
        cause,
      });
    });
    await syncFolder(this.#path);
    return this.check();
  }

  /** An empty mount point must never look like an empty target, so the other methods call this. */
  async check(): Promise<TargetState> {
    if (this.#room !== undefined) return { roomBytes: await this.#room(), isVersioned: false };
    await access(join(this.#path, MARKER_NAME)).catch((cause: unknown) => {
      throw new PlatformError(
        'unavailable',
        `"${this.#path}" seems not to be mounted: its file ${MARKER_NAME} is missing`,
        { cause },
      );
    });
    return { roomBytes: await roomIn(this.#path), isVersioned: false };
  }

  async names(): Promise<ReadonlyMap<string, number>> {
    const sizes = new Map<string, number>();
    for (const name of (await readdir(this.#path)).filter((each) => each.startsWith('kith-'))) {
      const found = await stat(join(this.#path, name)).catch(() => null);
      sizes.set(name, found?.isFile() === true ? found.size : 0);
    }
    return sizes;
  }

  async list(repository: string, folder: Folder): Promise<readonly ListedFile[]> {
    await this.check();
    const root = join(this.#path, repository, folder);
    const files: ListedFile[] = [];
    for (const path of (await unlessMissing(readdir(root, { recursive: true }))) ?? []) {
      const name = basename(path);
      const found = FILE_ID.test(name) ? await unlessMissing(stat(join(root, path))) : null;
      if (found?.isFile() === true) files.push({ name, size: found.size });
    }
    return files;
  }

  async size(path: string): Promise<number | null> {
    await this.check();
    return (await unlessMissing(stat(this.#placeOf(path))))?.size ?? null;
  }

  async *read(path: string, range: ByteRange | null = null): Chunks {
    // A copy of the directory may lack the marker.
    await access(this.#placeOf(path)).catch(() => this.check());
    yield* spending(createReadStream(this.#placeOf(path), { ...range, highWaterMark: STEP_BYTES }));
  }

  async write(path: string, chunks: Content, bytes: number = Infinity): Promise<void> {
    await this.check();
    const place = this.#placeOf(path);
    const [repository = '', file] = path.split('/');
    if (file === undefined) {
      await this.removeAbandoned();
      return replaceFile(place, spending(chunks), { draft: place + this.#mark + RUN + UNFINISHED });
    }
    async function* steps(): Chunks {
      for await (const { part } of inParts(chunks, Math.min(STEP_BYTES, bytes + 1))) yield part;
    }
    for (const folder of [DRAFTS, ...(file === 'config' ? FOLDERS : [])])
      await makeFolderDurably(join(this.#path, repository, folder));
    await makeFolderDurably(dirname(place));
    await replaceFile(place, steps(), { draft: join(this.#path, repository, DRAFTS, randomUUID()) });
  }

  async remove(path: string): Promise<void> {
    await this.check();
    // `rm` reports a protected file as "not a directory".
    await unlessMissing(unlink(this.#placeOf(path)));
    const [repository = '', folder] = path.split('/');
    // A prune follows the removal of a snapshot, and each of restic's commands ends with that of its lock.
    if (folder === 'snapshots') await this.#spendReserve(repository).catch(() => undefined);
    if (folder === 'locks') await this.#fillReserve(repository).catch(() => undefined);
  }

  async #spendReserve(repository: string): Promise<void> {
    const path = join(this.#path, repository, RESERVE);
    if (((await roomIn(this.#path)) ?? Infinity) < 2 * (await stat(path)).size) await unlink(path);
  }

  /** Random bytes, because some file systems compress. */
  async #fillReserve(repository: string): Promise<void> {
    const path = join(this.#path, repository, RESERVE);
    const wanted = (await this.list(repository, 'index')).reduce(
      (sum, { size }) => sum + size,
      RESERVE_BYTES_MIN,
    );
    const lacking = wanted - ((await unlessMissing(stat(path)))?.size ?? 0);
    for (let left = lacking; left > 0; left -= STEP_BYTES)
      await appendFile(path, randomBytes(Math.min(left, STEP_BYTES)));
  }

  removeFolder(repository: string): Promise<void> {
    return rm(join(this.#path, repository), { recursive: true, force: true });
  }

  async removeAbandoned(repository?: string): Promise<void> {
    const [folder, ageMs] =
      repository === undefined
        ? [this.#path, BACKUP_MS]
        : [join(this.#path, repository, DRAFTS), ABANDONED_MS];
    for (const name of await namesOf(folder)) {
      if (repository === undefined && !name.endsWith(UNFINISHED)) continue;
      const path = join(folder, name);
      const found = await stat(path).catch(() => null);
      const isOwn = name.includes(this.#mark) && !name.includes(this.#mark + RUN);
      if (isOwn || (found !== null && found.mtimeMs < Date.now() - ageMs)) await rm(path, { force: true });
    }
  }

  #placeOf(path: string): string {
    return join(this.#path, storedPath(path));
  }
}

/** The bytes that backups may still use. Null on a share that reports no size. */
export async function roomIn(path: string, keptMiB: number = 0): Promise<number | null> {
  const { blocks, bavail, bsize } = await statfs(path);
  return blocks === 0 ? null : Math.max(0, bavail * bsize - keptMiB * 1024 ** 2);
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

function agentUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container's user may have no name.
    return String(process.getuid?.());
  }
}
