import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { ENCODING_HINT } from '../../../../src/data/databases/postgres-load-hint.ts';
import { CliError } from '../../line/cli-error.ts';

const HEAD_BYTES = 64 * 1024;
const UNCHECKED = /^\s*(?:SET\s+(?:client_encoding\s*(?:=|TO)|NAMES)|\\encoding)\s*'?SQL_ASCII/im;
const NEWLINE = 0x0a;

/**
 * Refuses SQL that would put invalid text into a UTF-8 database. PostgreSQL does not check the rows of a COPY once a
 * script has declared SQL_ASCII.
 * @param paths the scripts of one session, and the files that they read
 */
export async function mustBeUtf8(paths: readonly string[]): Promise<void> {
  let isUnchecked = false;
  for (const path of paths)
    isUnchecked ||= UNCHECKED.test(
      (await buffer(createReadStream(path, { end: HEAD_BYTES }))).toString('latin1'),
    );
  for (const path of isUnchecked ? paths : []) {
    const line = await firstBadLine(path);
    if (line !== null)
      throw new CliError(`Line ${line} of "${path}" is not UTF-8, and SQL_ASCII does not tell its encoding`, {
        hint: ENCODING_HINT,
      });
  }
}

async function firstBadLine(path: string): Promise<number | null> {
  let number = 1;
  let pieces: Buffer[] = [];
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      const last = chunk.subarray(start, end);
      if (!isUtf8(pieces.length === 0 ? last : Buffer.concat([...pieces, last]))) return number;
      [number, pieces, start] = [number + 1, [], end + 1];
    }
    pieces.push(chunk.subarray(start));
  }
  return isUtf8(Buffer.concat(pieces)) ? null : number;
}
