import { PlatformError } from '../../../../src/errors.ts';
import type { RedisAdmin } from './redis-server.ts';
import { isReply } from './replica/server-state.ts';

/**
 * The dump format for one database: this title line, one record per key, then `END` in place of a key length. A record
 * holds the key's length, the key, its expiry (Unix ms, 0 for never), the value's length, and the value as `DUMP`
 * returns it.
 */
const TITLE = Buffer.from('kith redis dump 1\n');
const END = 0xff_ff_ff_ff;
const KEYS_AT_ONCE = 100;
const BYTES_AT_ONCE = 4 * 1024 ** 2;
const BYTES_OF = `#!lua flags=no-writes
local sum = 0
for _, key in ipairs(KEYS) do sum = sum + (redis.call('MEMORY', 'USAGE', key) or 0) end
return sum`;
/** What `PEXPIRETIME` returns for a missing key. */
export const ABSENT = -2;

/** `expiresAt` is in Unix ms, or 0 for never. */
export type Entry = { readonly key: Buffer; readonly expiresAt: bigint; readonly value: Buffer };

/** Dumps all keys of the selected database. No other client may write to it meanwhile. */
export async function* dumpKeys(admin: RedisAdmin): AsyncGenerator<Uint8Array> {
  yield TITLE;
  for await (const entries of entriesOf(admin)) {
    for (const { key, expiresAt, value } of entries) {
      yield Buffer.concat([length(key.length), key, time(expiresAt), length(value.length)]);
      yield value;
    }
  }
  yield length(END);
}

export async function* pagesOf(admin: RedisAdmin): AsyncGenerator<readonly Buffer[]> {
  let cursor = '0';
  do {
    const found = await admin.sendBytes('SCAN', cursor, 'COUNT', String(KEYS_AT_ONCE));
    const [next, keys] = found as readonly [Buffer, readonly Buffer[]];
    cursor = next.toString();
    if (keys.length > 0) yield keys;
  } while (cursor !== '0');
}

/** Reads small keys in batches, which saves round trips, and large ones singly, which saves memory. */
export async function* entriesOf(admin: RedisAdmin): AsyncGenerator<readonly Entry[]> {
  for await (const keys of pagesOf(admin)) {
    const isSmall = Number(await admin.send('EVAL', BYTES_OF, String(keys.length), ...keys)) < BYTES_AT_ONCE;
    for (const batch of isSmall ? [keys] : keys.map((key) => [key]))
      yield (await Promise.all(batch.map((key) => readEntry(admin, key)))).filter((entry) => entry !== null);
  }
}

/** Null if the key has expired since the scan. */
async function readEntry(admin: RedisAdmin, key: Buffer): Promise<Entry | null> {
  const [value, expiry] = await Promise.all([admin.sendBytes('DUMP', key), admin.send('PEXPIRETIME', key)]);
  if (!Buffer.isBuffer(value) || expiry === ABSENT) return null;
  return { key, expiresAt: BigInt(Math.max(0, Number(expiry))), value };
}

export function restoreEntry(admin: RedisAdmin, { key, expiresAt, value }: Entry): Promise<unknown> {
  return admin.send('RESTORE', key, String(expiresAt), value, 'REPLACE', 'ABSTTL');
}

/** Restores a dump into the selected database, except for keys that have since expired. */
export async function restoreKeys(admin: RedisAdmin, dump: AsyncIterable<Uint8Array>): Promise<void> {
  const reader = new Reader(dump);
  if (!(await reader.take(TITLE.length)).equals(TITLE)) throw broken('its header is invalid');
  for (let isLast = false; !isLast;) {
    const batch = await readBatch(reader);
    await Promise.all(batch.entries.map((entry) => restoreEntry(admin, entry))).catch((error: unknown) => {
      if (isReply(error, 'OOM')) throw broken("it does not fit into the server's memory");
      throw isUnreadable(error) ? broken('it comes from a newer or incompatible server') : error;
    });
    isLast = batch.isLast;
  }
}

async function readBatch(reader: Reader): Promise<{ entries: readonly Entry[]; isLast: boolean }> {
  const entries: Entry[] = [];
  for (let bytes = 0; bytes < BYTES_AT_ONCE && entries.length < KEYS_AT_ONCE;) {
    const keyLength = (await reader.take(4)).readUInt32BE();
    if (keyLength === END) return { entries, isLast: true };
    const key = await reader.take(keyLength);
    const expiresAt = (await reader.take(8)).readBigUInt64BE();
    const value = await reader.take((await reader.take(4)).readUInt32BE());
    entries.push({ key, expiresAt, value });
    bytes += key.length + value.length;
  }
  return { entries, isLast: false };
}

function length(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function time(ms: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(ms);
  return bytes;
}

/** Whether the server rejected the value's format. A retry would not help. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof Error && /DUMP payload version/.test(error.message);
}

export function broken(found: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot restore the Redis dump: ${found}`);
}

/** Reads exact byte counts from a stream. */
export class Reader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #held: Uint8Array[] = [];
  #bytes = 0;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#chunks = source[Symbol.asyncIterator]();
  }

  async take(bytes: number): Promise<Buffer> {
    while (this.#bytes < bytes) {
      const next = await this.#chunks.next();
      if (next.done === true) throw broken('it is truncated');
      this.#held.push(next.value);
      this.#bytes += next.value.length;
    }
    const [only] = this.#held;
    const all = this.#held.length === 1 && Buffer.isBuffer(only) ? only : Buffer.concat(this.#held);
    this.#held = [all.subarray(bytes)];
    this.#bytes = all.length - bytes;
    return all.subarray(0, bytes);
  }
}
