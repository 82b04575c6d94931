import { randomInt } from 'node:crypto';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import type { OutputStream, World } from '../line/world.ts';

/**
 * Distinguishes our colour codes from those in untrusted text, whose author cannot guess this random mark. Terminals
 * accept at most four digits per parameter.
 */
const MARK = [0, 1, 2].map(() => randomInt(1_000, 10_000)).join(';');
const OURS = new RegExp(`\\u001B\\[${MARK};(\\d+m)`);

export type Paint = {
  readonly bold: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly red: (text: string) => string;
  readonly green: (text: string) => string;
  readonly yellow: (text: string) => string;
  readonly blue: (text: string) => string;
  readonly magenta: (text: string) => string;
  readonly cyan: (text: string) => string;
};

/** Uses colours only on a terminal, and respects NO_COLOR. https://no-color.org */
export function paintFor(stream: OutputStream, env: World['env']): Paint {
  const isPlain = stream.isTTY !== true || (env['NO_COLOR'] ?? '') !== '' || env['TERM'] === 'dumb';
  const style = (on: number, off: number) => (text: string) =>
    isPlain || text === '' ? text : `\u001B[${MARK};${on}m${text}\u001B[${MARK};${off}m`;
  return {
    bold: style(1, 22),
    dim: style(2, 22),
    red: style(31, 39),
    green: style(32, 39),
    yellow: style(33, 39),
    blue: style(34, 39),
    magenta: style(35, 39),
    cyan: style(36, 39),
  };
}

/** Prepares a line for output: keeps our colours and makes all other control characters visible. */
export function toTerminal(line: string): string {
  return mapOthers(line, (code) => `\u001B[${code}`);
}

/** Like `toTerminal`, but keeps the marks so that the text can be measured, cut and then passed to `toTerminal`. */
export function visibleCell(text: string): string {
  return mapOthers(text, (code) => `\u001B[${MARK};${code}`);
}

function mapOthers(text: string, ours: (code: string) => string): string {
  // Odd-numbered parts are the colour codes captured after our mark.
  return text
    .split(OURS)
    .map((part, at) => (at % 2 === 1 ? ours(part) : visibleText(part)))
    .join('');
}
