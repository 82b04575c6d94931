/*
 * Splits SQL into statements at the same places as the `mysql` and `mariadb` clients do. It works on bytes, because the
 * strings of a dump hold binary data.
 */
import { clientCommand, cutOff, postgresDump, refusal } from './refusal.ts';

export type Piece =
  /** Includes its delimiter. If it is not whole, pieces of the tag `more` follow. */
  | { readonly tag: 'statement'; readonly bytes: Buffer; readonly isWhole: boolean; readonly line: number }
  | { readonly tag: 'more'; readonly bytes: Buffer; readonly line: number }
  /** The start of a line between statements. */
  | { readonly tag: 'comment' | 'use' | 'delimiter'; readonly text: string; readonly line: number };

/** A statement is held until it is whole, so that no server runs half of one. Dump tools end theirs at about 1 MiB. */
export const HELD_BYTES_MAX = 32 * 2 ** 20;
/** Every decision sees this far ahead, so the size of the chunks changes nothing. */
const LOOK_BYTES = 512;
const BUFFER_BYTES = 2 * 2 ** 20;

const NEWLINE = 10;
const SPACE = 32;
const BANG = 33;
const DOUBLE_QUOTE = 34;
const HASH = 35;
const QUOTE = 39;
const STAR = 42;
const DASH = 45;
const SLASH = 47;
/** An INSERT begins with it, and no comment or command does. */
const UPPER_I = 73;
const UPPER_M = 77;
const UPPER_N = 78;
const BACKSLASH = 92;
const BACKTICK = 96;
const SPECIAL = new Uint8Array(256);
for (const byte of [NEWLINE, DOUBLE_QUOTE, HASH, QUOTE, DASH, SLASH, BACKSLASH, BACKTICK]) SPECIAL[byte] = 1;

const DELIMITER = /^delimiter[ \t]+(?:(['"`])(\S{1,15}?)\1|(\S{1,15})(?!\S))/i;
/** The client ends this one statement at the end of its line. */
const BARE_USE = /^use[ \t]+(?:`(?:[^`]|``)+`|[\w$\x80-\xff-]+)\s*$/i;
/** Dumps of MariaDB begin with it. Other clients take its `\-` for an unknown command. */
const SANDBOX = /^\/\*M?!999999\\- /;
/** What dump tools print besides the dump, which `docker exec -t` and `2>&1` put into the file. */
const CHATTER =
  /^(?:\S*(?:mysqldump|mariadb-dump)(?:\.exe)?: (?:\[Warning\]|Deprecated program name)|Warning: (?:Using a password|A (?:partial )?dump)|In order to ensure a consistent backup|Enter password:)/;
const PSQL_COMMAND = /^\\(?:(?:un)?restrict|connect) /;

export class StatementSplitter {
  /** False while the session's `sql_mode` has NO_BACKSLASH_ESCAPES. */
  hasEscapes = true;
  delimiter = ';';
  /** The line of the next unread byte. */
  line = 1;

  readonly #take: (piece: Piece) => void;
  readonly #heldBytesMax: number;
  /** Pieces point into it, so it is only ever appended to. */
  #buffer = Buffer.alloc(0);
  #view: DataView = new DataView(new ArrayBuffer(0));
  #length = 0;
  #at = 0;
  /** Where the statement's bytes begin that no piece has yet, or -1 between statements. */
  #start = -1;
  #startLine = 1;
  #statementLine = 1;
  #isContinued = false;
  /** The byte that ends the current string, name or comment, or 0. STAR stands for the end of a block comment. */
  #closer = 0;

  constructor(take: (piece: Piece) => void, heldBytesMax: number = HELD_BYTES_MAX) {
    this.#take = take;
    this.#heldBytesMax = heldBytesMax;
  }

  push(chunk: Uint8Array): void {
    if (this.#length + chunk.length > this.#buffer.length) this.#makeRoom(chunk.length);
    this.#buffer.set(chunk, this.#length);
    this.#length += chunk.length;
    this.#scan(this.#length - LOOK_BYTES);
    if (this.#start >= 0 && (this.#isContinued || this.#at - this.#start > this.#heldBytesMax))
      this.#pass(false);
  }

  end(): void {
    this.#scan(this.#length);
    if (this.#start >= 0)
      throw cutOff(
        `it ends inside the statement that begins at line ${this.#statementLine}`,
        `Export or copy it again. If that statement is complete, end it with "${this.delimiter}"`,
      );
    if (this.#closer === STAR) throw cutOff('it ends inside a comment');
  }

  #makeRoom(bytes: number): void {
    const from = this.#start < 0 ? this.#at : this.#start;
    const kept = this.#length - from;
    // Zeroed, because a look ahead may pass the end.
    const buffer = Buffer.alloc(Math.max(BUFFER_BYTES, 2 * kept + bytes));
    this.#buffer.copy(buffer, 0, from, this.#length);
    [this.#buffer, this.#length, this.#at] = [buffer, kept, this.#at - from];
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
    if (this.#start >= 0) this.#start = 0;
  }

  #scan(limit: number): void {
    while (this.#at < limit) {
      if (this.#closer === STAR || this.#closer === NEWLINE) this.#readComment(limit);
      else if (this.#start < 0) this.#readGap();
      else this.#readStatement(limit);
    }
  }

  #readGap(): void {
    const at = this.#at;
    const byte = this.#buffer[at] ?? 0;
    if (byte === SPACE || (byte >= 9 && byte <= 13)) {
      this.#at += 1;
      if (byte === NEWLINE) this.line += 1;
    } else if (this.#isDelimiterAt(at)) {
      this.#at += this.delimiter.length;
    } else if (byte === UPPER_I || !this.#readsLine(this.#lineAt(at))) {
      this.#start = at;
      this.#startLine = this.line;
      this.#statementLine = this.line;
    }
  }

  /** @returns false if a statement begins here */
  #readsLine(text: string): boolean {
    const { line } = this;
    if (text.startsWith('\xef\xbb\xbf')) {
      // Files that were joined have a byte order mark each.
      this.#at += 3;
      return true;
    }
    if (SANDBOX.test(text) || /^\/\*(?!M?!)/.test(text)) {
      [this.#at, this.#closer] = [this.#at + 2, STAR];
      return true;
    }
    if (/^(?:--|#)/.test(text) || CHATTER.test(text)) {
      // The prompt has no line of its own.
      this.#take({ tag: 'comment', text: text.replace(/^Enter password: ?/, ''), line });
    } else if (BARE_USE.test(text) && !text.includes(this.delimiter)) {
      this.#take({ tag: 'use', text, line });
    } else if (/^delimiter(?:\s|$)/i.test(text)) {
      const [, , quoted, bare] = DELIMITER.exec(text) ?? [];
      const delimiter = quoted ?? bare;
      if (delimiter === undefined || /[\\'"`]/.test(delimiter))
        throw refusal(`Line ${line} sets no usable delimiter`, 'Use one such as `DELIMITER ;;`');
      this.delimiter = delimiter;
      this.#take({ tag: 'delimiter', text: delimiter, line });
    } else {
      return false;
    }
    this.#closer = NEWLINE;
    return true;
  }

  #readComment(limit: number): void {
    const data = this.#buffer;
    for (let at = this.#at; at < limit; at++) {
      const isEnd = data[at] === this.#closer && (this.#closer === NEWLINE || data[at + 1] === SLASH);
      if (data[at] === NEWLINE) this.line += 1;
      if (!isEnd) continue;
      [this.#at, this.#closer] = [at + (this.#closer === STAR ? 2 : 1), 0];
      return;
    }
    this.#at = limit;
  }

  /** Nearly all bytes of a dump pass through this loop. It returns at a comment, or at the statement's end. */
  #readStatement(limit: number): void {
    const data = this.#buffer;
    const view = this.#view;
    const delimiter = this.delimiter.charCodeAt(0);
    let at = this.#at;
    let quote = this.#closer;
    while (at < limit) {
      if (quote !== 0) {
        at = endOfText(view, at, limit, quote);
        if (at === limit) break;
        const byte = data[at++];
        if (byte === quote) quote = 0;
        else if (byte === NEWLINE) this.line += 1;
        else if (byte === BACKSLASH && quote !== BACKTICK && this.hasEscapes && data[at] !== NEWLINE) at += 1;
        continue;
      }
      const byte = data[at++] ?? 0;
      if (byte === delimiter && this.#isDelimiterAt(at - 1)) {
        this.#at = at - 1 + this.delimiter.length;
        this.#closer = 0;
        return this.#pass(true);
      }
      if (SPECIAL[byte] === 0) continue;
      if (byte === QUOTE || byte === DOUBLE_QUOTE || byte === BACKTICK) quote = byte;
      else if (byte === NEWLINE) this.line += 1;
      else if (byte === BACKSLASH) this.#mustBeNull(at - 1);
      else if (opensComment(data, at - 1)) {
        [this.#at, this.#closer] = byte === SLASH ? [at + 1, STAR] : [at, NEWLINE];
        return;
      }
    }
    this.#at = at;
    this.#closer = quote;
  }

  /** Outside a string, only `\N` is SQL. */
  #mustBeNull(at: number): void {
    if (this.#buffer[at + 1] === UPPER_N) return;
    const text = this.#lineAt(at);
    throw PSQL_COMMAND.test(text)
      ? postgresDump()
      : clientCommand(this.line, /^\\[!-~]?/.exec(text)?.[0] ?? '');
  }

  #pass(isEnd: boolean): void {
    const bytes = this.#buffer.subarray(this.#start, this.#at);
    const line = this.#startLine;
    const piece: Piece = this.#isContinued
      ? { tag: 'more', bytes, line }
      : { tag: 'statement', bytes, isWhole: isEnd, line };
    this.#start = isEnd ? -1 : this.#at;
    this.#startLine = this.line;
    this.#isContinued = !isEnd;
    this.#take(piece);
  }

  #isDelimiterAt(at: number): boolean {
    for (let i = 0; i < this.delimiter.length; i++)
      if (this.#buffer[at + i] !== this.delimiter.charCodeAt(i)) return false;
    return true;
  }

  #lineAt(at: number): string {
    const text = this.#buffer.toString('latin1', at, Math.min(at + LOOK_BYTES, this.#length));
    const end = text.indexOf('\n');
    return end < 0 ? text : text.slice(0, end);
  }
}

/**
 * The position of the next quote, backslash or newline, or else `limit`. It tests four bytes at once: `(x - 0x01010101) & ~x`
 * sets the top bit of the first byte of `x` that is zero.
 */
function endOfText(view: DataView, from: number, limit: number, quote: number): number {
  const quotes = Math.imul(quote, 0x01010101);
  let at = from;
  for (; at + 4 <= limit; at += 4) {
    const word = view.getInt32(at, true);
    const a = word ^ quotes;
    const b = word ^ 0x5c5c5c5c;
    const c = word ^ 0x0a0a0a0a;
    const found = (((a - 0x01010101) & ~a) | ((b - 0x01010101) & ~b) | ((c - 0x01010101) & ~c)) & 0x80808080;
    if (found !== 0) return at + ((31 - Math.clz32(found & -found)) >> 3);
  }
  while (at < limit && ![quote, BACKSLASH, NEWLINE].includes(view.getUint8(at))) at += 1;
  return at;
}

/** A comment with a version, such as `/*!40101`, holds SQL. */
function opensComment(data: Buffer, at: number): boolean {
  const [byte, second, third = 0] = [data[at], data[at + 1], data[at + 2]];
  if (byte === DASH) return second === DASH && third <= SPACE;
  if (byte === HASH) return true;
  return second === STAR && third !== BANG && !(third === UPPER_M && data[at + 3] === BANG);
}
