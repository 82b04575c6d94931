import { constants, open, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import { badTransfer, positionsIn, runsOf, type Runs } from '../../../src/sites/files/file-service.ts';
import type { HashList } from '../../../src/sites/files/hash-list.ts';
import { RoomKeeper } from '../../lib/files/keep-room.ts';
import { readContent } from './blob-content.ts';

/** Local bytes that may contain wanted pieces. They may also be damaged or incomplete. */
export type Source = {
  readonly list: HashList;
  readonly read: () => AsyncIterable<Buffer> | Iterable<Buffer>;
};

type Piece = readonly [at: number, bytes: Buffer];

/** A power cut loses at most this much of a download. */
const SYNC_MS = 5_000;
/** Unpacking 1 GB is worth it for 20 KB, but not for less. */
const READ_PER_SAVED_BYTE = 50_000;
const PIECES_PER_WRITE_MAX = 1_024;

/**
 * A file that is filled piece by piece, in any order. Nothing records its progress: after a cut or a reboot, a piece
 * counts as present if it matches its hash.
 */
export class Draft implements AsyncDisposable {
  readonly #file: FileHandle;
  readonly #list: HashList;
  readonly #isMissing: Uint8Array;
  readonly #room: RoomKeeper;

  private constructor(path: string, file: FileHandle, list: HashList) {
    this.#file = file;
    this.#list = list;
    this.#isMissing = new Uint8Array(list.count).fill(1);
    this.#room = new RoomKeeper(dirname(path), FLOOR_MIB);
  }

  static async open(path: string, list: HashList, signal: AbortSignal): Promise<Draft> {
    await using undo = new AsyncDisposableStack();
    const file = undo.use(await open(path, constants.O_RDWR | constants.O_CREAT, 0o600));
    const draft = new Draft(path, file, list);
    if ((await file.stat()).size > list.totalBytes) await file.truncate(list.totalBytes);
    for await (const pieces of piecesOf({ list, read: () => readContent(path, false, signal) }))
      for (const [at, bytes] of pieces) if (list.matches(at, bytes)) draft.#isMissing[at] = 0;
    undo.move();
    return draft;
  }

  get isComplete(): boolean {
    return !this.#isMissing.includes(1);
  }

  async copyFrom(source: Source): Promise<void> {
    const found = source.list.find(this.#list);
    // For each piece of the source, a chain of the places that want it.
    const first = new Int32Array(source.list.count).fill(-1);
    const next = new Int32Array(found.length);
    let [savedBytes, last] = [0, -1];
    for (let at = found.length - 1; at >= 0; at -= 1) {
      const from = found[at] as number;
      if (from === -1 || this.#isMissing[at] === 0) continue;
      next[at] = first[from] as number;
      first[from] = at;
      savedBytes += this.#list.lengthOf(at);
      last = Math.max(last, from);
    }
    if (savedBytes * READ_PER_SAVED_BYTE <= source.list.startOf(last + 1)) return;
    for await (const pieces of piecesOf(source, last + 1)) {
      const wanted: Piece[] = [];
      for (const [from, bytes] of pieces)
        if (first[from] !== -1 && source.list.matches(from, bytes))
          for (let at = first[from] as number; at !== -1; at = next[at] as number) wanted.push([at, bytes]);
      await this.#write(wanted.sort(([a], [b]) => a - b));
    }
  }

  /** Gets all missing pieces. @param ask yields the wanted pieces in order, several at a time */
  async download(ask: (runs: Runs) => AsyncIterable<Buffer>): Promise<void> {
    let syncedAt = performance.now();
    while (!this.isComplete) {
      const runs = runsOf(this.#isMissing);
      const positions = positionsIn(runs, this.#list.count);
      for await (const content of ask(runs)) {
        await this.#write([...this.#split(content, positions)]);
        if (performance.now() - syncedAt < SYNC_MS) continue;
        await this.#file.datasync();
        syncedAt = performance.now();
      }
      if (positions.next().done !== true) throw badTransfer('the link was cut');
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close();
  }

  *#split(content: Buffer, positions: Iterator<number, void>): Generator<Piece> {
    for (let start = 0; start < content.length;) {
      const { done, value: at } = positions.next();
      if (done === true) throw badTransfer('it sent more than was asked for');
      const bytes = content.subarray(start, start + this.#list.lengthOf(at));
      if (!this.#list.matches(at, bytes)) throw badTransfer('a chunk does not match its hash');
      start += bytes.length;
      yield [at, bytes];
    }
  }

  /** Neighbours share one write. */
  async #write(pieces: readonly Piece[]): Promise<void> {
    const run: Buffer[] = [];
    for (const [index, [at, bytes]] of pieces.entries()) {
      if (run.push(bytes) < PIECES_PER_WRITE_MAX && pieces[index + 1]?.[0] === at + 1) continue;
      const first = at + 1 - run.length;
      const length = this.#list.startOf(at + 1) - this.#list.startOf(first);
      await this.#room.take(length);
      const { bytesWritten } = await this.#file.writev(run.splice(0), this.#list.startOf(first));
      if (bytesWritten < length) throw badTransfer("this host's disk is full");
      this.#isMissing.fill(0, first, at + 1);
    }
  }
}

async function* piecesOf({ list, read }: Source, count = list.count): AsyncGenerator<readonly Piece[]> {
  let rest = Buffer.alloc(0);
  let at = 0;
  for await (const more of read()) {
    rest = Buffer.concat([rest, more]);
    const pieces: Piece[] = [];
    for (; at < count && list.lengthOf(at) <= rest.length; at += 1) {
      pieces.push([at, rest.subarray(0, list.lengthOf(at))]);
      rest = rest.subarray(list.lengthOf(at));
    }
    yield pieces;
    if (at === count) return;
  }
}
