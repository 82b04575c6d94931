import { ByteWriter } from '../http1/byte-writer.ts';
import { isLetter, type Word } from './word.ts';

/** Too few bytes to exceed any of the limits in http-syntax.ts, except the one on names. */
export const SIMPLE_HEAD_BYTES_MAX = 4096;
export const NAME_BYTES_MAX = 64;
/** Larger messages rarely arrive in one piece, and copying them would cost more than parsing their heads in full. */
export const SIMPLE_BYTES_MAX = 63 * 1024;

const TAB = 9;
const SPACE = 32;
const HYPHEN = 45;
const DEL = 127;
/** Pairs of bytes, in little-endian order. */
const CRLF = 0x0a0d;
const COLON_SPACE = 0x203a;

/**
 * Reads a head line by line and copies the lines that stay. It accepts only what `parseHeaderLines` would accept and
 * `HeadCopy` would leave unchanged. Buffer accesses are slow in JavaScript, so it reads four bytes at a time.
 */
export class HeadReader {
  /** The message, followed by zeros that end every loop. The offsets below refer to it, and to the current line. */
  readonly input = new ByteWriter(SIMPLE_BYTES_MAX + NAME_BYTES_MAX);
  start = 0;
  nameEnd = 0;
  /** Where the line's CRLF begins. */
  valueEnd = 0;
  /** Lines from here on have not been copied yet. */
  #uncopied = 0;

  get valueStart(): number {
    return this.nameEnd + 2;
  }

  get value(): string {
    return this.input.bytes.toString('latin1', this.valueStart, this.valueEnd);
  }

  /** Whether the empty line comes next. */
  get isAtEnd(): boolean {
    return this.input.view.getUint16(this.valueEnd + 2, true) === CRLF;
  }

  /** Begins a message. Returns false if its first line is invalid or incomplete. */
  readFirstLine(data: Buffer): boolean {
    if (data.length > SIMPLE_BYTES_MAX) return false;
    this.input.bytes.set(data);
    this.input.view.setInt32(data.length, 0);
    this.#uncopied = 0;
    return this.#readRest(0);
  }

  /** Returns false unless the next line has the form `Name: value`. */
  readHeader(): boolean {
    const { bytes, view } = this.input;
    const start = this.valueEnd + 2;
    let at = start;
    while (isInName(bytes[at] ?? 0)) at += 1;
    if (at === start || at - start > NAME_BYTES_MAX || view.getUint16(at, true) !== COLON_SPACE) return false;
    this.start = start;
    this.nameEnd = at;
    if (!this.#readRest(at + 2)) return false;
    return (
      this.valueEnd === at + 2 || !(isBlank(bytes[at + 2] ?? 0) || isBlank(bytes[this.valueEnd - 1] ?? 0))
    );
  }

  /** Where a byte of the current line will be in `out`. */
  placeOf(at: number, out: ByteWriter): number {
    return out.length + at - this.#uncopied;
  }

  /** Leaves the current line out of the copy. */
  drop(out: ByteWriter): void {
    out.addPart(this.input, this.#uncopied, this.start);
    this.#uncopied = this.valueEnd + 2;
  }

  /** Completes the copy, without the empty line. Returns the offset past the head. */
  finish(out: ByteWriter): number {
    out.addPart(this.input, this.#uncopied, this.valueEnd + 2);
    return this.valueEnd + 4;
  }

  valueIs(word: Word): boolean {
    return this.valueEnd - this.valueStart === word.length && word.isAt(this.input.view, this.valueStart);
  }

  #readRest(from: number): boolean {
    const { view } = this.input;
    for (let at = from; ;) {
      const four = view.getInt32(at, true);
      // The top bit is set for each byte below a space, for DEL, and sometimes for a byte that follows 0xff.
      const suspects = ((four - 0x20202020) | (four + 0x01010101)) & ~four & 0x80808080;
      if (suspects === 0) {
        at += 4;
        continue;
      }
      at += (31 - Math.clz32(suspects & (0 - suspects))) >> 3;
      const pair = view.getUint16(at, true);
      if (pair === CRLF) {
        this.valueEnd = at;
        return at + 4 <= SIMPLE_HEAD_BYTES_MAX;
      }
      const byte = pair & 0xff;
      if (byte === DEL || (byte < SPACE && byte !== TAB)) return false;
      at += 1;
    }
  }
}

function isInName(byte: number): boolean {
  return isLetter(byte) || byte === HYPHEN || (byte >= 48 && byte <= 57);
}

function isBlank(byte: number): boolean {
  return byte === SPACE || byte === TAB;
}
