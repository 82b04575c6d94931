/**
 * A portable dump of one Redis database: the commands that rebuild it, in Redis' protocol, as `redis-cli --pipe` takes
 * them. The output of `DUMP` cannot be loaded into older servers, and hosted servers block `SYNC` and `SAVE`.
 */
import { PlatformError } from '../../errors.ts';

type Word = string | Buffer;
type Command = readonly Word[];
/** Sends a command with RESP 2, and returns bulk strings as Buffers. */
export type SendRedis = (...words: Command) => Promise<unknown>;

/** The first and the last command echo these texts, so that a truncated dump is noticed. */
export const DUMP_START = 'kith redis commands 1';
export const DUMP_END = 'end of dump';
const PAGE = { first: 4, max: 200, bytes: 1024 ** 2 };
const CHUNK_BYTES = 64 * 1024;
const SCANNED: Readonly<Record<string, readonly [read: string, write: string]>> = {
  hash: ['HSCAN', 'HSET'],
  set: ['SSCAN', 'SADD'],
  zset: ['ZSCAN', 'ZADD'],
};

/** @param now wall ms */
export async function* dumpRedis(send: SendRedis, now: () => number): AsyncGenerator<Buffer> {
  // A write for each small key would cost more than reading it.
  let [held, bytes]: [Buffer[], number] = [[], 0];
  for await (const chunk of dumpCommands(send, now)) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes < CHUNK_BYTES) continue;
    yield held.length === 1 ? chunk : Buffer.concat(held);
    [held, bytes] = [[], 0];
  }
  yield Buffer.concat(held);
}

async function* dumpCommands(send: SendRedis, now: () => number): AsyncGenerator<Buffer> {
  yield encode(['ECHO', DUMP_START]);
  const together = new PageSize();
  for await (const page of scan(send, ['SCAN'])) {
    for (const keys = [...page]; keys.length > 0;) {
      // Reading the first page of many keys at once saves round trips.
      const started = await Promise.all(
        keys.splice(0, together.count).map(async (key) => {
          const rest = dumpKey(send, key, now);
          return { key, first: (await rest.next()).value, rest };
        }),
      );
      together.learn(started.map(({ first }) => first));
      for (const { key, first, rest } of started) {
        if (first === undefined) continue;
        // A scan may return a key twice.
        yield encode(['DEL', key], first);
        for await (const command of rest) yield encode(command);
      }
    }
  }
  yield encode(['ECHO', DUMP_END]);
}

/** How many items to ask for at once. Redis and the reader both hold a whole reply in memory, so large items come singly. */
class PageSize {
  count: number = PAGE.first;

  learn(reply: readonly unknown[], items: number = reply.length): void {
    if (items === 0) return;
    const fitting = Math.floor((items * PAGE.bytes) / Math.max(1, bytesOf(reply)));
    this.count = Math.max(1, Math.min(fitting, 4 * this.count, PAGE.max));
  }
}

function bytesOf(reply: unknown): number {
  if (Array.isArray(reply)) return reply.reduce((sum: number, each) => sum + bytesOf(each), 0);
  return Buffer.isBuffer(reply) ? reply.length : 0;
}

async function* dumpKey(send: SendRedis, key: Buffer, now: () => number): AsyncGenerator<Command, undefined> {
  const [type, leftMs] = await Promise.all([send('TYPE', key).then(String), send('PTTL', key).then(Number)]);
  if (type === 'none' || leftMs === -2) return;
  const expiresAt = now() + leftMs;
  yield* dumpValue(send, key, type);
  if (leftMs >= 0) yield ['PEXPIREAT', key, String(expiresAt)];
}

async function* dumpValue(send: SendRedis, key: Buffer, type: string): AsyncGenerator<Command> {
  const scanned = SCANNED[type];
  if (scanned !== undefined) {
    // ZSCAN puts the member first, and ZADD the score.
    for await (const page of scan(send, [scanned[0], key]))
      yield [scanned[1], key, ...(type === 'zset' ? page.toReversed() : page)];
  } else if (type === 'string') {
    const value = await send('GET', key);
    if (Buffer.isBuffer(value)) yield ['SET', key, value];
  } else if (type === 'list') yield* dumpList(send, key);
  else if (type === 'stream') yield* dumpStream(send, key);
  else {
    throw new PlatformError(
      'invalid_params',
      `Cannot copy the key "${String(key)}": the type ${type} needs a Redis module`,
    );
  }
}

async function* dumpList(send: SendRedis, key: Buffer): AsyncGenerator<Command> {
  const size = new PageSize();
  for (let at = 0; ;) {
    const page = (await send('LRANGE', key, String(at), String(at + size.count - 1))) as readonly Buffer[];
    if (page.length > 0) yield ['RPUSH', key, ...page];
    if (page.length < size.count) return;
    at += page.length;
    size.learn(page);
  }
}

async function* dumpStream(send: SendRedis, key: Buffer): AsyncGenerator<Command> {
  // Creates the stream even if it is empty.
  yield ['XGROUP', 'CREATE', key, 'kith', '0', 'MKSTREAM'];
  yield ['XGROUP', 'DESTROY', key, 'kith'];
  const entries = byId<[Buffer, Buffer[]]>((from, count) => send('XRANGE', key, from, '+', 'COUNT', count));
  for await (const [id, fields] of entries) yield ['XADD', key, id, ...fields];
  yield ['XSETID', key, field(await send('XINFO', 'STREAM', key), 'last-generated-id')];
  for (const group of (await send('XINFO', 'GROUPS', key)) as readonly unknown[]) {
    const name = field(group, 'name');
    yield ['XGROUP', 'CREATE', key, name, field(group, 'last-delivered-id')];
    const pending = byId<[Buffer, Buffer, number, number]>((from, count) =>
      send('XPENDING', key, name, from, '+', count),
    );
    for await (const [id, consumer, , deliveries] of pending)
      yield ['XCLAIM', key, name, consumer, '0', id, 'RETRYCOUNT', String(deliveries), 'FORCE', 'JUSTID'];
  }
}

async function* byId<Row extends [Buffer, ...unknown[]]>(
  read: (from: string, count: string) => Promise<unknown>,
): AsyncGenerator<Row> {
  const size = new PageSize();
  for (let from = '-'; ;) {
    const page = (await read(from, String(size.count))) as readonly Row[];
    yield* page;
    if (page.length < size.count) return;
    size.learn(page);
    from = `(${String(page.at(-1)?.[0])}`;
  }
}

async function* scan(send: SendRedis, command: Command): AsyncGenerator<readonly Buffer[]> {
  const size = new PageSize();
  let cursor = '0';
  do {
    const [next, page] = (await send(...command, cursor, 'COUNT', String(size.count))) as [Buffer, Buffer[]];
    size.learn(page, command[0] === 'HSCAN' || command[0] === 'ZSCAN' ? page.length / 2 : page.length);
    if (page.length > 0) yield page;
    cursor = String(next);
  } while (cursor !== '0');
}

function field(reply: unknown, name: string): Word {
  const pairs = reply as readonly Word[];
  return pairs[pairs.findIndex((word, at) => at % 2 === 0 && String(word) === name) + 1] ?? '';
}

function encode(...commands: readonly Command[]): Buffer {
  const parts = commands.flatMap((command) => [
    `*${command.length}\r\n`,
    ...command.flatMap((word) => [`$${Buffer.byteLength(word)}\r\n`, word, '\r\n']),
  ]);
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)));
}
