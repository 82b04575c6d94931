import { DUMP_END, DUMP_START } from '../../../../src/data/databases/redis-dump.ts';
import { broken, Reader } from './redis-dump.ts';
import type { RedisAdmin } from './redis-server.ts';

const WRITES = /^(DEL|SET|HSET|SADD|ZADD|RPUSH|PEXPIREAT|XADD|XSETID|XGROUP|XCLAIM)$/;
const BATCH = { commands: 500, bytes: 4 * 1024 ** 2 };
const COMMAND_MAX = { words: 50_000, bytes: 256 * 1024 ** 2 };
const LENGTH_CHARS_MAX = 13;

/** Replaces the selected database with a dump from `src/data/databases/redis-dump.ts`. A failure leaves a part of the dump. */
export async function replayDump(client: RedisAdmin, dump: AsyncIterable<Uint8Array>): Promise<void> {
  const reader = new Reader(dump);
  if (!echoes(await readCommand(reader), DUMP_START)) throw broken('its header is invalid');
  await client.send('FLUSHDB');
  for (let isLast = false; !isLast;) {
    const batch = await readBatch(reader);
    await Promise.all(batch.commands.map((command) => client.send(...command)));
    isLast = batch.isLast;
  }
}

async function readBatch(reader: Reader): Promise<{ commands: readonly Buffer[][]; isLast: boolean }> {
  const commands: Buffer[][] = [];
  for (let bytes = 0; bytes < BATCH.bytes && commands.length < BATCH.commands;) {
    const command = await readCommand(reader);
    if (echoes(command, DUMP_END)) return { commands, isLast: true };
    if (!WRITES.test(String(command[0]))) throw broken('it contains an unexpected command');
    commands.push(command);
    for (const word of command) bytes += word.length;
  }
  return { commands, isLast: false };
}

async function readCommand(reader: Reader): Promise<Buffer[]> {
  const words: Buffer[] = [];
  let room = COMMAND_MAX.bytes;
  for (let left = await readLength(reader, '*', COMMAND_MAX.words); left > 0; left -= 1) {
    const length = await readLength(reader, '$', room);
    room -= length;
    words.push((await reader.take(length + 2)).subarray(0, length));
  }
  return words;
}

async function readLength(reader: Reader, mark: string, max: number): Promise<number> {
  let line = String(await reader.take('*0\r\n'.length));
  while (!line.endsWith('\n') && line.length < LENGTH_CHARS_MAX) line += String(await reader.take(1));
  if (!line.startsWith(mark) || !/^.\d+\r\n$/.test(line)) throw broken('its format is invalid');
  const length = Number(line.slice(1));
  if (length > max) throw broken('a command exceeds 256 MiB or 50,000 words');
  return length;
}

function echoes([name, word]: readonly Buffer[], text: string): boolean {
  return String(name) === 'ECHO' && String(word) === text;
}
