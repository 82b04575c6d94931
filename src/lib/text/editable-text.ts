/* A browser's text field has only "\n" and no encoding. This restores both, so that an edit changes only what was typed. */

export type Encoding = 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' | 'Latin-1';
export type EditableText = {
  /** With "\n" for every line ending, and without a byte order mark. */
  readonly text: string;
  readonly encoding: Encoding;
  readonly hasMark: boolean;
  readonly endings: readonly string[];
};

const MARK = '\uFEFF';
const ENDING = /\r\n|\r|\n/g;

/** Null for a binary file. Any other 8-bit encoding passes through Latin-1 unchanged. */
export function openText(bytes: Uint8Array): EditableText | null {
  const { whole, encoding } = decode(bytes);
  if (whole.includes('\0')) return null;
  const hasMark = whole.startsWith(MARK);
  return {
    text: whole.slice(hasMark ? 1 : 0).replaceAll(ENDING, '\n'),
    encoding,
    hasMark,
    endings: whole.match(ENDING) ?? [],
  };
}

/** Null if the file's encoding lacks a character of `edited`. */
export function saveText(opened: EditableText, edited: string): Uint8Array<ArrayBuffer> | null {
  const { encoding, hasMark } = opened;
  const whole = (hasMark ? MARK : '') + withEndings(opened, edited);
  if (encoding === 'UTF-8') return new TextEncoder().encode(whole);
  const units = Array.from({ length: whole.length }, (_, at) => whole.charCodeAt(at));
  if (encoding === 'Latin-1') return units.some((unit) => unit > 255) ? null : Uint8Array.from(units);
  return Uint8Array.from(
    units.flatMap((unit) => (encoding === 'UTF-16LE' ? [unit, unit >> 8] : [unit >> 8, unit])),
  );
}

function decode(bytes: Uint8Array): { readonly whole: string; readonly encoding: Encoding } {
  const start = bytes.subarray(0, 2).join();
  const encoding = start === '255,254' ? 'UTF-16LE' : start === '254,255' ? 'UTF-16BE' : 'UTF-8';
  try {
    return { whole: new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes), encoding };
  } catch {
    return { whole: Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''), encoding: 'Latin-1' };
  }
}

/** In a file with mixed endings, an unchanged line keeps its ending, and a new line gets that of the line before it. */
function withEndings({ text, endings }: EditableText, edited: string): string {
  const lines = text.split('\n');
  const known = Map.groupBy(endings.toReversed(), (_, at) => lines[endings.length - 1 - at]);
  let ending = endings[0] ?? '\n';
  return edited
    .split('\n')
    .map((line, at, all) => {
      ending = known.get(line)?.pop() ?? ending;
      return at === all.length - 1 ? line : line + ending;
    })
    .join('');
}
