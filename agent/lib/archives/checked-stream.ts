import { createHash } from 'node:crypto';
import { Transform, type TransformCallback } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';

const CHECKSUM_PATTERN = /^SHA256:([0-9a-f]{64})$/i;

/** Returns the lowercase hash of a `SHA256:…` checksum. @throws PlatformError `invalid_params` for other formats */
export function parseChecksum(checksum: string): string {
  const hex = CHECKSUM_PATTERN.exec(checksum)?.[1];
  if (hex !== undefined) return hex.toLowerCase();
  throw new PlatformError('invalid_params', `Invalid checksum "${checksum.slice(0, 100)}"`, {
    hint: 'Expected "SHA256:" followed by 64 hex digits',
  });
}

/** Hashes the bytes that pass through, and fails at the end if the hash differs from `wanted`. */
export class CheckedStream extends Transform {
  readonly #hash = createHash('sha256');
  readonly #wanted: string | null;
  readonly #what: string;
  #found: string | null = null;

  /** @param wanted the SHA-256 in hex, or null to accept any content */
  constructor(what: string, wanted: string | null) {
    super();
    this.#what = what;
    this.#wanted = wanted;
  }

  /** The hash in hex, or null until the stream has ended. */
  get sha256(): string | null {
    return this.#found;
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    this.#hash.update(chunk);
    done(null, chunk);
  }

  override _flush(done: TransformCallback): void {
    this.#found = this.#hash.digest('hex');
    if (this.#wanted === null || this.#found === this.#wanted) done();
    else done(mismatch(this.#what, this.#wanted, this.#found));
  }
}

export function mismatch(what: string, wanted: string, found: string): PlatformError {
  return new PlatformError(
    'invalid_params',
    `Cannot accept the ${what}: its checksum is SHA256:${found}, not SHA256:${wanted}`,
    { hint: 'The file was damaged in transit, or the checksum belongs to a different file' },
  );
}
