import { colouredText, hasControls } from '../../../src/lib/text/visible-text.ts';
import { toTerminal, type Paint } from './paint.ts';

const PREFIX = /^\S+ (\w+)\[([^\]]+)\]:/;

/** Colours a log line's prefix, with one colour per dyno. The message keeps its own colours. */
export function paintLogLine(line: string, paint: Paint): string {
  const isPlain = paint.dim(line) === line;
  if (isPlain && !hasControls(line)) return line;
  const match = PREFIX.exec(line);
  if (match === null) return colouredText(line);
  const [prefix, source = '', process = ''] = match;
  return (
    toTerminal(colourOf(`${source}[${process}]`, paint)(prefix)) + colouredText(line.slice(prefix.length))
  );
}

function colourOf(name: string, paint: Paint): (text: string) => string {
  const colours = [paint.cyan, paint.yellow, paint.green, paint.magenta, paint.blue];
  if (name.startsWith('heroku[router]')) return paint.dim;
  let hash = 0;
  for (const char of name) hash = (hash * 31 + (char.codePointAt(0) ?? 0)) >>> 0;
  return colours[hash % colours.length] ?? paint.cyan;
}
