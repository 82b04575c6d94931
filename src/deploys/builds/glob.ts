/* Matches the patterns of ignore files. A regular expression would backtrack for hours on one such as `*a*a*a*a*a*a*b`. */

export type GlobPart =
  | { readonly tag: 'text'; readonly text: string }
  /** One character. */
  | { readonly tag: 'one'; readonly of: RegExp }
  /** `star` stays within a name, `anything` does not, and `folders` is nothing or ends with a slash. */
  | { readonly tag: 'star' | 'anything' | 'folders' };

/** The lengths of the path's beginnings that match, shortest first. */
export type Glob = (path: string) => readonly number[];

export const ANY_CHARACTER: GlobPart = { tag: 'one', of: /[^/]/ };

export function compileGlob(given: readonly GlobPart[]): Glob {
  const parts: GlobPart[] = [];
  for (const part of given) {
    const last = parts.at(-1);
    if (last?.tag === 'text' && part.tag === 'text')
      parts[parts.length - 1] = { tag: 'text', text: last.text + part.text };
    else if (part.tag === 'one' || part.tag !== last?.tag) parts.push(part);
  }
  const needed = parts.flatMap((part) => (part.tag === 'text' ? [part.text] : []));
  return (path) => {
    let ends: readonly number[] = needed.every((text) => path.includes(text)) ? [0] : [];
    for (const part of parts) {
      if (ends.length === 0) break;
      ends = endsAfter(part, path, ends);
    }
    return ends;
  };
}

function endsAfter(part: GlobPart, path: string, starts: readonly number[]): readonly number[] {
  if (part.tag === 'text')
    return starts.filter((at) => path.startsWith(part.text, at)).map((at) => at + part.text.length);
  if (part.tag === 'one') return starts.filter((at) => part.of.test(path.charAt(at))).map((at) => at + 1);
  const ends: number[] = [];
  for (let at = starts[0] ?? 0, next = 0; at <= path.length; at += 1) {
    const isStart = starts[next] === at;
    if (isStart) next += 1;
    const isAfterSlash = path[at - 1] === '/';
    const goesOn =
      part.tag === 'star' ? ends.at(-1) === at - 1 && !isAfterSlash : part.tag === 'anything' || isAfterSlash;
    if (isStart || goesOn) ends.push(at);
  }
  return ends;
}
