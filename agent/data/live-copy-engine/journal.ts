/*
 * A mirror's batches wait in one file, so that a small round costs one append and one sync.
 *
 * Each entry starts at a block, so a torn write never touches an earlier round. It is a batch, or a mark which says
 * that the batches before it form an instant. Every entry also says how much of the file was durable when it was
 * written. A bad entry within that length is rot. Any other was torn by a power cut, and was never acknowledged.
 *
 * Once all is applied, the file is overwritten from its start under a new id, which spares the file system's own journal.
 */
import { randomBytes } from 'node:crypto';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { syncFolder } from '../../../outside/replace.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import type { JournalPlace } from './held-records.ts';

export type Batch = {
  readonly number: number;
  readonly token: string;
  readonly newNodes: number;
  /** These three describe its changes in the file. */
  readonly offset: number;
  readonly bytes: number;
  readonly crc: number;
};
/** `at` is by this host's wall clock. */
export type Mark = { readonly through: number; readonly at: number };
/** Where the journal's place is kept. */
export type Places = {
  readonly get: () => JournalPlace | undefined;
  readonly set: (place: JournalPlace | undefined) => Promise<void>;
};
type Entry = (Batch | Mark) & { readonly synced: number };

const NAME = 'Infinity.journal.0';
const BLOCK_BYTES = 4096;
/** The id, a CRC-32, and JSON that is padded with spaces. */
const HEAD_BYTES = 256;
const ID_BYTES = 12;
const TEXT_AT = ID_BYTES + 4;
const PIECE_BYTES = 256 * BLOCK_BYTES;
/** This much of the file stays allocated. */
export const JOURNAL_BYTES = 4 * 1024 ** 2;

export class Journal {
  readonly path: string;
  /** Not yet applied, oldest first. */
  stored: readonly Batch[] = [];
  /** Of the batch that is arriving. */
  incomingBytes = 0;
  readonly #places: Places;
  readonly #inTurn = oneAtATime();
  #file: FileHandle | null = null;
  #incomingCrc = 0;
  #end = 0;
  #synced = 0;
  /** Entries beyond the end could come back to life, so they must go before the next is written. */
  #hasDeadTail = false;

  constructor(dir: string, places: Places) {
    this.path = join(dir, NAME);
    this.#places = places;
  }

  /** All that was appended and not yet applied. */
  get bytes(): number {
    return this.#end - (this.#places.get()?.start ?? 0);
  }

  /**
   * Returns the last mark, or "lost" if the file is missing, unreadable, or lacks a batch that was durable.
   * @param through the last batch that is known to have been durable
   */
  async load(through: number): Promise<Mark | 'lost' | null> {
    const place = this.#places.get();
    if (place === undefined) return null;
    await using file = await open(this.path, 'r').catch(() => null);
    if (file === null) return 'lost';
    // The last agent may have died before its sync. A broken disk must not keep this one from starting.
    await file.datasync().catch(() => undefined);
    const found = await readEntries(file, place).catch(() => null);
    if (found === null) return 'lost';
    const stored = found.entries.filter((entry) => 'token' in entry);
    if ((stored.at(-1)?.number ?? place.applied) < through) return 'lost';
    [this.stored, this.#end, this.#synced, this.#hasDeadTail] = [stored, found.end, found.end, true];
    return found.entries.findLast((entry) => 'through' in entry) ?? null;
  }

  /** @param applied the number of the last batch so far, in case the journal must be created */
  append(data: Buffer, applied: number): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#places.get() === undefined) await this.#create(applied);
      await this.#write(data, this.#end + HEAD_BYTES + this.incomingBytes);
      this.incomingBytes += data.length;
      this.#incomingCrc = crc32(data, this.#incomingCrc);
    });
  }

  /** Ends the batch that has arrived. It is durable only after the next `sync`. */
  store(named: Pick<Batch, 'number' | 'token' | 'newNodes'>): Promise<Batch> {
    return this.#inTurn(async () => {
      if (this.incomingBytes === 0) throw new Error('A batch is empty');
      const offset = this.#end + HEAD_BYTES;
      const batch = { ...named, offset, bytes: this.incomingBytes, crc: this.#incomingCrc };
      await this.#writeEntry(batch, HEAD_BYTES);
      this.stored = [...this.stored, batch];
      this.#cutAt(endOf(batch));
      return batch;
    });
  }

  sync(mark: Mark | null): Promise<void> {
    return this.#inTurn(async () => {
      if (this.incomingBytes > 0) throw new Error('A batch is incomplete');
      if (mark === null && this.#synced === this.#end) return;
      try {
        if (mark !== null) await this.#writeEntry(mark, BLOCK_BYTES);
        await (await this.#open()).datasync();
      } catch (error) {
        // Linux reports a failed write only once, so a second sync would prove nothing.
        this.#forgetFrom(this.#synced);
        throw error;
      }
      if (mark !== null) this.#end += BLOCK_BYTES;
      this.#synced = this.#end;
    });
  }

  /** Drops the later batches, and the one that is arriving. */
  discardAfter(number: number): Promise<void> {
    return this.#inTurn(async () => {
      const first = this.stored.find((batch) => batch.number > number);
      if (first === undefined && this.incomingBytes === 0) return;
      this.#forgetFrom(first === undefined ? this.#end : first.offset - HEAD_BYTES);
      await this.#open();
    });
  }

  /** For a sync that has failed on another descriptor. A descriptor that is opened later would not hear of it. */
  discardUnsynced(): Promise<void> {
    return this.#inTurn(async () => {
      this.#forgetFrom(this.#synced);
      await this.#open();
    });
  }

  /** Notes that the batches up to this number are applied. Returns how many bytes at the file's start are now unused. */
  release(applied: number): Promise<number> {
    return this.#inTurn(async () => {
      const place = this.#place();
      const rest = this.stored.filter(({ number }) => number > applied);
      if (rest.length > 0 || this.incomingBytes > 0) {
        const start = rest[0] === undefined ? this.#end : rest[0].offset - HEAD_BYTES;
        await this.#places.set({ ...place, start, applied });
        this.stored = rest;
        return start;
      }
      await this.#places.set({ ...place, id: newId(), start: 0, applied });
      const isLong = this.#end > JOURNAL_BYTES;
      [this.stored, this.#end, this.#synced] = [[], 0, 0];
      if (isLong) await (await this.#open()).truncate(JOURNAL_BYTES);
      return 0;
    });
  }

  /** While it is open, rounds can count that are only in the journal. */
  setOpen(isOpen: boolean): Promise<void> {
    return this.#inTurn(async () => {
      const place = this.#places.get();
      if (place !== undefined && place.isOpen !== isOpen) await this.#places.set({ ...place, isOpen });
    });
  }

  /** Deletes the journal with all its batches. */
  clear(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#places.set(undefined);
      this.#forgetFrom(0);
      await this.#close();
      await rm(this.path, { force: true });
    });
  }

  close(): Promise<void> {
    return this.#inTurn(() => this.#close());
  }

  #place(): JournalPlace {
    const place = this.#places.get();
    if (place === undefined) throw new Error('The journal was deleted');
    return place;
  }

  #cutAt(end: number): void {
    [this.#end, this.incomingBytes, this.#incomingCrc] = [end, 0, 0];
  }

  #forgetFrom(offset: number): void {
    this.stored = this.stored.filter((batch) => batch.offset < offset);
    this.#cutAt(offset);
    this.#synced = Math.min(this.#synced, offset);
    this.#hasDeadTail = true;
  }

  async #create(applied: number): Promise<void> {
    await this.#close();
    this.#file = await open(this.path, 'w', 0o600);
    this.#hasDeadTail = false;
    await this.#file.sync();
    await syncFolder(dirname(this.path));
    await this.#places.set({ id: newId(), start: 0, applied, isOpen: false });
  }

  async #open(): Promise<FileHandle> {
    const file = (this.#file ??= await open(this.path, 'r+'));
    if (this.#hasDeadTail) {
      await file.truncate(this.#end);
      await file.datasync().catch((error: unknown) => {
        // This may be the only report that an earlier batch has not reached the disk.
        this.#forgetFrom(this.#synced);
        throw error;
      });
      this.#hasDeadTail = false;
    }
    return file;
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  #writeEntry(entry: Batch | Mark, bytes: number): Promise<void> {
    const head = Buffer.alloc(bytes, ' ');
    head.write(this.#place().id, 'hex');
    head.write(JSON.stringify({ ...entry, synced: this.#synced } satisfies Entry), TEXT_AT);
    head.writeUInt32BE(crc32(head.subarray(TEXT_AT, HEAD_BYTES), this.#end % 2 ** 32), ID_BYTES);
    return this.#write(head, this.#end);
  }

  async #write(data: Buffer, offset: number): Promise<void> {
    const file = await this.#open();
    for (let done = 0; done < data.length;)
      done += (await file.write(data, done, data.length - done, offset + done)).bytesWritten;
  }
}

/** The entries before a torn tail, or null after rot. Durable batches are checked only when they are applied. */
async function readEntries(
  file: FileHandle,
  { id, start }: JournalPlace,
): Promise<{ readonly entries: readonly Entry[]; readonly end: number } | null> {
  const entries: (Entry & { readonly start: number })[] = [];
  const head = Buffer.alloc(HEAD_BYTES);
  let end = start;
  for (;;) {
    const { bytesRead } = await file.read(head, 0, HEAD_BYTES, end);
    const entry = parseEntry(head.subarray(0, bytesRead), id, end);
    if (entry === null) break;
    entries.push({ ...entry, start: end });
    end = 'token' in entry ? endOf(entry) : end + BLOCK_BYTES;
  }
  let [synced, offset] = [entries.at(-1)?.synced ?? 0, end];
  for await (const piece of piecesOf(file, end, Infinity)) {
    for (let at = 0; at < piece.length; at += BLOCK_BYTES)
      synced = Math.max(synced, parseEntry(piece.subarray(at), id, offset + at)?.synced ?? 0);
    offset += piece.length;
  }
  if (synced > end) return null;
  for (const [at, entry] of entries.entries()) {
    if (!('token' in entry) || entry.start < synced) continue;
    let crc = 0;
    for await (const piece of piecesOf(file, entry.offset, entry.offset + entry.bytes))
      crc = crc32(piece, crc);
    if (crc !== entry.crc) return { entries: entries.slice(0, at), end: entry.start };
  }
  return { entries, end };
}

/** No file of an app can pass for an entry, because the id is random and never leaves the host. */
function parseEntry(data: Buffer, id: string, offset: number): Entry | null {
  if (data.length < HEAD_BYTES || data.toString('hex', 0, ID_BYTES) !== id) return null;
  const text = data.subarray(TEXT_AT, HEAD_BYTES);
  if (crc32(text, offset % 2 ** 32) !== data.readUInt32BE(ID_BYTES)) return null;
  return JSON.parse(text.toString()) as Entry;
}

async function* piecesOf(file: FileHandle, start: number, end: number): AsyncGenerator<Buffer> {
  const piece = Buffer.allocUnsafe(PIECE_BYTES);
  for (let at = start; at < end;) {
    const { bytesRead } = await file.read(piece, 0, Math.min(PIECE_BYTES, end - at), at);
    if (bytesRead === 0) return;
    yield piece.subarray(0, bytesRead);
    at += bytesRead;
  }
}

function endOf({ offset, bytes }: Batch): number {
  return Math.ceil((offset + bytes) / BLOCK_BYTES) * BLOCK_BYTES;
}

function newId(): string {
  return randomBytes(ID_BYTES).toString('hex');
}
