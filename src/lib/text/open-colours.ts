/**
 * Maps each SGR (Select Graphic Rendition) reset code to the codes that it cancels:
 * https://ecma-international.org/publications-and-standards/standards/ecma-48/
 */
const ENDS: Readonly<Record<number, readonly number[]>> = {
  22: [1, 2],
  23: [3, 20],
  24: [4, 21],
  25: [5, 6],
  27: [7],
  28: [8],
  29: [9],
  39: [38],
  49: [48],
};

/**
 * Whether a colour or style is still active after these escape sequences (e.g. `\x1b[1;31m`).
 * @param sequences in output order
 */
export function leavesColours(sequences: readonly string[]): boolean {
  const open = new Set<number>();
  for (const sequence of sequences) {
    const parameters = sequence.slice(2, -1).split(';');
    // What follows a colon belongs to the code before it, as in `38:2::255:0:0`.
    const codes = parameters.map((parameter) => Number(parameter.split(':')[0]));
    for (let at = 0; at < codes.length; at += 1) {
      const code = codes[at] ?? 0;
      if (code === 0) open.clear();
      else if (ENDS[code] !== undefined) for (const ended of ENDS[code]) open.delete(ended);
      else open.add(groupOf(code));
      // Skip the arguments: the mode, then one number for a palette colour or three for RGB.
      if (/^[345]8$/.test(parameters[at] ?? '')) at += codes[at + 1] === 5 ? 2 : codes[at + 1] === 2 ? 4 : 0;
    }
  }
  return open.size > 0;
}

/** Maps all foreground colours to 38 and all background colours to 48. */
function groupOf(code: number): number {
  if ((code >= 30 && code <= 38) || (code >= 90 && code <= 97)) return 38;
  return (code >= 40 && code <= 48) || (code >= 100 && code <= 107) ? 48 : code;
}
