import { pipeline, type Transform } from 'node:stream';
import { crc32, createGunzip, createInflateRaw, createZstdDecompress } from 'node:zlib';
import { PlatformError } from '../src/errors.ts';

const OPTIONS = { chunkSize: 256 * 1024 };
/** The signatures and the layout are those of PKWARE's APPNOTE.TXT, section 4.3. */
const ZIP = { entry: 0x04034b50, directory: 0x02014b50, descriptor: 0x08074b50, headerBytes: 30 };
const [ENCRYPTED, HAS_DESCRIPTOR, STORED, DEFLATED, SIZE_IN_ZIP64] = [1, 8, 0, 8, 0xffffffff];
const UNPACK = 'Unpack it, and load the .sql file';

/** A dump's content, whether it is plain, in gzip or zstd, or the only .sql file in a zip archive. */
export async function* unpacked(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const input = new Input(source);
  try {
    const start = (await input.peek(4)).toString('hex');
    if (start.startsWith('1f8b')) yield* through(input, createGunzip(OPTIONS));
    else if (start === '28b52ffd') yield* through(input, createZstdDecompress(OPTIONS));
    else yield* start === '504b0304' ? sqlInZip(input) : input.upTo(Infinity);
  } catch (error) {
    const isOfZlib = error instanceof Error && 'code' in error && /^(?:Z_|ZSTD_)/.test(String(error.code));
    throw isOfZlib ? damaged() : error;
  } finally {
    await input.close();
  }
}

function through(input: Input, unpacker: Transform): AsyncIterable<Uint8Array> {
  // The reader gets the error.
  return pipeline(input.upTo(Infinity), unpacker, () => undefined);
}

/** Reads the entries in order, because the archive's directory comes last, and an upload cannot seek. */
async function* sqlInZip(input: Input): AsyncGenerator<Uint8Array> {
  const names: string[] = [];
  while ((await input.mustPeek(4)).readUInt32LE() === ZIP.entry) {
    const header = await input.read(ZIP.headerBytes);
    const [flags, method, bytes] = [header.readUInt16LE(6), header.readUInt16LE(8), header.readUInt32LE(18)];
    const name = (await input.read(header.readUInt16LE(26))).toString();
    await input.read(header.readUInt16LE(28));
    const hasDescriptor = (flags & HAS_DESCRIPTOR) !== 0;
    const hasSize = name.endsWith('/') || (!hasDescriptor && bytes !== SIZE_IN_ZIP64);
    if ((flags & ENCRYPTED) !== 0 || (method !== DEFLATED && !(method === STORED && hasSize)))
      throw refusal('Cannot open this zip archive: it has a password, or an unusual compression', UNPACK);
    const isSql = /\.sql$/i.test(name) && !name.startsWith('__MACOSX/');
    if (isSql && names.push(JSON.stringify(name)) > 1)
      throw refusal(`The zip archive has several dumps, such as ${names.join(' and ')}`, UNPACK);
    let sum = 0;
    for await (const chunk of method === STORED ? input.upTo(bytes) : inflated(input)) {
      sum = crc32(chunk, sum);
      if (isSql) yield chunk;
    }
    if (sum !== (hasDescriptor ? await readDescriptor(input) : header.readUInt32LE(14))) throw damaged();
  }
  if (names.length === 0)
    throw refusal('The zip archive has no .sql file', 'Unpack it, and load the dump in it');
  // An upload must be read to its end.
  for await (const chunk of input.upTo(Infinity)) void chunk;
}

/** Stops at the end of the compressed data, and gives back what follows. */
async function* inflated(input: Input): AsyncGenerator<Uint8Array> {
  const inflater = createInflateRaw(OPTIONS);
  const feed = async (): Promise<void> => {
    let fed = 0;
    for await (const chunk of input.upTo(Infinity)) {
      fed += chunk.length;
      await new Promise((resolve) => inflater.write(chunk, resolve));
      if (inflater.bytesWritten < fed) return input.unread(chunk.subarray(inflater.bytesWritten - fed));
    }
    inflater.destroy(damaged());
  };
  const feeding = feed().catch((error: unknown) => void inflater.destroy(error as Error));
  yield* inflater as AsyncIterable<Uint8Array>;
  await feeding;
}

/** @returns the checksum. The signature before it is optional, and the two sizes after it have 4 or 8 bytes. */
async function readDescriptor(input: Input): Promise<number> {
  const bytes = await input.mustPeek(28);
  const sumAt = bytes.readUInt32LE() === ZIP.descriptor ? 4 : 0;
  const isShort = [ZIP.entry, ZIP.directory].includes(bytes.readUInt32LE(sumAt + 12));
  await input.read(sumAt + (isShort ? 12 : 20));
  return bytes.readUInt32LE(sumAt);
}

/** A stream that takes back the bytes that were read too early. */
class Input {
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #unread: Uint8Array[] = [];

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#chunks = source[Symbol.asyncIterator]();
  }

  async *upTo(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      const chunk = this.#unread.pop() ?? ((await this.#chunks.next()).value as Uint8Array | undefined);
      if (chunk === undefined) return;
      if (chunk.length > left) this.unread(chunk.subarray(left));
      yield chunk.subarray(0, left);
      left -= chunk.length;
    }
  }

  async peek(bytes: number): Promise<Buffer> {
    const head = Buffer.concat(await Array.fromAsync(this.upTo(bytes)));
    this.unread(head);
    return head;
  }

  async mustPeek(bytes: number): Promise<Buffer> {
    const head = await this.peek(bytes);
    if (head.length < bytes) throw damaged();
    return head;
  }

  async read(bytes: number): Promise<Buffer> {
    const head = await this.mustPeek(bytes);
    this.#unread.pop();
    return head;
  }

  unread(bytes: Uint8Array): void {
    this.#unread.push(bytes);
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }
}

function refusal(message: string, hint: string): PlatformError {
  return new PlatformError('invalid_params', message, { hint });
}

function damaged(): PlatformError {
  return refusal('The compressed file is damaged or cut off', 'Export or copy it again');
}
