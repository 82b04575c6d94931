import { plainLine } from '../../../lib/text/plain-text.ts';

/** More of a statement is never read. */
export const STATEMENT_CHARS_MAX = 8_000;
const SHOWN_CHARS_MAX = 1_000;
const OMITTED = '…';

// PostgreSQL takes every character outside ASCII for a letter.
const PATTERNS = [
  ['space', /[ \t\n\r\f\v]+|--[^\n\r]*/y],
  // Whether a backslash escapes a quote depends on the session's settings, so such a string matches nothing.
  ['value', /(?:[benx]|u&)?(?:'(?:[^'\\]|\\[^'])*')+/iy],
  ['value', /(\$(?:[A-Za-z_\x80-\uffff][\w\x80-\uffff]*)?\$)[^]*?\1/y],
  ['value', /(?:\.?\d(?:e[+-]\d|[\w.])*|true|false)(?![\w.$\x80-\uffff])/iy],
  ['name', /"[\p{L}_][\p{L}\d_]{0,62}"(?!")/uy],
  // Any other quoted name may be a value in the wrong quotes.
  ['value', /(?:"[^"]*")+/y],
  ['word', /[A-Za-z_\x80-\uffff][\w$\x80-\uffff]*/y],
  ['sign', /\$\d+|[-+*/<>=~!@#%^&|`?()[\],;:.]/y],
] as const;

type Token = { readonly kind: (typeof PATTERNS)[number][0]; readonly text: string };

const QUERY = /^(?:select|insert|update|delete|merge|with|explain)$/i;
/** In other statements than queries, a value without quotes can follow these words. */
const BEFORE_BARE_VALUE = /^(?:set|password|options|identified)$/i;

const NAME = String.raw`"[\p{L}\d_]+"`;
const NAMES = `${NAME}(?:, ?${NAME})*`;
/** Matches each quoted name in a masked line. The group has those that stand where nobody would put a value. */
const QUOTED = new RegExp(
  `(${[
    String.raw`(?<=\.)${NAME}|${NAME}(?=\.)`,
    String.raw`\b(?:(?<!distinct )from|join|update|table|only|lock|truncate|returning|by) ${NAMES}`,
    String.raw`\b(?:as|set|add|drop|column|constraint|index|concurrently|exists) ${NAME}`,
    String.raw`\b(?:into (?:[\w.]|${NAME})+|(?:on|references) ${NAME}|conflict|key) ?\(${NAMES}\)|\binto ${NAME}`,
    // A column that is assigned, or compared with a value.
    String.raw`(?<=, ?)${NAME}(?= ?=)|${NAME}(?= ?(?:[<>=!]+|in|i?like) ?\(?[?$]| is (?:not )?null)`,
  ].join('|')})|${NAME}`,
  'giu',
);

/**
 * SQL on one line, without comments and with `?` for each value. Ends early at anything that is unfinished or has two
 * readings. `sql` may lack its end, but never its start.
 * @param hasSucceeded if not, a quoted name may be a value in MySQL's quotes. PostgreSQL rejects that only after it has
 * waited for the table's lock.
 * @see https://www.postgresql.org/docs/15/sql-syntax-lexical.html
 */
export function maskStatement(
  sql: string,
  { hasSucceeded = false }: { readonly hasSucceeded?: boolean } = {},
): string {
  const head = sql.slice(0, STATEMENT_CHARS_MAX);
  let [shown, verb, at, isHidden] = ['', '', 0, false];
  for (let token = tokenAt(head, at); token !== null; token = tokenAt(head, at)) {
    const { kind, text } = token;
    at += text.length;
    if (text === ';') [verb, isHidden] = ['', false];
    if (isHidden) continue;
    shown += kind === 'space' ? ' ' : kind === 'value' ? '?' : text;
    if (kind !== 'word') continue;
    verb ||= text;
    isHidden = BEFORE_BARE_VALUE.test(text) && !QUERY.test(verb);
    if (isHidden) shown += ` ${OMITTED}`;
  }
  const line = plainLine(shown, Infinity)
    .replace(QUOTED, (name, sure?: string) => (hasSucceeded ? name : (sure ?? '?')))
    .replace(/\?(?:, ?\?){3,}/g, `?, ${OMITTED}`);
  return shortened(at < sql.length && !isHidden ? line + OMITTED : line, SHOWN_CHARS_MAX);
}

/** Drops the middle, because an ORM's long list of columns comes before the table. */
export function shortened(statement: string, charsMax: number): string {
  if (statement.length <= charsMax) return statement;
  const half = Math.floor((charsMax - 1) / 2);
  return (statement.slice(0, half) + OMITTED + statement.slice(-half)).toWellFormed();
}

function tokenAt(sql: string, at: number): Token | null {
  if (sql.startsWith('/*', at)) return commentAt(sql, at);
  for (const [kind, pattern] of PATTERNS) {
    pattern.lastIndex = at;
    const text = pattern.exec(sql)?.[0];
    if (text !== undefined) return { kind, text };
  }
  return null;
}

function commentAt(sql: string, at: number): Token | null {
  let depth = 0;
  for (const { 0: edge, index } of sql.slice(at).matchAll(/\/\*|\*\//g)) {
    depth += edge === '/*' ? 1 : -1;
    if (depth === 0) return { kind: 'space', text: sql.slice(at, at + index + edge.length) };
  }
  return null;
}
