/*
 * All of a server's processes write to one pipe, and apps control much of the text. A line that looks like the start of
 * a message may therefore be part of another app's value:
 *
 * - After a line break in a message. PostgreSQL adds a tab there.
 * - After a line break in a name. See `LOG_MARK`.
 * - After the runtime has split a long line, or lost lines. The length and the numbering show that.
 * - After a full pipe has mixed two writes. That takes a burst of output, so apps' text is in doubt for a while after one.
 *   The server's own messages are too short to be mixed, and matter most then.
 */
import { forServerLog, parseServerLine, unmarkedForServerLog, type ServerLine } from './log-line.ts';
import { LOG_MARK } from './log-settings.ts';
import { STATEMENT_CHARS_MAX } from './mask-statement.ts';
import { isOfAddon, troubleOf, type Trouble } from './trouble.ts';

/** Runtimes split a line at 10,000 bytes, but never inside a character. */
const SPLIT_BYTES_MIN = 9_996;
/** A full pipe holds at least 28 KiB, which a runtime reads far faster than this. */
const BURST_BYTES = 24 * 1024;
const CALM_BYTES_PER_US = 0.032;
const DOUBT_US = 2_000_000;
const SCRIPT_WARNING = ' !     ';
const PREFIX = new RegExp(String.raw`${LOG_MARK} \d`);

export type OutputLine = { readonly seq: number; readonly timeUs: number; readonly text: string };

type Open = {
  readonly line: ServerLine;
  readonly timeUs: number;
  readonly isDoubtful: boolean;
  text: string;
  detail: string;
  field: 'text' | 'detail';
};

/** Reads the output of one PostgreSQL dyno. */
export class LogReader {
  readonly #onTrouble: (trouble: Trouble, timeUs: number) => void;
  #last = { seq: 0, timeUs: 0, bytes: 0 };
  #burstBytes = 0;
  #doubtUs = 0;
  #open: Open | null = null;

  constructor(onTrouble: (trouble: Trouble, timeUs: number) => void) {
    this.#onTrouble = onTrouble;
  }

  /** Whether a message may have more lines. Call `flush` if none comes soon. */
  get isInMessage(): boolean {
    return this.#open !== null;
  }

  /** @returns the text for the server's own log, if any */
  read(output: OutputLine): string | null {
    const { text, timeUs } = output;
    const isPiece = this.#last.bytes >= SPLIT_BYTES_MIN;
    const line = isPiece ? null : parseServerLine(text);
    const isTorn = PREFIX.test(line?.text ?? text);
    const isDoubtful = this.#judge(output, isTorn);
    if (isPiece || isTorn || isDoubtful) this.flush();
    if (isPiece || isTorn) return null;
    const open = this.#open;
    if (text.startsWith('\t')) {
      if (open !== null && open[open.field].length <= STATEMENT_CHARS_MAX)
        open[open.field] += `\n${text.slice(1)}`;
      return null;
    }
    if (line?.level === 'DETAIL' && line.pid === open?.line.pid) {
      open.detail = line.text;
      open.field = 'detail';
      return null;
    }
    this.flush();
    if (line === null)
      return isDoubtful && !text.startsWith(SCRIPT_WARNING) ? null : unmarkedForServerLog(text);
    if (isOfAddon(line) && /^(?:LOG|ERROR|FATAL)$/.test(line.level))
      this.#open = { line, timeUs, isDoubtful, text: line.text, detail: '', field: 'text' };
    return forServerLog(line);
  }

  flush(): void {
    const open = this.#open;
    if (open === null) return;
    this.#open = null;
    const trouble = troubleOf({ ...open.line, ...open });
    if (trouble !== null) this.#onTrouble(trouble, open.timeUs);
  }

  /** @returns whether the line is in doubt */
  #judge({ seq, timeUs, text }: OutputLine, isTorn: boolean): boolean {
    const last = this.#last;
    const passedUs = Math.max(0, timeUs - last.timeUs);
    const followsGap = seq > last.seq + 1;
    const bytes = Buffer.byteLength(text);
    this.#last = { seq, timeUs, bytes };
    // A restarted agent can resume at any line. That does not indicate a flood.
    this.#doubtUs = isTorn || (followsGap && last.seq > 0) ? DOUBT_US : Math.max(0, this.#doubtUs - passedUs);
    this.#burstBytes = Math.min(
      BURST_BYTES,
      Math.max(0, this.#burstBytes - passedUs * CALM_BYTES_PER_US) + bytes + 1,
    );
    if (this.#burstBytes === BURST_BYTES) this.#doubtUs = DOUBT_US;
    return followsGap || this.#doubtUs > 0;
  }
}
