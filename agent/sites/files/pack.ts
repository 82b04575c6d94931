import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { replaceFile } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import { positionsIn, type FileRequest, type Runs } from '../../../src/sites/files/file-service.ts';
import { groupsOf } from '../../../src/sites/files/groups.ts';
import { ENTRY_BYTES, HashList } from '../../../src/sites/files/hash-list.ts';
import type { SiteFile } from '../../../src/sites/files/shipment.ts';
import { RoomKeeper } from '../../lib/files/keep-room.ts';
import { inGroups, readBlob } from './blob-content.ts';
import type { FileCache } from './file-cache.ts';
import { packFrame, unpackFrame } from './frame-zstd.ts';

/** For each group: its frame's offset in six bytes, then its length and its CRC-32 in four each. */
const FRAME_ENTRY_BYTES = 14;
const LIST_FRAME_BYTES = 64 * 1024;
/** Most sites of a chain come from the same release, and so make the same small requests. */
const [ANSWERS_KEPT, KEPT_BYTES_MAX] = [8, 256 * 1024];

/** A file as the office serves it. A blob can only be read from its start, but a pack has a frame for each group. */
export class Pack {
  readonly #cache: FileCache;
  readonly #sum: string;
  readonly #chunks: HashList;
  readonly #groups: HashList;
  readonly #frames: Buffer;
  readonly #answers = new Map<string, readonly Buffer[]>();
  isDamaged = false;

  private constructor(cache: FileCache, sum: string, list: Buffer, frames: Buffer) {
    this.#cache = cache;
    this.#sum = sum;
    this.#chunks = new HashList(list);
    this.#groups = groupsOf(this.#chunks);
    this.#frames = frames;
  }

  static async load(cache: FileCache, sum: string): Promise<Pack | null> {
    const [list, frames] = [await cache.read(sum, 'list'), await cache.read(sum, 'frames')];
    if (list === null || frames === null || !existsSync(cache.path(sum, 'pack'))) return null;
    return new Pack(cache, sum, list, frames);
  }

  static async make(cache: FileCache, file: SiteFile, signal: AbortSignal): Promise<Pack> {
    const [lists, table]: [Buffer[], Buffer[]] = [[], []];
    const room = new RoomKeeper(cache.parts.folder, FLOOR_MIB);
    async function* bodies(): AsyncGenerator<Buffer> {
      let offset = 0;
      for await (const { chunks, entries } of inGroups(readBlob(cache, file, signal))) {
        const body = await packFrame(chunks);
        const entry = Buffer.alloc(FRAME_ENTRY_BYTES);
        entry.writeUIntBE(offset, 0, 6);
        entry.writeUInt32BE(body.length, 6);
        entry.writeUInt32BE(crc32(body), 10);
        lists.push(entries);
        table.push(entry);
        offset += body.length;
        await room.take(body.length);
        yield body;
      }
    }
    await replaceFile(cache.path(file.sum, 'pack'), bodies());
    const [list, frames] = [Buffer.concat(lists), Buffer.concat(table)];
    await cache.write(file.sum, 'list', list);
    await cache.write(file.sum, 'frames', frames);
    return new Pack(cache, file.sum, list, frames);
  }

  /** The bodies of the frames that answer a request. */
  async *answer(request: FileRequest): AsyncGenerator<Buffer> {
    const key = `${request.what} ${request.runs.join()}`;
    const known = this.#answers.get(key);
    const kept: Buffer[] = [];
    let bytes = 0;
    for await (const body of known ?? this.#makeAnswer(request)) {
      bytes += body.length;
      // A copy, because the body may be part of a much larger buffer.
      if (known === undefined && bytes <= KEPT_BYTES_MAX) kept.push(Buffer.from(body));
      yield body;
    }
    if (known !== undefined || bytes > KEPT_BYTES_MAX) return;
    if (this.#answers.size >= ANSWERS_KEPT) this.#answers.clear();
    this.#answers.set(key, kept);
  }

  #makeAnswer({ what, runs }: FileRequest): AsyncIterable<Buffer> {
    if (what === 'outline') return this.#outline();
    return what === 'groups' ? this.#someGroups(runs) : this.#someChunks(runs);
  }

  async *#outline(): AsyncGenerator<Buffer> {
    const { bytes } = this.#groups;
    for (let at = 0; at < bytes.length; at += LIST_FRAME_BYTES)
      yield packFrame([bytes.subarray(at, at + LIST_FRAME_BYTES)]);
  }

  async *#someGroups(runs: Runs): AsyncGenerator<Buffer> {
    const groups = this.#groups;
    const batch: Buffer[] = [];
    let bytes = 0;
    for (const at of positionsIn(runs, groups.count)) {
      batch.push(this.#chunks.bytes.subarray(groups.startOf(at), groups.startOf(at + 1)));
      bytes += groups.lengthOf(at);
      if (bytes < LIST_FRAME_BYTES) continue;
      yield packFrame(batch.splice(0));
      bytes = 0;
    }
    if (batch.length > 0) yield packFrame(batch);
  }

  async *#someChunks(runs: Runs): AsyncGenerator<Buffer> {
    const wanted: number[] = [];
    let group = 0;
    for (const at of positionsIn(runs, this.#chunks.count)) {
      for (; at >= this.#firstChunk(group + 1); group += 1)
        if (wanted.length > 0) yield this.#partOf(group, wanted.splice(0));
      wanted.push(at);
    }
    if (wanted.length > 0) yield this.#partOf(group, wanted);
  }

  async #partOf(group: number, wanted: readonly number[]): Promise<Buffer> {
    const first = this.#firstChunk(group);
    const body = await this.#read(group);
    if (wanted.length === this.#firstChunk(group + 1) - first) return body;
    const content = await unpackFrame(body);
    const offsetOf = (at: number): number => this.#chunks.startOf(at) - this.#chunks.startOf(first);
    return await packFrame(wanted.map((at) => content.subarray(offsetOf(at), offsetOf(at + 1))));
  }

  async #read(group: number): Promise<Buffer> {
    try {
      const entry = this.#frames.subarray(group * FRAME_ENTRY_BYTES);
      const body = Buffer.alloc(entry.readUInt32BE(6));
      await using file = await open(this.#cache.path(this.#sum, 'pack'));
      await file.read(body, 0, body.length, entry.readUIntBE(0, 6));
      if (crc32(body) !== entry.readUInt32BE(10)) throw new Error('the checksum is wrong');
      return body;
    } catch (cause) {
      if (!this.isDamaged) await this.#cache.remove(this.#sum, 'frames');
      this.isDamaged = true;
      throw new PlatformError('unavailable', 'its cached copy is unreadable, and will be made again', {
        cause,
      });
    }
  }

  #firstChunk(group: number): number {
    return this.#groups.startOf(group) / ENTRY_BYTES;
  }
}
