import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import * as cbor from '@ipld/dag-cbor';
import type { Logger } from 'pino';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { Epoch, PeerId } from '../../../src/ids.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { noteClosed } from '../lib/level/check-level.ts';
import { ALL_OPS, openValue, opKey, opRange, recordKey, sealValue } from './codec.ts';
import { lossNote, noteLoss } from './damage-notes.ts';
import { GapWatch } from './gap-watch.ts';
import { LastKeys } from './last-keys.ts';
import { type Database, describe, isCorruption, openLevel, reopenLevel } from './level.ts';

/** A batch is one write and one fsync: large enough to amortize the fsync, small enough not to stall the disk. */
const BATCH_BYTES_MAX = 8 * 1024 * 1024;
/** `append` rejects if more than this is waiting for the disk. */
const QUEUE_BYTES_MAX = 256 * 1024 * 1024;
/** Each read wakes a thread, which costs more than the default of 16 KiB is worth. */
const READ_AHEAD = { highWaterMarkBytes: 128 * 1024 };

type Entry = { readonly key: string; readonly bytes: Uint8Array; readonly isOp: boolean };
type Write = {
  readonly entries: readonly Entry[];
  readonly bytes: number;
  resolve(): void;
  reject(error: unknown): void;
};

/** Opens the ledger's store in `dir`, a LevelDB folder. Throws PlatformError; see `openLevel`. */
export async function openStore(dir: string, parent: Logger): Promise<Store> {
  const log = parent.child({ component: 'store' });
  const store = new LevelStore(dir, await openLevel(dir, log), log);
  // Agents before format 5 raise only the incarnation. They may have changed the store anywhere.
  if ((await store.getRecord('incarnation')) !== (await store.getRecord('snapshotIncarnation')))
    await store.putRecord('snapshot', null);
  return store;
}

class LevelStore implements Store {
  readonly #dir: string;
  readonly #log: Logger;
  #database: Database;
  readonly #lastKeys = new LastKeys();
  readonly #damaged = new Set<string>();
  #queue: Write[] = [];
  #queuedBytes = 0;
  /** The loop that empties the queue, or null when idle. */
  #writer: Promise<void> | null = null;
  #hasFailed = false;
  /** What LevelDB has reported since it was opened. */
  #corruption: string | undefined;
  #closing: Promise<void> | null = null;

  constructor(dir: string, database: Database, log: Logger) {
    this.#dir = dir;
    this.#database = database;
    this.#log = log;
  }

  append(ops: readonly StoredOp[], records: Readonly<Record<string, unknown>> = {}): Promise<void> {
    const marks = 'incarnation' in records ? { snapshotIncarnation: records['incarnation'] } : {};
    const entries = [
      ...ops.map(({ id, op, bytes }) => ({
        key: opKey(op.author, op.epoch, op.seq, id),
        bytes,
        isOp: true,
      })),
      ...Object.entries({ ...records, ...marks }).map(([key, value]) => ({
        key: recordKey(key),
        bytes: cbor.encode(value),
        isOp: false,
      })),
    ];
    return this.#write(entries);
  }

  async *range(author: PeerId, epoch: Epoch, from: number, to: number): AsyncIterable<Uint8Array> {
    if (to < from) return;
    // A caller that names the end believes that the store has all ops up to it.
    const gaps = to === Infinity ? null : new GapWatch(from, (place) => this.#noteGap(place));
    try {
      for await (const [key, value] of this.#database.iterator({
        ...opRange(author, epoch, from, to),
        ...READ_AHEAD,
      })) {
        gaps?.see(key);
        const bytes = openValue(key, value);
        if (bytes === null) await this.#noteDamage(key, value);
        else yield bytes;
      }
      gaps?.expectUpTo(`${author}/${epoch}`, to);
    } catch (error) {
      if (isCorruption(error)) {
        this.#corruption = String(error);
        this.#distrustSnapshot();
      }
      throw describe(error, this.#dir);
    }
  }

  async logs(): ReturnType<Store['logs']> {
    const logs: { author: PeerId; epoch: Epoch }[] = [];
    const keys = this.#database.keys<string>(ALL_OPS);
    for await (const key of keys) {
      const [, author, epoch] = key.split('!') as [string, PeerId, Epoch];
      logs.push({ author, epoch });
      const end = opRange(author, epoch, 0, Infinity).lt;
      // A damaged key may sort after the end of its log.
      if (end > key) keys.seek(end);
    }
    return logs;
  }

  async *all(onCorrupt: (key: string, reason: string) => void): AsyncIterable<Uint8Array> {
    if (existsSync(lossNote(this.#dir))) onCorrupt(ALL_OPS.gte, 'ops are lost');
    let after: string = ALL_OPS.gte;
    let isRepaired = false;
    const gaps = new GapWatch(0, (place) => this.#noteGap(place));
    for (;;) {
      try {
        for await (const [key, value] of this.#database.iterator({
          gt: after,
          lt: ALL_OPS.lt,
          ...READ_AHEAD,
        })) {
          after = key;
          gaps.see(key);
          const bytes = openValue(key, value);
          if (bytes !== null) yield bytes;
          else await this.#noteDamage(key, value).then(() => onCorrupt(key, 'checksum does not match'));
        }
        return;
      } catch (error) {
        if (!isCorruption(error) || isRepaired) throw describe(error, this.#dir);
        isRepaired = true;
        const reason = messageOf(error);
        onCorrupt(after, reason);
        await this.#repair(reason);
      }
    }
  }

  async getRecord(key: string): Promise<unknown> {
    const stored = recordKey(key);
    const value = await this.#read(stored);
    if (value === undefined) return undefined;
    const bytes = openValue(stored, value);
    if (bytes === null) {
      this.#log.error({ key }, 'stored record is corrupt');
      return undefined;
    }
    return cbor.decode(bytes);
  }

  putRecord(key: string, value: unknown): Promise<void> {
    return this.append([], { [key]: value });
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= (async () => {
      await this.#writer;
      await this.#database.close();
      if (this.#damaged.size === 0 && this.#corruption === undefined) await noteClosed(this.#dir);
    })();
    return this.#closing;
  }

  /** A compaction gives damage a new block checksum. A damaged key is never overwritten, so it counts as a loss only once. */
  async #noteDamage(key: string, value: Uint8Array): Promise<void> {
    if (this.#damaged.has(key)) return;
    this.#noteGap(key);
    const record = `damaged/${hash('sha256', value)}`;
    try {
      if ((await this.getRecord(record)) === key) return;
      await noteLoss(this.#dir, 'an op does not match its checksum');
      await this.putRecord(record, key);
    } catch (err) {
      this.#log.error({ err }, 'failed to write to store');
    }
  }

  #noteGap(place: string): void {
    if (this.#damaged.has(place)) return;
    this.#damaged.add(place);
    this.#log.warn({ place }, 'the store lacks an op; other peers resend it after a start of this agent');
    this.#distrustSnapshot();
  }

  /** Makes the next start fold all ops. It then notices which are lost, and other peers resend them. */
  #distrustSnapshot(): void {
    this.putRecord('snapshot', null).catch((err: unknown) =>
      this.#log.error({ err }, 'failed to write to store'),
    );
  }

  async #read(key: string): Promise<Uint8Array | undefined> {
    try {
      return await this.#database.get(key);
    } catch (error) {
      throw describe(error, this.#dir);
    }
  }

  /** Group commit: writes that arrive while a batch is in flight share the next batch's fsync. */
  #write(entries: readonly Entry[]): Promise<void> {
    if (this.#closing !== null) {
      return Promise.reject(
        new PlatformError('unavailable', `Cannot write the store "${this.#dir}": it is closed`),
      );
    }
    if (entries.length === 0) return Promise.resolve();
    const bytes = entries.reduce((sum, entry) => sum + entry.bytes.length, 0);
    if (this.#queuedBytes + bytes > QUEUE_BYTES_MAX) {
      return Promise.reject(
        new PlatformError('unavailable', `Cannot write the store "${this.#dir}": the disk is too slow`, {
          hint: 'Try again in a moment',
        }),
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#queue.push({ entries, bytes, resolve, reject });
    this.#queuedBytes += bytes;
    this.#writer ??= this.#writeQueued();
    return promise;
  }

  async #writeQueued(): Promise<void> {
    // Yield first, so that all writes from one state machine step or one socket read share a batch.
    await Promise.resolve();
    while (this.#queue.length > 0) {
      const group = this.#takeGroup();
      try {
        await this.#commit(group.flatMap(({ entries }) => entries));
        for (const write of group) write.resolve();
      } catch (cause) {
        this.#hasFailed = true;
        if (isCorruption(cause)) this.#corruption = String(cause);
        const error = describe(cause, this.#dir);
        for (const write of group) write.reject(error);
      }
    }
    this.#writer = null;
  }

  #takeGroup(): Write[] {
    let bytes = 0;
    let count = 0;
    for (const write of this.#queue) {
      if (count > 0 && bytes + write.bytes > BATCH_BYTES_MAX) break;
      bytes += write.bytes;
      count += 1;
    }
    this.#queuedBytes -= bytes;
    return this.#queue.splice(0, count);
  }

  async #commit(entries: readonly Entry[]): Promise<void> {
    // A failed write may leave a partial record in LevelDB's log. Only reopening the database recovers from that.
    if (this.#hasFailed || this.#corruption !== undefined) await this.#reopen();
    const known = await this.#knownOps(entries);
    const latest = new Map<string, Uint8Array>();
    for (const { key, bytes, isOp } of entries)
      if (!isOp || (!known.has(key) && !latest.has(key))) latest.set(key, bytes);
    const batch = [...latest].map(([key, bytes]) => ({
      type: 'put' as const,
      key,
      value: sealValue(key, bytes),
    }));
    if (batch.length > 0) await this.#database.batch(batch, { sync: true });
    for (const { key, isOp } of entries) if (isOp) this.#lastKeys.wrote(key);
  }

  /** Keys of ops that are already stored intact. These are never overwritten. */
  async #knownOps(entries: readonly Entry[]): Promise<ReadonlySet<string>> {
    const keys: string[] = [];
    for (const { key, isOp } of entries)
      if (isOp && (await this.#lastKeys.mayHold(this.#database, key))) keys.push(key);
    if (keys.length === 0) return new Set();
    const values = await this.#database.getMany(keys);
    return new Set(
      keys.filter((key, index) => {
        const value = values[index];
        return value !== undefined && openValue(key, value) !== null;
      }),
    );
  }

  async #repair(reason: string): Promise<void> {
    this.#corruption = reason;
    // The write reopens the database.
    await this.putRecord('snapshot', null);
  }

  async #reopen(): Promise<void> {
    const [dir, log, corruption] = [this.#dir, this.#log, this.#corruption];
    await this.#database.close();
    this.#database = await (corruption === undefined
      ? reopenLevel(dir, log)
      : openLevel(dir, log, corruption));
    this.#lastKeys.forget();
    this.#hasFailed = false;
    this.#corruption = undefined;
  }
}
