import { leavesColours } from './open-colours.ts';

/**
 * Characters that terminals, log viewers and protocols interpret: line breaks, escape sequences and text direction
 * controls.
 */
// oxlint-disable-next-line no-control-regex
const CONTROLS = /[\0-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;
const CONTROL = new RegExp(CONTROLS.source);
/** Characters that protocols or viewers treat as line breaks. */
const LINE_ENDS = /[\n\v\f\r\x85\u2028\u2029]/g;
const DIRECTIONS = /[\u202a-\u202e\u2066-\u2069]/g;
/** An SGR (Select Graphic Rendition) sequence. It sets colour and style, and cannot move the cursor. */
// oxlint-disable-next-line no-control-regex
const COLOUR = /(\x1b\[[\d;:]*m)/;
const COLOURS_END = '\x1b[0m';
const NAMES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Escapes the control characters in untrusted text (`\n`, `\x1b`, `\u202e`), so that it prints safely on one line. */
export function visibleText(text: string): string {
  return hasControls(text) ? text.replace(CONTROLS, nameOf) : text;
}

export function hasControls(text: string): boolean {
  return CONTROL.test(text);
}

/** Escapes line breaks only. */
export function onOneLine(text: string): string {
  return text.replace(LINE_ENDS, nameOf);
}

/** Escapes text direction controls only. */
export function inWrittenOrder(text: string): string {
  return text.replace(DIRECTIONS, nameOf);
}

/** Makes a line of program output safe for a terminal. Keeps its colours, and resets them at the end of the line. */
export function colouredText(line: string): string {
  if (!hasControls(line)) return line;
  const parts = line.split(COLOUR);
  if (parts.length === 1) return withTabs(line);
  // The parts at odd indexes are colour sequences.
  const text = parts.map((part, at) => (at % 2 === 1 ? part : withTabs(part))).join('');
  return leavesColours(parts.filter((_, at) => at % 2 === 1)) ? text + COLOURS_END : text;
}

function withTabs(text: string): string {
  return text.split('\t').map(visibleText).join('\t');
}

function nameOf(char: string): string {
  const code = char.charCodeAt(0);
  const hex = code.toString(16);
  return NAMES[char] ?? (code < 0x100 ? `\\x${hex.padStart(2, '0')}` : `\\u${hex}`);
}
