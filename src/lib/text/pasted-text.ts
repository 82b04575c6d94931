/* Web pages, chats and word processors add characters that an editor hides, or that look like the right ones. */

const ODD_SPACES = /[\u00A0\u2000-\u200A\u202F\u205F\u3000]/g;
/** Other spaces are usual inside French and Japanese text, so they count only before a value. */
const MISPLACED_SPACE = /\u00A0|^[ \t]*(?:- *|\w[\w.-]*: *)?[\u2000-\u200A\u202F\u205F\u3000]/;
/** Without the joiners, which emoji and several scripts need. */
const INVISIBLE = /[\u00AD\u200B\u200E\u2060\uFEFF]/g;
const FENCE = /^(?:```|~~~)/;
const QUOTED_OR_COMMENT = /"[^"]*"|'[^']*'|(?:^|[ \t])#.*/g;

const FLAWS = [
  [FENCE, 'is a Markdown code fence. Delete the fences around the text'],
  [
    MISPLACED_SPACE,
    'has a no-break space or a similar character. If you did not mean that, replace it with an ordinary space',
  ],
  [INVISIBLE, 'has an invisible character, such as a zero-width space. Type the line again'],
  [
    /(?:^|[:=[{,-])[ \t]*[“”„‘’]/,
    'has curly quotes. If you did not mean that, replace them with straight ones',
  ],
  [/^[ \t]*[–—•]/, 'starts with a long dash or a bullet. Replace it with "-"'],
] as const;

/** Names the first trace of pasting outside quotes and comments, and how to mend it. Null if there is none. */
export function pasteFlaw(text: string): string | null {
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const bare = line.replaceAll(/\\./g, '').replaceAll(QUOTED_OR_COMMENT, '""');
    const flaw = FLAWS.find(([pattern]) => bare.search(pattern) !== -1);
    if (flaw !== undefined) return `Line ${index + 1} ${flaw[1]}`;
  }
  return null;
}

/** For files with commands and passwords, which such a space breaks even inside quotes. */
export function oddSpaceInValue(text: string): string | null {
  const index = text
    .split(/\r\n?|\n/)
    .findIndex((line) => line.replace(/(?:^|\s)#.*/, '').includes('\u00A0'));
  return index === -1 ? null : `Line ${index + 1} has a no-break space, which stays part of its value`;
}

/** Adds the likely cause to a parser's message about `text`. */
export function withPasteFlaw(message: string, text: string): string {
  // In a valid file, an indented fence is part of a value.
  const flaw = pasteFlaw(text.replaceAll(/^[ \t]+(?=```)/gm, ''));
  return flaw === null ? message : `${message}. ${flaw}`;
}

/** Removes a Markdown code fence that encloses the whole text. */
export function withoutFence(text: string): string {
  const block = text.trim();
  const [start, end] = [block.indexOf('\n') + 1, block.lastIndexOf('\n') + 1];
  return start > 0 && FENCE.test(block) && FENCE.test(block.slice(end)) ? block.slice(start, end) : text;
}

export function withPlainSpaces(text: string): string {
  return text.replaceAll(ODD_SPACES, ' ').replaceAll(INVISIBLE, '');
}
