import type { Readable } from 'node:stream';
import { colouredText } from '../../../src/lib/text/visible-text.ts';
import { LineSplitter } from '../../../src/lib/text/line-splitter.ts';

/** Makes build or app output safe for a terminal, line by line. Drops the NUL bytes that serve as keep-alives. */
export async function* shownOutput(output: Readable): AsyncGenerator<string> {
  const splitter = new LineSplitter();
  output.setEncoding('utf8');
  for await (const chunk of output) {
    const lines = splitter.push(String(chunk).replaceAll('\0', ''));
    if (lines.length > 0) yield lines.map((line) => `${colouredText(line)}\n`).join('');
  }
  yield* splitter.end().map((line) => colouredText(line));
}
