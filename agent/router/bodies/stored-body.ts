import { randomUUID } from 'node:crypto';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import type { DynoId } from '../../../src/ids.ts';
import { freeBytesOf } from '../../lib/files/keep-room.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { RouterSettings } from '../settings.ts';

/** A body moves to a file at either limit. Each piece costs memory besides its bytes. */
const IN_MEMORY = { bytesMax: 1024 ** 2, piecesMax: 256 } as const;
const ALL_IN_MEMORY_BYTES_MAX = 32 * 1024 ** 2;

/** The memory and disk that all bodies of a router process share. */
export class BodyRoom {
  readonly dir: string;
  readonly settings: RouterSettings;
  /** One write at a time sees the true free space, and a hung disk leaves Node's other threads free. */
  readonly writes = new Semaphore(1);
  readonly bytesByDyno = new Map<DynoId, number>();
  memoryBytes = 0;

  constructor(dir: string, settings: RouterSettings) {
    this.dir = dir;
    this.settings = settings;
  }
}

/** One request body, in memory or in a file without a name, which even a killed router does not leave behind. */
export class StoredBody {
  bytes = 0;
  readonly #room: BodyRoom;
  readonly #dyno: DynoId;
  readonly #dropped = new AbortController();
  #pieces: Buffer[] = [];
  #file: FileHandle | null = null;

  constructor(room: BodyRoom, dyno: DynoId) {
    this.#room = room;
    this.#dyno = dyno;
  }

  /** Rejects if there is no room, or the disk fails. */
  async add(piece: Buffer): Promise<void> {
    const room = this.#room;
    this.#count(piece.length);
    this.#pieces.push(piece);
    room.memoryBytes += piece.length;
    const isSmall = this.bytes <= IN_MEMORY.bytesMax && this.#pieces.length <= IN_MEMORY.piecesMax;
    if (this.#file === null && isSmall && room.memoryBytes <= ALL_IN_MEMORY_BYTES_MAX) return;
    try {
      await room.writes.run(this.#dropped.signal, () => this.#write());
    } finally {
      // The file may have opened after the client left.
      if (this.#dropped.signal.aborted) this.drop();
    }
  }

  async *read(): AsyncGenerator<Buffer> {
    yield* this.#file?.createReadStream({ start: 0 }) ?? this.#pieces;
  }

  drop(): void {
    this.#dropped.abort();
    this.#count(-this.bytes);
    this.#takePieces();
    // Nobody needs the content any more, so a failure to close loses nothing.
    this.#file?.close().catch(() => {});
  }

  async #write(): Promise<void> {
    const { dir, settings, bytesByDyno } = this.#room;
    // A dyno stops at half of the room, when it holds as much as is left. That keeps the rest for other apps.
    const leftBytes = (await freeBytesOf(dir)) - settings.bodyReserveBytes;
    if ((bytesByDyno.get(this.#dyno) ?? 0) > Math.min(leftBytes, settings.bodyBytesPerDynoMax))
      throw new Error('No room for the body');
    if (this.#file === null) {
      const path = join(dir, `body-${randomUUID()}`);
      this.#file = await open(path, 'ax+', 0o600);
      await unlink(path);
    }
    await this.#file.appendFile(Buffer.concat(this.#takePieces()));
  }

  #takePieces(): readonly Buffer[] {
    const pieces = this.#pieces;
    this.#pieces = [];
    for (const piece of pieces) this.#room.memoryBytes -= piece.length;
    return pieces;
  }

  #count(bytes: number): void {
    const { bytesByDyno } = this.#room;
    const total = (bytesByDyno.get(this.#dyno) ?? 0) + bytes;
    this.bytes += bytes;
    if (total === 0) bytesByDyno.delete(this.#dyno);
    else bytesByDyno.set(this.#dyno, total);
  }
}
