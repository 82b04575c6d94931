import type { AppId } from '../../../../src/ids.ts';
import { FIELD_END, HEADING, PACKED } from '../../../../src/monitoring/logs/packed-lines.ts';
import { LINE_BYTES_MAX, splitText } from '../../../../src/monitoring/logs/split.ts';
import { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';

/** Waking the agent costs it as much as several hundred lines. A Unix socket takes about 200 KiB at once. */
const BATCH_BYTES = 120 * 1024;
const BATCH_EVERY_MS = 50;
const HEADING_BYTES_MAX = 1024;
const THOUSAND = ByteWriter.of('000 ');
const NEWLINE = 10;

/** Collects log lines in the format of packed-lines.ts. */
export class LogWriter {
  readonly #out = new ByteWriter(BATCH_BYTES + HEADING_BYTES_MAX + LINE_BYTES_MAX);
  readonly #send: (batch: Buffer) => void;
  #app = '';
  #timeMs = 0;
  #timer: NodeJS.Timeout | null = null;

  /** @param send receives borrowed bytes, with the final newline */
  constructor(send: (batch: Buffer) => void) {
    this.#send = send;
  }

  /** @param timeMs whole ms of the wall clock */
  write(app: AppId, timeMs: number, text: string): void {
    for (const piece of splitText(visibleText(text))) {
      const out = this.beginLine(app, timeMs);
      out.length += out.bytes.write(piece, out.length);
      this.endLine();
    }
  }

  /** Returns the place for a text that needs neither escaping nor splitting. Call `endLine` next. */
  beginLine(app: AppId, timeMs: number): ByteWriter {
    const out = this.#out;
    if (out.length === 0) out.addByte(PACKED);
    else if (timeMs === this.#timeMs && app === this.#app) return out;
    this.#app = app;
    this.#timeMs = timeMs;
    out.addByte(HEADING);
    out.addTime(timeMs);
    out.add(THOUSAND);
    out.addLatin1(app);
    out.addByte(FIELD_END);
    return out;
  }

  endLine(): void {
    this.#out.addByte(FIELD_END);
    if (this.#out.length >= BATCH_BYTES) this.flush();
    else this.#timer ??= setTimeout(() => this.flush(), BATCH_EVERY_MS);
  }

  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const out = this.#out;
    if (out.length === 0) return;
    out.addByte(NEWLINE);
    const batch = out.bytes.subarray(0, out.length);
    out.length = 0;
    this.#send(batch);
  }
}
