/** `addPart` copies this much in each step, so it may read and write almost as far past the end. */
const STEP_BYTES = 16;
/** Up to these sizes, a loop is faster than a call into Node. */
const STEPPED_BYTES_MAX = 24 * STEP_BYTES;
const LOOPED_BYTES_MAX = 40;

/** Builds a message in reused memory. The caller makes sure that it fits. */
export class ByteWriter {
  readonly bytes: Buffer;
  readonly view: DataView;
  length = 0;

  constructor(capacity: number) {
    this.bytes = Buffer.alloc(capacity + STEP_BYTES);
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
  }

  /** Encodes text as UTF-8 once, for later calls of `add`. */
  static of(text: string): ByteWriter {
    const writer = new ByteWriter(Buffer.byteLength(text));
    writer.length = writer.bytes.write(text);
    return writer;
  }

  add(source: ByteWriter): void {
    this.addPart(source, 0, source.length);
  }

  addPart(source: ByteWriter, start: number, end: number): void {
    if (end - start > STEPPED_BYTES_MAX) return this.addBytes(source.bytes, start, end);
    const from = source.view;
    const to = this.view;
    const shift = this.length - start;
    // The optimising compiler keeps these values in registers.
    for (let at = start; at < end; at += STEP_BYTES) {
      const first = from.getBigInt64(at, true);
      const second = from.getBigInt64(at + 8, true);
      to.setBigInt64(at + shift, first, true);
      to.setBigInt64(at + shift + 8, second, true);
    }
    this.length = end + shift;
  }

  addBytes(source: Buffer, start: number, end: number): void {
    const { bytes } = this;
    const shift = this.length - start;
    if (end - start > LOOPED_BYTES_MAX) source.copy(bytes, this.length, start, end);
    else for (let at = start; at < end; at += 1) bytes[at + shift] = source[at] ?? 0;
    this.length = end + shift;
  }

  addByte(byte: number): void {
    this.bytes[this.length] = byte;
    this.length += 1;
  }

  addLatin1(text: string): void {
    const { bytes, length } = this;
    if (text.length > LOOPED_BYTES_MAX) bytes.write(text, length, 'latin1');
    else for (let at = 0; at < text.length; at += 1) bytes[length + at] = text.charCodeAt(at);
    this.length = length + text.length;
  }

  /** @param value an integer from 0 to 2^31 - 1 */
  addInteger(value: number): void {
    const start = this.length;
    let end = start + 1;
    for (let rest = value; rest > 9; rest = (rest / 10) | 0) end += 1;
    for (let at = end - 1, rest = value; at >= start; at -= 1, rest = (rest / 10) | 0)
      this.bytes[at] = 48 + (rest % 10);
    this.length = end;
  }

  /** @param ms whole ms since the Unix epoch */
  addTime(ms: number): void {
    const seconds = Math.floor(ms / 1_000);
    if (seconds !== lastSecond.value) {
      lastSecond.value = seconds;
      lastSecond.digits.length = 0;
      if (seconds > 0) lastSecond.digits.addLatin1(String(seconds));
    }
    this.add(lastSecond.digits);
    const rest = (ms - 1_000 * seconds) | 0;
    if (seconds > 0 && rest < 100) this.addLatin1(rest < 10 ? '00' : '0');
    this.addInteger(rest);
  }
}

/** V8 formats large numbers slowly. */
const lastSecond = { value: NaN, digits: new ByteWriter(24) };
