import type { Readable } from 'node:stream';
import { colouredText } from '../../../src/lib/text/visible-text.ts';

/** Makes build or app output safe for a terminal, line by line. Drops the NUL bytes that serve as keep-alives. */
export async function* shownOutput(output: Readable): AsyncGenerator<string> {
  let rest = '';
  output.setEncoding('utf8');
  for await (const chunk of output) {
    const lines = (rest + String(chunk).replaceAll('\0', '')).split('\n');
    rest = lines.pop() ?? '';
    if (lines.length > 0) yield lines.map((line) => `${colouredText(line.replace(/\r$/, ''))}\n`).join('');
  }
  if (rest !== '') yield colouredText(rest);
}
