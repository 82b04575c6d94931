/*
 * How an office uses the files at its backup site. Each request has one channel. After the link's reply, the office sends
 * the bytes of a write. The site then sends a reply line with the length of its result, and the result.
 *
 * Files travel in pieces, and every request is safe to repeat. A cut therefore costs one piece of each file in transit.
 */
import type { Duplex, Readable, Writable } from 'node:stream';
import { z } from 'zod';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { LinkService } from '../../../../src/interfaces/site-links.ts';
import { readHead } from '../../../lib/peer-service/read-head.ts';
import { formatReply, parseReply } from '../../../lib/peer-service/reply-line.ts';
import { noteSpentBuffers } from '../../../lib/processes/spent-buffers.ts';
import { FOLDERS } from '../storage.ts';

export const PIECE_BYTES = 2 * 1024 ** 2;
/** Enough for two pieces at once at 50 kbit/s. */
export const PIECE_MS = 15 * 60_000;
/** Lists the data of a repository of about 20 TiB. */
const LIST_BYTES_MAX = 128 * 1024 ** 2;

const NAME = 'kith-[\\w.-]{1,200}';
const path = z
  .string()
  .regex(new RegExp(`^${NAME}\\.(age|restic/(config|(${FOLDERS.join('|')})/[0-9a-f]{64}))$`));
const upload = z.string().regex(/^[0-9a-f]{32}$/);
const offset = z.int().min(0);
const bytes = z.int().min(0).max(PIECE_BYTES);

export const fileRequest = z.discriminatedUnion('do', [
  z.object({ do: z.literal('usage') }),
  z.object({ do: z.literal('prepare') }),
  z.object({ do: z.literal('names') }),
  z.object({
    do: z.literal('list'),
    repository: z.string().regex(new RegExp(`^${NAME}\\.restic$`)),
    folder: z.enum(FOLDERS),
  }),
  z.object({ do: z.literal('size'), path }),
  z.object({ do: z.literal('read'), path, offset, bytes }),
  z.object({ do: z.literal('write'), path, upload, offset, bytes, isLast: z.boolean() }),
  z.object({ do: z.literal('discard'), upload }),
  z.object({ do: z.literal('remove'), path }),
  z.object({ do: z.literal('undelete') }),
]);

export type FileRequest = z.infer<typeof fileRequest>;
export type Piece = Extract<FileRequest, { do: 'write' }>;

export const FILE_SERVICE: LinkService<FileRequest, null> = {
  name: 'backup-files',
  answeredBy: 'site',
  purposes: ['backups'],
  request: fileRequest,
  reply: z.null(),
};

/** The other direction, in which the bytes of a write are paced (paced-body.ts). */
export const OFFICE_FILE_SERVICE: LinkService<FileRequest, null> = {
  ...FILE_SERVICE,
  answeredBy: 'office',
  purposes: ['apps'],
  refusesTwins: true,
};

/** The asking side of an open channel. */
export async function exchange(channel: Duplex, asked: FileRequest, body: Buffer): Promise<Buffer> {
  using _ = setTimeout(() => channel.destroy(), PIECE_MS);
  try {
    // The reads below see the error.
    channel.on('error', () => undefined).end(body);
    const outcome = parseReply('wrapped', await readHead(channel, PIECE_MS));
    if ('error' in outcome) throw PlatformError.fromRecord(outcome.error);
    const bytesMax = asked.do === 'list' ? LIST_BYTES_MAX : PIECE_BYTES;
    const length = offset.max(asked.do === 'read' ? asked.bytes : bytesMax).parse(outcome.value);
    return await readExactly(channel, length);
  } finally {
    channel.destroy();
  }
}

/** The answering side. Every failure goes to the asker. */
export async function answerExchange(
  input: Readable,
  output: Writable,
  asked: FileRequest,
  perform: (body: Buffer) => Promise<Buffer>,
): Promise<void> {
  using _ = setTimeout(() => input.destroy(), PIECE_MS).unref();
  try {
    const result = await perform(await readExactly(input, asked.do === 'write' ? asked.bytes : 0));
    output.write(formatReply('wrapped', { value: result.length }));
    output.end(result);
  } catch (cause) {
    const error = cause instanceof PlatformError ? cause : new PlatformError('unavailable', explain(cause));
    output.end(formatReply('wrapped', { error: error.toRecord() }));
  }
  input.resume();
}

async function readExactly(stream: Readable, length: number): Promise<Buffer> {
  if (length === 0) return Buffer.alloc(0);
  const chunks: Buffer[] = [];
  let read = 0;
  for await (const chunk of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    read += chunk.length;
    noteSpentBuffers(chunk.length);
    if (read >= length) return Buffer.concat(chunks, length);
  }
  throw new PlatformError('unavailable', `The link broke after ${read} of ${length} bytes`);
}
