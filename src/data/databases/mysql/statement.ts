export type Token = {
  /** A `name` is in backticks. */
  readonly kind: 'word' | 'name' | 'string' | 'sign';
  /** In capitals, or empty for a name or a string. So data never matches a keyword. */
  readonly key: string;
  readonly from: number;
  readonly to: number;
};

/** Space, comments, and the brackets of a comment with a version. */
const SKIPPED = /[ \t-\r]+|\/\*M?!\d*|\*\/|\/\*[^]*?\*\/|(?:--(?![!-\xff])|#)[^\n]*/y;
const WORD = /[\w$\x80-\xff]+/y;

/** The tokens of one statement, and edits that keep its lines. Each character of its text is one byte. */
export class Statement {
  readonly tokens: readonly Token[];
  readonly #text: string;
  readonly #edits = new Map<Token, string>();

  constructor(text: string, hasEscapes: boolean) {
    this.#text = text;
    this.tokens = tokensOf(text, hasEscapes);
  }

  key(at: number): string {
    return this.tokens[at]?.key ?? '';
  }

  /** The text of a word, name or string, without quotes. Null for anything else. */
  value(at: number): string | null {
    const token = this.tokens[at];
    if (token === undefined || token.kind === 'sign') return null;
    const text = this.#text.slice(token.from, token.to);
    const quote = text.charAt(0);
    const bare = token.kind === 'word' ? text : text.slice(1, -1).replaceAll(quote + quote, quote);
    return Buffer.from(bare, 'latin1').toString('utf8');
  }

  /** The tokens from `first` to `last` as they were written, without the space between them. */
  source(first: number, last: number): string {
    return this.tokens
      .slice(first, last + 1)
      .map(({ from, to }) => this.#text.slice(from, to))
      .join('');
  }

  replace(at: number, text: string): void {
    const token = this.tokens[at];
    if (token !== undefined) this.#edits.set(token, text);
  }

  remove(first: number, last: number): void {
    for (let at = first; at <= last; at++) this.replace(at, '');
  }

  edited(): string {
    let [text, done] = ['', 0];
    for (const [{ from, to }, replacement] of [...this.#edits].toSorted(([a], [b]) => a.from - b.from)) {
      text +=
        this.#text.slice(done, from) + replacement + this.#text.slice(from, to).replaceAll(/[^\n]+/g, '');
      done = to;
    }
    return text + this.#text.slice(done);
  }
}

function tokensOf(text: string, hasEscapes: boolean): Token[] {
  const tokens: Token[] = [];
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = endOf(SKIPPED, text, from);
    if (to > from) continue;
    const first = text.charAt(from);
    if (first === '`' || first === "'" || first === '"') {
      to = endOfQuoted(text, from, hasEscapes && first !== '`');
      tokens.push({ kind: first === '`' ? 'name' : 'string', key: '', from, to });
      continue;
    }
    const end = endOf(WORD, text, from);
    to = Math.max(end, from + 1);
    tokens.push({ kind: end > from ? 'word' : 'sign', key: text.slice(from, to).toUpperCase(), from, to });
  }
  return tokens;
}

function endOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}

function endOfQuoted(text: string, from: number, hasEscapes: boolean): number {
  const quote = text[from];
  for (let at = from + 1; at < text.length; at++) {
    if (hasEscapes && text[at] === '\\') at += 1;
    else if (text[at] === quote && text[++at] !== quote) return at;
  }
  return text.length;
}
