/*
 * Reads untrusted tar archives. tar-stream decodes each entry's headers: checksums, numbers, long names and pax records.
 * It is given one entry at a time, because on a whole archive it finds other entry boundaries than tar does: it reads
 * past the end marker, expects content after a hard link that states a size, and loses its place after an empty pax record.
 */
import { extract, type Header } from 'tar-stream';
import { PlatformError } from '../../errors.ts';

export type TarEntry = {
  readonly path: string;
  readonly type: 'file' | 'folder' | 'symlink' | 'hardlink' | 'other';
  readonly bytes: number;
  readonly mode: number;
  readonly link: string;
  /** Valid until the next entry is requested. Unread content is skipped. */
  readonly content: AsyncIterable<Uint8Array>;
};

const BLOCK_BYTES = 512;
// Far more than any real path needs.
const RECORD_BYTES_MAX = 64 * 1024;
// Long name, long link, pax, global pax. The global record goes last, so that tar-stream does not apply it to the entry.
const RECORD_FLAGS = ['L', 'K', 'x', 'g'];
const TYPES: Partial<Record<Header['type'], TarEntry['type']>> = {
  file: 'file',
  'contiguous-file': 'file',
  directory: 'folder',
  symlink: 'symlink',
  link: 'hardlink',
};

class TarError extends PlatformError {
  constructor(reason: string) {
    super('bad_request', `Cannot read the source archive: ${reason}`, {
      hint: 'Send a .tar or .tar.gz file',
    });
  }
}

export class IncompleteTarError extends TarError {}

/**
 * Yields the entries of an archive. The caller must validate their paths, links and sizes.
 * @throws PlatformError `bad_request` if the archive is invalid, empty or truncated
 */
export async function* readTar(source: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  await using input = new Input(source);
  if (!(await input.hasMore())) throw new IncompleteTarError('it is empty');
  for (let header = await readHeader(input); header !== null; header = await readHeader(input)) {
    const type = TYPES[header.type] ?? 'other';
    // Links and folders may state a size, but no content follows them.
    const bytes = type === 'file' || type === 'other' ? mustBeCount(header.size) : 0;
    const end = input.offset + bytes;
    yield {
      path: header.name,
      // Old versions of tar mark a folder only by its trailing slash.
      type: type === 'file' && header.name.endsWith('/') ? 'folder' : type,
      bytes,
      mode: mustBeCount(header.mode),
      link: header.linkname ?? '',
      content: input.chunksUntil(end),
    };
    await input.skipTo(padded(end));
    if (input.offset < end) throw new IncompleteTarError('it is truncated');
  }
  // The source may still fail, for example on the gzip checksum.
  await input.skipTo(Infinity);
}

/** Returns null at the end marker (two zero blocks) or the end of the input. */
async function readHeader(input: Input): Promise<Header | null> {
  const records = new Map<string, readonly Buffer[]>();
  for (let zeroBlocks = 0; zeroBlocks < 2 && (await input.hasMore());) {
    const block = await input.read(BLOCK_BYTES);
    zeroBlocks = block.every((byte) => byte === 0) ? zeroBlocks + 1 : 0;
    if (zeroBlocks > 0) continue;
    const flag = block.toString('latin1', 156, 157);
    if (!RECORD_FLAGS.includes(flag))
      return decode([...RECORD_FLAGS.flatMap((each) => records.get(each) ?? []), block]);
    const bytes = mustBeCount(Number.parseInt(block.toString('latin1', 124, 136), 8));
    if (bytes > RECORD_BYTES_MAX) throw new TarError('a file name is too long');
    const body = await input.read(padded(bytes));
    if (flag === 'x') mustBePax(body.toString('latin1', 0, bytes));
    records.set(flag, [block, body]);
  }
  return null;
}

function decode(blocks: readonly Buffer[]): Promise<Header> {
  // Accepts the v7 format. The option is missing from tar-stream's types.
  const decoder = extract({ allowUnknownFormat: true } as Parameters<typeof extract>[0]);
  return new Promise<Header>((resolve, reject) => {
    const fail = (): void => reject(new TarError('a header is invalid'));
    decoder.on('error', fail).on('finish', fail);
    decoder.on('entry', (header, content) => {
      // The decoder never gets the content, and reports it as missing.
      content.on('error', () => undefined);
      resolve(header);
    });
    decoder.end(Buffer.concat(blocks));
  });
}

/** tar-stream silently drops a malformed pax record, which would unpack the file under a truncated name. */
function mustBePax(text: string): void {
  for (let rest = text; rest !== '';) {
    const length = Number(/^\d+ /.exec(rest)?.[0]);
    if (!(length > rest.indexOf(' ') && length <= rest.length)) throw new TarError('a pax record is invalid');
    rest = rest.slice(length);
  }
}

function mustBeCount(value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) throw new TarError('a header contains an invalid number');
  return value;
}

function padded(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

class Input {
  offset = 0;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#chunks = source[Symbol.asyncIterator]();
  }

  async hasMore(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done === true) return false;
      this.#rest = next.value;
    }
    return true;
  }

  async *chunksUntil(end: number): AsyncGenerator<Uint8Array> {
    while (this.offset < end) {
      if (!(await this.hasMore())) throw new IncompleteTarError('it is truncated');
      yield this.#take(end);
    }
  }

  async read(bytes: number): Promise<Buffer> {
    return Buffer.concat(await Array.fromAsync(this.chunksUntil(this.offset + bytes)));
  }

  /** Stops early at the end of the input. */
  async skipTo(end: number): Promise<void> {
    while (this.offset < end && (await this.hasMore())) this.#take(end);
  }

  #take(end: number): Uint8Array {
    const chunk = this.#rest.subarray(0, end - this.offset);
    this.#rest = this.#rest.subarray(chunk.length);
    this.offset += chunk.length;
    return chunk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }
}
