import { statfs } from 'node:fs/promises';
import { Transform } from 'node:stream';
import { callbackify } from 'node:util';
import { PlatformError } from '../../../src/errors.ts';
import { reserveMiB } from '../../../src/lib/limits/disk-reserve.ts';
import { NoRoom, type RoomNeed } from '../../../src/lib/limits/no-room.ts';
import type { DiskBlocks } from '../docker/engine-disk.ts';

const MIB = 1024 ** 2;
/** What unpacking leaves to the ledger and to running dynos. It is below `FLOOR_MIB`, so that a stored slug can still start. */
export const UNPACK_RESERVE_MIB = 128;
/** Enough to make the checks cheap, but far less than the reserve. */
const CHECK_BYTES = 16 * MIB;
/** A fast disk takes about the reserve in twice this time. */
const WATCH_MS = 50;

export async function freeBytesOf(dir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dir);
  return bavail * bsize;
}

/** The reserve of the folder's disk, and the free space above it. That is negative once the reserve is in use. */
export async function reserveOf(dir: string): Promise<{ readonly mib: number; readonly roomBytes: number }> {
  const { blocks, bavail, bsize } = await statfs(dir);
  const mib = reserveMiB((blocks * bsize) / MIB);
  return { mib, roomBytes: bavail * bsize - mib * MIB };
}

/** @throws NoRoom if the work would not fit */
export async function mustFit(need: RoomNeed, claimedBytes: number = 0): Promise<void> {
  const disk = need.bytes === 0 ? null : await diskOf(need).catch(() => null);
  if (disk === null) return;
  const choreMiB = need.isChore ? reserveMiB((disk.blocks * disk.bsize) / MIB) : 0;
  const keptMiB = Math.max(choreMiB, UNPACK_RESERVE_MIB);
  const freeBytes = disk.bavail * disk.bsize;
  if (need.bytes + claimedBytes + keptMiB * MIB > freeBytes) throw new NoRoom(need, keptMiB, freeBytes);
}

/** Docker's folder may be hidden from this user. */
function diskOf({ dir, isInDocker }: RoomNeed): Promise<DiskBlocks | null> {
  return statfs(dir).catch(async () =>
    isInDocker === true ? (await import('../docker/engine-disk.ts')).engineDisk() : null,
  );
}

/** Work that has passed its check, and may not have written its bytes yet. */
const claims = new Set<{ readonly bytes: number; readonly ended: Promise<void> }>();

/** Runs the work if it fits. A chore that does not fit beside other such work checks again after that. */
export async function withRoom<T>(need: RoomNeed, work: () => Promise<T>): Promise<T> {
  const earlier = need.isChore ? [...claims] : [];
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  const claim = { bytes: need.bytes, ended };
  claims.add(claim);
  try {
    const claimedBytes = earlier.reduce((sum, { bytes }) => sum + bytes, 0);
    await mustFit(need, claimedBytes).catch(async () => {
      await Promise.all(earlier.map((each) => each.ended));
      await mustFit(need);
    });
    return await work();
  } finally {
    claims.delete(claim);
    resolve();
  }
}

/** Stops an archive from filling a disk. An archive's own size does not tell how much it unpacks to. */
export class RoomKeeper {
  readonly #dir: string;
  readonly #reserveMiB: number;
  #uncheckedBytes = 0;

  constructor(dir: string, keptMiB = UNPACK_RESERVE_MIB) {
    this.#dir = dir;
    this.#reserveMiB = keptMiB;
  }

  /** Call this before writing. Throws `disk_full` if the bytes would use up the reserve. */
  async take(bytes: number): Promise<void> {
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes < CHECK_BYTES) return;
    this.#uncheckedBytes = 0;
    await this.#mustFit(bytes);
  }

  /** For a program whose writes cannot be counted. Aborts it, and throws `disk_full`, once it has used the reserve. */
  async watch<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const full = new AbortController();
    const freeBefore = await freeBytesOf(this.#dir);
    const check = async (): Promise<void> => {
      if (freeBefore - (await freeBytesOf(this.#dir)) >= CHECK_BYTES) await this.#mustFit(0);
    };
    using _ = setInterval(() => void check().catch((error: unknown) => full.abort(error)), WATCH_MS);
    try {
      return await work(full.signal);
    } finally {
      await check();
    }
  }

  async #mustFit(bytes: number): Promise<void> {
    if ((await freeBytesOf(this.#dir)) - bytes >= this.#reserveMiB * MIB) return;
    throw new PlatformError(
      'disk_full',
      `Cannot unpack into "${this.#dir}": no space left, because ${this.#reserveMiB} MiB must stay free`,
      { hint: 'Free some space on this host, or use another host' },
    );
  }

  /** Passes on the bytes of a tar while there is room for them. */
  stream(): Transform {
    const pass = async (chunk: Buffer): Promise<Buffer> => {
      await this.take(chunk.length);
      return chunk;
    };
    return new Transform({ transform: (chunk: Buffer, _encoding, done) => callbackify(pass)(chunk, done) });
  }
}
