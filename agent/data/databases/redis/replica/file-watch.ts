import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { namesOf, unlessMissing } from '../../../../lib/files/disk.ts';
import type { RedisAdmin } from '../redis-server.ts';
import type { ServerState } from './server-state.ts';

const LOOK_MS = 2_000;
/** A rewrite that ends during a look can mislead it. */
const MISSES_MIN = 2;
/** Each rewrite forks the server, and may fill the disk for a moment. */
const REWRITE_AGAIN_MS = 300_000;
const MANIFEST = 'appendonly.aof.manifest';

export const FILES_LOST =
  'The files of Redis are gone, so this copy is only in memory. Unless another copy is in sync, save the data with `kith export -a APP` before Redis restarts';

/** Redis goes on appending to files that were deleted or cut. This has it write them again from its memory. */
export class FileWatch {
  readonly #data: string;
  #looksAt = 0;
  #rewritesAt = 0;
  #misses = 0;

  /** @param folder this host's copy of the volume */
  constructor(folder: string) {
    this.#data = join(folder, 'redis');
  }

  /** A rewrite has not helped, as when the whole folder is gone. */
  get areLost(): boolean {
    return this.#misses > MISSES_MIN;
  }

  /** Does not wait, because the disk may hang. */
  step(admin: RedisAdmin, { isOnDisk, isPartial, fileBytes }: ServerState): void {
    if (!isOnDisk || isPartial || performance.now() < this.#looksAt) return;
    this.#looksAt = Infinity;
    void this.#look(admin, fileBytes)
      // An agent without root may be denied a container's files. The next look finds out whether a rewrite has failed.
      .catch(() => undefined)
      .finally(() => (this.#looksAt = performance.now() + LOOK_MS));
  }

  async #look(admin: RedisAdmin, fileBytes: number): Promise<void> {
    // Calls that run together share their wake-ups.
    const [isWhole, userBytes] = await Promise.all([
      hasFiles(join(this.#data, 'appendonlydir'), fileBytes),
      sizeOf(join(this.#data, 'users.acl')).catch(() => null),
    ]);
    this.#misses = isWhole ? 0 : this.#misses + 1;
    if (isWhole && userBytes === 0) await admin.send('ACL', 'SAVE');
    if (this.#misses < MISSES_MIN || (this.areLost && performance.now() < this.#rewritesAt)) return;
    this.#rewritesAt = performance.now() + REWRITE_AGAIN_MS;
    await admin.send('BGREWRITEAOF');
  }
}

async function hasFiles(dir: string, bytes: number): Promise<boolean> {
  const names = (await namesOf(dir)).filter((name) => name !== MANIFEST);
  // Sizes alone would miss an empty file, and Redis does not count its first base.
  if (!['.base.', '.incr.'].every((kind) => names.some((name) => name.includes(kind)))) return false;
  const [manifest, ...sizes] = await Promise.all([MANIFEST, ...names].map((name) => sizeOf(join(dir, name))));
  return manifest !== 0 && sizes.reduce((sum, size) => sum + size, 0) >= bytes;
}

async function sizeOf(path: string): Promise<number> {
  return (await unlessMissing(lstat(path)))?.size ?? 0;
}
