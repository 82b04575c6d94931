/*
 * Turns the dumps that people bring into SQL that one user can load into one database.
 *
 * Rows pass byte for byte, and so does every other string, except the name of an account, a collation or a mode. Each
 * statement stays on its line, so the server's error names the line of the user's file.
 */
import { isUtf8 } from 'node:buffer';
import { LINE_MARK } from './altered-rows.ts';
import { DumpEditor, type DumpOptions, type DumpReport } from './dump-editor.ts';
import { dumpText } from './dump-text.ts';
import { StatementSplitter, type Piece } from './statement-splitter.ts';

export type { DumpOptions, DumpReport };

export type Dump = {
  /** Throws a PlatformError for a dump that cannot be loaded. It may do so at the very end. */
  readonly sql: AsyncGenerator<Buffer>;
  /** Complete once `sql` has ended. */
  report(): DumpReport;
};

/**
 * For `mariadb` or `mysql`. Without `--binary-mode`, they change CRLF in strings, and obey commands such as `\!`.
 * Without `--comments`, routines lose theirs.
 */
export const LOAD_ARGS = [
  '--binary-mode',
  '--comments',
  '--batch',
  '--local-infile=0',
  '--default-character-set=utf8mb4',
  '--max-allowed-packet=1G',
] as const;

/** Tables come in any order, and other tables may refer to one that is replaced. */
const FIRST = 'SET FOREIGN_KEY_CHECKS=0';
/** Harmless warnings would crowd out the others. MySQL lets only an administrator change this. */
const ALL_WARNINGS = ' /*M!100000 , max_error_count=65535 */';
const NEWLINE = Buffer.from('\n');

/** @param heldBytesMax for tests: the size from which a statement passes in parts */
export function readDump(
  source: AsyncIterable<Uint8Array>,
  options: DumpOptions,
  heldBytesMax?: number,
): Dump {
  const editor = new DumpEditor(options);
  const splitter = new StatementSplitter(take, heldBytesMax);
  let output: Buffer[] = [];
  let outputLine = 1;
  let [isKept, hasBegun, markedLine] = [false, false, 0];
  const first = options.isWatched === true ? FIRST + ALL_WARNINGS : FIRST;

  function moveTo(line: number): void {
    if (line > outputLine)
      output.push(line === outputLine + 1 ? NEWLINE : Buffer.alloc(line - outputLine, '\n'));
    outputLine = line;
  }

  function mark(line: number): void {
    if (line !== markedLine)
      output.push(Buffer.from(`SELECT '${LINE_MARK}${line}' ${splitter.delimiter} `, 'latin1'));
    markedLine = line;
  }

  function take(piece: Piece): void {
    moveTo(piece.line);
    const { delimiter } = splitter;
    if (piece.tag === 'statement') {
      const edited = editor.edit(piece.bytes, delimiter, piece.isWhole, piece.line);
      splitter.hasEscapes = editor.hasEscapes;
      isKept = edited !== null;
      if (edited === null) return;
      if (!hasBegun) output.push(Buffer.from(`${first} ${delimiter} `, 'latin1'));
      hasBegun = true;
      // A mark costs a round trip, so only statements that may be in another encoding get one.
      if (options.isWatched === true) mark(piece.isWhole && isUtf8(piece.bytes) ? 0 : piece.line);
      output.push(...edited);
      outputLine = splitter.line;
    } else if (piece.tag === 'more') {
      if (!isKept) return;
      output.push(piece.bytes);
      outputLine = splitter.line;
    } else if (piece.tag === 'comment') editor.readComment(piece.text);
    else if (piece.tag === 'use') editor.edit(Buffer.from(piece.text, 'latin1'), '', true, piece.line);
    else output.push(Buffer.from(`DELIMITER ${piece.text}`, 'latin1'));
  }

  async function* sql(): AsyncGenerator<Buffer> {
    for await (const chunk of dumpText(source, editor.warn)) {
      splitter.push(chunk);
      if (output.length > 0) yield Buffer.concat(output);
      output = [];
    }
    splitter.end();
    editor.end();
    // A dump that has turned autocommit off would otherwise lose its last rows.
    yield Buffer.concat([...output, Buffer.from(`\nCOMMIT ${splitter.delimiter}\n`, 'latin1')]);
  }

  return { sql: sql(), report: () => editor.report() };
}

/** Reads a whole dump, so that a bad one is refused before anything changes. */
export async function checkDump(
  source: AsyncIterable<Uint8Array>,
  options: DumpOptions = {},
): Promise<DumpReport> {
  const dump = readDump(source, options);
  while ((await dump.sql.next()).done !== true);
  return dump.report();
}
