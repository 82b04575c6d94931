/*
 * Sealed backups are age files with a passphrase (https://age-encryption.org/v1), so `age -d` opens them too.
 *
 * The library's scrypt runs on the event loop, where it would stall a small host's agent for seconds. The passphrase
 * stanza is therefore made with Node's scrypt, which runs on another thread.
 */
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto';
import type { Stanza } from 'age-encryption';
import { PlatformError } from '../src/errors.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** Needs 128 MiB for a moment, which a host with 1 GB can spare. The age program uses 18. */
const WORK_FACTOR = 17;
const WORK_FACTOR_MAX = 18;
const FILE_KEY_BYTES = 16;
const NONCE = Buffer.alloc(12);
const MAGIC = 'age-encryption.org/v1\n';
/** A header with a passphrase has about 150 bytes. */
export const HEADER_BYTES_MAX = 4_096;
const HEADER_END = /\n--- .*\n/;
/** After the header come a nonce, and chunks that each end with a tag. */
const [NONCE_BYTES, CHUNK_BYTES, TAG_BYTES] = [16, 64 * 1024, 16];

export class WrongPassphrase extends PlatformError {}
export class DamagedBackup extends PlatformError {}

export async function* sealStream(
  plain: Chunks,
  passphrase: string,
  workFactor: number = WORK_FACTOR,
): Chunks {
  const age = await import('age-encryption');
  const encrypter = new age.Encrypter();
  encrypter.addRecipient({
    async wrapFileKey(fileKey) {
      const salt = randomBytes(16);
      const cipher = createCipheriv(
        'chacha20-poly1305',
        await deriveKey(passphrase, salt, workFactor),
        NONCE,
      );
      const body = Buffer.concat([cipher.update(fileKey), cipher.final(), cipher.getAuthTag()]);
      return [
        new age.Stanza(['scrypt', salt.toString('base64').replaceAll('=', ''), String(workFactor)], body),
      ];
    },
  });
  // `yield*` of a web stream would hide the error with which a stream ends this generator.
  for await (const chunk of await encrypter.encrypt(ReadableStream.from(plain))) yield chunk;
}

/** Yields only authentic bytes. Truncation shows at the end, so read all of them before changing anything. */
export async function* unsealStream(sealed: Chunks, passphrase: string): Chunks {
  // `yield*` would pass on the reader's own error, which does not mean damage.
  for await (const chunk of unsealed(sealed, passphrase)) yield chunk;
}

async function* unsealed(sealed: Chunks, passphrase: string): Chunks {
  const age = await import('age-encryption');
  const decrypter = new age.Decrypter();
  decrypter.addIdentity({ unwrapFileKey: (stanzas: Stanza[]) => unwrap(stanzas, passphrase) });
  const source = onlyAge(sealed);
  try {
    yield* await decrypter.decrypt(ReadableStream.from(source));
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    throw damagedBackup(cause);
  } finally {
    // The library leaves its source open if it rejects the header.
    source.return().catch(() => undefined);
  }
}

/** The size of a sealed file's content. Null if `head` does not begin such a file. */
export function plainBytes(head: Buffer, sealedBytes: number): number | null {
  const text = head.toString('latin1');
  if (!text.startsWith(MAGIC)) return null;
  const end = HEADER_END.exec(text);
  if (end === null) throw damagedBackup();
  const chunked = sealedBytes - end.index - end[0].length - NONCE_BYTES;
  return chunked - TAG_BYTES * Math.ceil(chunked / (CHUNK_BYTES + TAG_BYTES));
}

export function damagedBackup(cause?: unknown): PlatformError {
  return new DamagedBackup('invalid_params', 'The backup is damaged or truncated', {
    hint: 'Use another copy or an older backup',
    cause,
  });
}

/** Rejects other files at once. The library would buffer them in search of the header's end. */
async function* onlyAge(chunks: Chunks): AsyncGenerator<Uint8Array, void> {
  let head = '';
  for await (const chunk of chunks) {
    head += Buffer.from(chunk.subarray(0, HEADER_BYTES_MAX - head.length)).toString('latin1');
    if (!MAGIC.startsWith(head.slice(0, MAGIC.length))) {
      throw new PlatformError('invalid_params', 'The file is not a sealed backup', {
        hint: 'Use a file created by `kith cluster:backup`',
      });
    }
    if (head.length === HEADER_BYTES_MAX && !HEADER_END.test(head)) throw damagedBackup();
    yield chunk;
  }
}

async function unwrap(
  [stanza, ...others]: readonly Stanza[],
  passphrase: string,
): Promise<Uint8Array | null> {
  if (stanza === undefined || others.length > 0) return null;
  const [type, salt = '', factor] = stanza.args;
  if (type !== 'scrypt' || Number(factor) > WORK_FACTOR_MAX) return null;
  const key = await deriveKey(passphrase, Buffer.from(salt, 'base64'), Number(factor));
  const decipher = createDecipheriv('chacha20-poly1305', key, NONCE, { authTagLength: 16 });
  decipher.setAuthTag(stanza.body.subarray(FILE_KEY_BYTES));
  try {
    return Buffer.concat([decipher.update(stanza.body.subarray(0, FILE_KEY_BYTES)), decipher.final()]);
  } catch (cause) {
    throw new WrongPassphrase('invalid_params', 'Wrong passphrase for this backup', {
      hint: 'Use the passphrase that was set when the backup was made',
      cause,
    });
  }
}

function deriveKey(passphrase: string, salt: Buffer, workFactor: number): Promise<Buffer> {
  const labelled = Buffer.concat([Buffer.from('age-encryption.org/v1/scrypt'), salt]);
  const options = { N: 2 ** workFactor, r: 8, p: 1, maxmem: 2 ** (WORK_FACTOR_MAX + 11) };
  return new Promise((resolve, reject) => {
    scrypt(passphrase, labelled, 32, options, (error, key) =>
      error === null ? resolve(key) : reject(error),
    );
  });
}
