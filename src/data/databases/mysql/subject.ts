import type { Statement } from './statement.ts';

/** A table or another object, as a statement names it. */
export type Named = {
  readonly name: string;
  readonly database: string | null;
  /** The positions of its first and last token. */
  readonly first: number;
  readonly last: number;
};

/** What a statement does, and to what. */
export type Subject = {
  /** Its first keyword. */
  readonly verb: string;
  /** Such as TABLE, VIEW or DATABASE, or empty. Rows have the kind TABLE. */
  readonly kind: string;
  /** The position of the keyword of that kind. */
  readonly kindAt: number;
  readonly named: Named | null;
  /** The table that it belongs to, also for a trigger or an index. */
  readonly table: Named | null;
};

const KINDS = new Set(
  'TABLE VIEW TRIGGER PROCEDURE FUNCTION EVENT INDEX SEQUENCE PACKAGE DATABASE SCHEMA USER ROLE'.split(' '),
);
const BEFORE_NAME = new Set(
  'IF NOT EXISTS LOW_PRIORITY HIGH_PRIORITY DELAYED IGNORE INTO FROM TABLE'.split(' '),
);
/** The longest start is that of a view, with its algorithm and definer. */
const KIND_AT_MAX = 30;

export function subjectOf(statement: Statement): Subject {
  const verb = statement.key(0);
  if (['INSERT', 'REPLACE', 'UPDATE', 'DELETE', 'TRUNCATE'].includes(verb)) {
    const named = namedAt(statement, 1);
    return { verb, kind: 'TABLE', kindAt: 0, named, table: named };
  }
  if (verb === 'USE') return { verb, kind: 'DATABASE', kindAt: 0, named: namedAt(statement, 1), table: null };
  const kindAt = ['CREATE', 'ALTER', 'DROP'].includes(verb) ? findKind(statement) : -1;
  if (kindAt < 0) return { verb, kind: '', kindAt: 0, named: null, table: null };
  const kind = statement.key(kindAt).replace('SCHEMA', 'DATABASE');
  const named = namedAt(statement, kindAt + 1);
  const on =
    kind === 'TRIGGER' || kind === 'INDEX' ? statement.tokens.findIndex(({ key }) => key === 'ON') : -1;
  const table = kind === 'TABLE' ? named : on < 0 ? null : namedAt(statement, on + 1);
  return { verb, kind, kindAt, named, table };
}

function findKind(statement: Statement): number {
  // A definer without quotes may be called `user`.
  const isInDefiner = (at: number): boolean => ['=', '@', '.'].includes(statement.key(at - 1));
  return statement.tokens
    .slice(0, KIND_AT_MAX)
    .findIndex(({ key }, at) => KINDS.has(key) && !isInDefiner(at));
}

function namedAt(statement: Statement, from: number): Named | null {
  let first = from;
  while (BEFORE_NAME.has(statement.key(first))) first += 1;
  const last = statement.key(first + 1) === '.' ? first + 2 : first;
  const name = statement.value(last);
  return name === null ? null : { name, database: last > first ? statement.value(first) : null, first, last };
}
