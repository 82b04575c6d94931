const LINE = /^\S+ \w+\[([^\]]+)\]: (.*)$/s;
/** Each one-off dyno has a new name. */
const DYNOS_MAX = 1_000;

/** Selects from a tail what a search would: the lines with the text, and the lines of the same dyno around them. */
export function liveGrep(grep: string, context: number): (line: string) => readonly string[] {
  const wanted = grep.toLowerCase();
  const dynos = new Map<string, { readonly before: string[]; after: number }>();
  return (line) => {
    const [, dyno = '', text = line] = LINE.exec(line) ?? [];
    // These lines report what the tail has lost.
    if (dyno === 'logplex') return [line];
    if (dynos.size > DYNOS_MAX) dynos.clear();
    const near = dynos.get(dyno) ?? { before: [], after: 0 };
    dynos.set(dyno, near);
    if (text.toLowerCase().includes(wanted)) {
      near.after = context;
      return [...near.before.splice(0), line];
    }
    if (near.after-- > 0) return [line];
    if (near.before.push(line) > context) near.before.shift();
    return [];
  };
}
