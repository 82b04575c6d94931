import type { AppId, PeerId } from '../../ids.ts';
import type { LogLine } from './line.ts';
import { PackedLine } from './packed-lines.ts';
import { isCount } from './wire.ts';

export const PAGE_BYTES = 64 * 1024;

/** Offsets in a line's header, after its sequence number. The process name and the text follow as UTF-8. */
const AT = { time: 8, source: 16, nameBytes: 17, textBytes: 19, name: 23 } as const;
/** `same` repeats the source and process of the previous line. */
const SOURCE = { same: 0, app: 1, heroku: 2 } as const;
const BYTES_PER_CHAR_MAX = 3;

export type NewLine = Pick<LogLine, 'timeUs' | 'source' | 'process' | 'text'>;

/**
 * Lines of one app, packed into bytes. The same bytes go to memory, disk and other peers. As objects, the stored lines
 * of a flood would be copied by every garbage collection.
 */
export class LogPage {
  count = 0;
  lastSeq = 0;
  #buffer: Buffer;
  #view: DataView;
  #used = 0;
  #source = '';
  #process = '';

  /** @param buffer is replaced by a larger one when needed */
  constructor(buffer: Buffer) {
    this.#buffer = buffer;
    this.#view = viewOf(buffer);
  }

  /** Valid until `recycle`. */
  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#used);
  }

  /** Returns false if the page is full. An empty page accepts any line. */
  add(seq: number, line: NewLine): boolean {
    const { timeUs, source, process } = line;
    const isPacked = line instanceof PackedLine;
    const textBytesMax = isPacked ? line.end - line.start : line.text.length * BYTES_PER_CHAR_MAX;
    const at = this.#used;
    const end = at + AT.name + process.length * BYTES_PER_CHAR_MAX + textBytesMax;
    if (end > PAGE_BYTES && at > 0) return false;
    if (end > this.#buffer.length) this.#grow(end);
    const isSame = source === this.#source && process === this.#process;
    const nameBytes = isSame ? 0 : this.#buffer.write(process, at + AT.name);
    const textAt = at + AT.name + nameBytes;
    const textBytes = isPacked
      ? line.batch.copy(this.#buffer, textAt, line.start, line.end)
      : this.#buffer.write(line.text, textAt);
    this.#view.setFloat64(at, seq);
    this.#view.setFloat64(at + AT.time, Math.floor(timeUs));
    this.#view.setUint8(at + AT.source, isSame ? SOURCE.same : SOURCE[source]);
    this.#view.setUint16(at + AT.nameBytes, nameBytes);
    this.#view.setUint32(at + AT.textBytes, textBytes);
    this.#used = textAt + textBytes;
    this.#source = source;
    this.#process = process;
    this.lastSeq = seq;
    this.count += 1;
    return true;
  }

  /** An empty page that takes over this page's memory. */
  recycle(): LogPage {
    return new LogPage(this.#buffer);
  }

  #grow(bytes: number): void {
    const larger = Buffer.allocUnsafeSlow(2 ** Math.ceil(Math.log2(bytes)));
    this.bytes.copy(larger);
    this.#buffer = larger;
    this.#view = viewOf(larger);
  }
}

/** Points at one line of a page at a time, and decodes only what it is asked for. */
export class PageReader {
  seq = 0;
  timeUs = 0;
  source: LogLine['source'] = 'app';
  /** Changes when the source or the process does. */
  nameAt = 0;
  textAt = 0;
  end = 0;
  #nameEnd = 0;
  #process: string | null = '';
  readonly #bytes: Buffer;
  readonly #view: DataView;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  get process(): string {
    return (this.#process ??= this.#bytes.toString('utf8', this.nameAt, this.#nameEnd));
  }

  /** Returns false at the end, and at a malformed line, so readers count the rest as missing. */
  next(): boolean {
    const view = this.#view;
    const at = this.end;
    if (at + AT.name > this.#bytes.length) return false;
    this.seq = view.getFloat64(at);
    this.timeUs = view.getFloat64(at + AT.time);
    this.textAt = at + AT.name + view.getUint16(at + AT.nameBytes);
    this.end = this.textAt + view.getUint32(at + AT.textBytes);
    const kind = view.getUint8(at + AT.source);
    if (kind !== SOURCE.same) {
      this.source = kind === SOURCE.heroku ? 'heroku' : 'app';
      this.nameAt = at + AT.name;
      this.#nameEnd = this.textAt;
      this.#process = null;
    }
    return this.end <= this.#bytes.length && isCount(this.seq) && isCount(this.timeUs);
  }
}

/** The lines numbered above `afterSeq`. */
export function* parsePage(bytes: Buffer, app: AppId, peer: PeerId, afterSeq: number): Generator<LogLine> {
  for (const line = new PageReader(bytes); line.next();) {
    if (line.seq <= afterSeq) continue;
    const { timeUs, source, process, seq } = line;
    yield { app, timeUs, source, process, text: bytes.toString('utf8', line.textAt, line.end), peer, seq };
  }
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
