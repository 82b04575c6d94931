import { trimBlanks } from './header-lines.ts';
import { FIELD_VALUE, TOKEN, type Header } from './http-syntax.ts';
import type { BodyScanner, Mend } from './body-scanner.ts';

const CR = 13;
const LF = 10;
/** Chunk extensions (`;ext=value`) are forwarded, but have no reason to be long. */
const EXTENSION_BYTES_MAX = 256;
const TRAILER_LINE_BYTES_MAX = 8192;
const TRAILERS_BYTES_MAX = 64 * 1024;
/** Allows chunks of up to 2^48 bytes, which keeps the size a safe integer. */
const SIZE_DIGITS_MAX = 12;

/** Trailers that a dyno could mistake for routing or framing headers, or for the client's address. */
const FORBIDDEN_TRAILER =
  /^(?:content-length|transfer-encoding|host|connection|upgrade|te|trailer|expect|x.real.ip|kith-.*)$/i;

type State =
  | 'size'
  /** After whitespace that follows the size. */
  | 'sizeEnd'
  | 'extension'
  | 'sizeLf'
  | 'data'
  | 'dataCr'
  | 'dataLf'
  | 'trailer'
  | 'trailerLf'
  | 'done';

/** States in which a bare LF can be repaired to CRLF. */
const LINE_STATES: ReadonlySet<State> = new Set<State>(['size', 'sizeEnd', 'extension', 'dataCr', 'trailer']);

/**
 * Scans chunked encoding strictly (RFC 9112): sizes must be plain hexadecimal, and lines must end in CRLF. Ambiguous
 * framing is an error. With `mayMend`, it repairs two common server mistakes: whitespace after a size and bare LF line
 * endings.
 */
export class ChunkedScanner implements BodyScanner {
  readonly endsWithConnection = false;
  readonly #mayMend: boolean;
  readonly #trailers: Header[] | null;
  #mends: Mend[] | null = null;
  #state: State = 'size';
  #error: string | null = null;
  /** The size parsed so far, then the bytes remaining in the chunk. */
  #left = 0;
  #digits = 0;
  #extensionBytes = 0;
  #trailer = '';
  #trailerBytes = 0;

  /** @param trailers collects the trailers, if given */
  constructor(mayMend = false, trailers: Header[] | null = null) {
    this.#trailers = trailers;
    this.#mayMend = mayMend;
  }

  get isDone(): boolean {
    return this.#state === 'done';
  }

  get error(): string | null {
    return this.#error;
  }

  get mends(): readonly Mend[] | null {
    return this.#mends;
  }

  push(buffer: Buffer, from: number, emit?: (content: Buffer) => void): number {
    let at = from;
    this.#mends = null;
    while (at < buffer.length && this.#state !== 'done' && this.#error === null) {
      if (this.#state === 'data') {
        const end = Math.min(buffer.length, at + this.#left);
        if (emit !== undefined) emit(buffer.subarray(at, end));
        this.#left -= end - at;
        at = end;
        if (this.#left === 0) this.#state = 'dataCr';
      } else {
        const byte = buffer.readUInt8(at);
        if (!this.#mayMend || !this.#leavesOut(byte, at)) this.#step(byte);
        at += 1;
      }
    }
    return at;
  }

  #leavesOut(byte: number, at: number): boolean {
    if (byte === LF && LINE_STATES.has(this.#state) && (this.#state !== 'size' || this.#digits > 0)) {
      (this.#mends ??= []).push({ at, isLeftOut: false });
      this.#step(CR);
      return false;
    }
    const isSize = (this.#state === 'size' && this.#digits > 0) || this.#state === 'sizeEnd';
    if (!isSize || (byte !== 32 && byte !== 9)) return false;
    this.#state = 'sizeEnd';
    (this.#mends ??= []).push({ at, isLeftOut: true });
    return true;
  }

  #step(byte: number): void {
    switch (this.#state) {
      case 'size':
        return this.#onSize(byte);
      case 'sizeEnd':
        return this.#onSizeEnd(byte);
      case 'extension':
        return this.#onExtension(byte);
      case 'sizeLf':
        return this.#expectLf(byte, this.#left === 0 ? 'trailer' : 'data');
      case 'dataCr':
        if (byte === CR) this.#state = 'dataLf';
        else this.#fail('a chunk longer than its size');
        return;
      case 'dataLf':
        this.#left = this.#digits = this.#extensionBytes = 0;
        return this.#expectLf(byte, 'size');
      case 'trailer':
        return this.#onTrailer(byte);
      case 'trailerLf':
        return this.#onTrailerEnd(byte);
      case 'data':
      case 'done':
    }
  }

  #onSize(byte: number): void {
    const digit = hexDigit(byte);
    if (digit !== -1) {
      this.#left = this.#left * 16 + digit;
      this.#digits += 1;
      if (this.#digits > SIZE_DIGITS_MAX) this.#fail('a chunk size with too many digits');
    } else if (this.#digits === 0) this.#fail('a chunk without a size');
    else this.#onSizeEnd(byte);
  }

  #onSizeEnd(byte: number): void {
    if (byte === CR) this.#state = 'sizeLf';
    else if (byte === 59) this.#state = 'extension';
    else this.#fail('a chunk size with bad characters');
  }

  #onExtension(byte: number): void {
    this.#extensionBytes += 1;
    if (byte === CR) this.#state = 'sizeLf';
    else if (byte !== 9 && (byte < 32 || byte > 126)) this.#fail('a chunk extension with bad characters');
    else if (this.#extensionBytes > EXTENSION_BYTES_MAX) this.#fail('a chunk extension that is too long');
  }

  #onTrailer(byte: number): void {
    if (byte === CR) {
      this.#state = 'trailerLf';
      return;
    }
    this.#trailer += String.fromCharCode(byte);
    this.#trailerBytes += 1;
    if (byte === LF) this.#fail('a bare LF in the trailers');
    else if (this.#trailer.length > TRAILER_LINE_BYTES_MAX || this.#trailerBytes > TRAILERS_BYTES_MAX) {
      this.#fail('trailers that are too large');
    }
  }

  #onTrailerEnd(byte: number): void {
    if (this.#trailer === '') return this.#expectLf(byte, 'done');
    const colon = this.#trailer.indexOf(':');
    const name = this.#trailer.slice(0, Math.max(colon, 0));
    const isGood = TOKEN.test(name) && FIELD_VALUE.test(this.#trailer.slice(colon + 1));
    if (!isGood || FORBIDDEN_TRAILER.test(name.replaceAll('_', '-'))) return this.#fail('a bad trailer');
    const value = trimBlanks(this.#trailer, colon + 1, this.#trailer.length);
    this.#trailers?.push({ name, key: name.toLowerCase(), value });
    this.#trailer = '';
    this.#expectLf(byte, 'trailer');
  }

  #expectLf(byte: number, next: State): void {
    if (byte === LF) this.#state = next;
    else this.#fail('a CR without its LF');
  }

  #fail(error: string): void {
    this.#error = error;
  }
}

function hexDigit(byte: number): number {
  if (byte >= 48 && byte <= 57) return byte - 48;
  const lower = byte | 32;
  return lower >= 97 && lower <= 102 ? lower - 87 : -1;
}
