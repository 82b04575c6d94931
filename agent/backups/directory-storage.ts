import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { access, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { replaceFile, syncFolder } from '../../outside/replace.ts';
import { explain, PlatformError } from '../../src/errors.ts';
import { LARGE_CHUNKS } from '../lib/archives/zstd-files.ts';
import { spending } from '../lib/processes/spent-buffers.ts';
import { type Chunks, BACKUP_MS } from './parts.ts';
import { type BackupStorage, MARKER_NAME, MARKER_TEXT } from './storage.ts';

const UNFINISHED = '.kith-partial';
/** Tells this process's unfinished files from those of a killed one. */
const RUN = randomBytes(4).toString('hex');

/** A directory on this host. A marker file tells a mounted disk or share from its empty mount point. */
export class DirectoryStorage implements BackupStorage {
  readonly #path: string;
  readonly #mark: string;

  /** @param peer this peer's id, because several hosts may share the directory */
  constructor(path: string, peer = '') {
    this.#mark = `.by-${peer.slice(-12)}-`;
    this.#path = path;
  }

  /** Never creates the directory, because its absence may mean that a share is not mounted. */
  async prepare(): Promise<void> {
    await writeFile(join(this.#path, MARKER_NAME), MARKER_TEXT, { flush: true }).catch((cause: unknown) => {
      throw new PlatformError('invalid_params', `Cannot write to "${this.#path}": ${explain(cause)}`, {
        hint: unwritableHint(this.#path, (cause as NodeJS.ErrnoException).code),
        cause,
      });
    });
    await syncFolder(this.#path);
  }

  async check(): Promise<void> {
    await access(join(this.#path, MARKER_NAME)).catch((cause: unknown) => {
      throw new PlatformError(
        'unavailable',
        `"${this.#path}" seems not to be mounted: its file ${MARKER_NAME} is missing`,
        { cause },
      );
    });
  }

  async write(name: string, chunks: Chunks): Promise<void> {
    await this.check();
    await this.removeAbandoned();
    const path = join(this.#path, name);
    await replaceFile(path, spending(chunks), { draft: path + this.#mark + RUN + UNFINISHED });
  }

  async *read(name: string): Chunks {
    const path = join(this.#path, name);
    // A copy of the directory may lack the marker.
    await access(path).catch(() => this.check());
    yield* spending(createReadStream(path, { highWaterMark: LARGE_CHUNKS.chunkSize }));
  }

  async remove(name: string): Promise<void> {
    await this.check();
    await rm(join(this.#path, name), { force: true });
  }

  /** Removes the unfinished files that a power cut left behind. */
  async removeAbandoned(): Promise<void> {
    for (const name of await readdir(this.#path)) {
      if (!name.endsWith(UNFINISHED)) continue;
      const path = join(this.#path, name);
      const found = await stat(path).catch(() => null);
      const isOwn = name.includes(this.#mark) && !name.includes(this.#mark + RUN);
      if (isOwn || (found !== null && found.mtimeMs < Date.now() - BACKUP_MS))
        await rm(path, { force: true });
    }
  }
}

export function unwritableHint(path: string, code: string | undefined): string {
  const word = /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
  const install = `\`sudo install -d -o ${agentUser()} ${word}\``;
  const places = 'The systemd service can write only below /mnt, /media, /srv and /var/backups';
  // The unit in cli/lib/service/unit.ts hides other paths or makes them read-only.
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
