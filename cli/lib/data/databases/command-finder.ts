/* Tells the commands of `psql` in a script from text that only looks like one: in a string, a comment or COPY data. */

const DOLLAR_QUOTE = String.raw`\$(?:[a-z_\x80-\uffff][\w\x80-\uffff]*)?\$`;
/** What opens a string or a comment, announces rows, ends a statement, or starts a command. */
const IN_SQL = new RegExp(
  String.raw`--|/\*|['";]|(?<![\w$\x80-\uffff])(?:e'|${DOLLAR_QUOTE}|from\s+stdin\b)|\\[^;:]`,
  'gi',
);
const IN_COMMENT = /\/\*|\*\//g;
const IN_ESCAPE_STRING = /\\.|''|'/g;
const ROWS_FOLLOW = /^\\copy\s.*\bfrom\s+stdin\b/i;
const ROWS_END = /^\\\.\s*$/;

/** The result takes a script's lines in order. It returns a line's command, from its backslash on, or null. */
export function commandFinder(): (line: string) => string | null {
  /** The token that opened the current string. */
  let quote: string | null = null;
  let commentDepth = 0;
  let rows: 'none' | 'announced' | 'running' = 'none';

  /** Each of these returns the position after the token that it has read, or -1 at the end of the line. */
  const readString = (line: string, from: number, opener: string): number => {
    if (opener.toLowerCase() !== "e'") {
      const at = line.indexOf(opener, from);
      if (at >= 0) quote = null;
      return at < 0 ? -1 : at + opener.length;
    }
    const token = nextToken(IN_ESCAPE_STRING, line, from);
    if (token === "'") quote = null;
    return token === null ? -1 : IN_ESCAPE_STRING.lastIndex;
  };
  const readComment = (line: string, from: number): number => {
    const token = nextToken(IN_COMMENT, line, from);
    if (token === null) return -1;
    commentDepth += token === '/*' ? 1 : -1;
    return IN_COMMENT.lastIndex;
  };

  return (line) => {
    if (rows === 'running') {
      if (ROWS_END.test(line)) rows = 'none';
      return null;
    }
    for (let at = 0; at >= 0;) {
      if (quote !== null) at = readString(line, at, quote);
      else if (commentDepth > 0) at = readComment(line, at);
      else {
        const token = nextToken(IN_SQL, line, at);
        if (token === null || token === '--') return null;
        at = IN_SQL.lastIndex;
        if (token.startsWith('\\')) {
          const command = line.slice(at - token.length);
          if (rows === 'announced' || ROWS_FOLLOW.test(command)) rows = 'running';
          return command;
        }
        if (token === ';') rows = rows === 'none' ? 'none' : 'running';
        else if (token === '/*') commentDepth = 1;
        else if (/^from/i.test(token)) rows = 'announced';
        else quote = token;
      }
    }
    return null;
  };
}

function nextToken(pattern: RegExp, line: string, from: number): string | null {
  pattern.lastIndex = from;
  return pattern.exec(line)?.[0] ?? null;
}
