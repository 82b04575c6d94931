import type { Field } from './field.ts';

/** A quoted text, a `$(…)` or backquoted text, an escape, or an ordinary character. */
const PART = /'[^']*'|"(?:\\[^]|[^"\\])*"|\$\([^)]*\)|`[^`]*`|\\[^]|[^ \t\r\n'"`\\;&|<>]/g;
const WORD = new RegExp(`^(?:${PART.source})+`);
/** More than the API accepts. Splitting takes quadratic time if many `$(` stay open. */
const CHARS_MAX = 65_536;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

/**
 * Splits a command as Compose does, which differs from a shell: a backslash escapes every character, also in double
 * quotes, and the command ends at the first `;`, `&`, `|`, `<` or `>`.
 * @returns the words, and the operator that ended them
 */
export function splitWords(field: Field): {
  readonly words: readonly string[];
  readonly operator: string | null;
} {
  if ((field.text()?.length ?? 0) > CHARS_MAX)
    throw field.invalid(`it is longer than the limit of ${CHARS_MAX} characters`, 'Put it into a script');
  const words: string[] = [];
  for (let rest = field.text()?.trimStart() ?? ''; rest !== ''; rest = rest.replace(/^[ \t\r\n]+/, '')) {
    const [operator] = /^(?:\d*>|[;&|<])[&|>]*/.exec(rest) ?? [];
    if (operator !== undefined) return { words, operator };
    const [word] = WORD.exec(rest) ?? [];
    if (word === undefined) throw field.invalid('a quote is not closed, or it ends with a backslash');
    words.push(word.replaceAll(PART, unquote));
    rest = rest.slice(word.length);
  }
  return { words, operator: null };
}

function unquote(part: string): string {
  if (part.startsWith("'")) return part.slice(1, -1);
  if (/^[$`]/.test(part)) return part;
  const inner = part.startsWith('"') ? part.slice(1, -1) : part;
  return inner.replaceAll(/\\([^])/g, (_, letter: string) => ESCAPES[letter] ?? letter);
}
