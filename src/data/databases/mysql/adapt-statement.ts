/* Edits the statements that define things, so that another server and another user can run them. Rows never come here. */
import type { Statement } from './statement.ts';
import type { Subject } from './subject.ts';
import { replacementFor, type Target } from './target.ts';

export type Warn = (text: string) => void;

/** Modes that MySQL 8 rejects, and without which a routine does the same. */
const IDLE_MODES = /^(?:NO_AUTO_CREATE_USER|NO_(?:FIELD|KEY|TABLE)_OPTIONS|IGNORE_BAD_TABLE_OPTIONS)$/i;
const ARIA_OPTIONS = new Set(['PAGE_CHECKSUM', 'TRANSACTIONAL']);
const BEFORE_OBJECT = new Set(
  'FROM JOIN INTO UPDATE TABLE TABLES VIEW EXISTS REFERENCES TRIGGER PROCEDURE FUNCTION EVENT CALL'.split(
    ' ',
  ),
);

/** The definer is an account of the old server, and only an administrator may name another account than their own. */
export function removeDefiner(statement: Statement, { kindAt }: Subject): void {
  const at = statement.tokens
    .slice(0, kindAt)
    .findIndex(({ key }, i) => key === 'DEFINER' && statement.key(i + 1) === '=');
  if (at < 0) return;
  let last = at + 2;
  if (statement.key(last + 1) === '(') last += 2;
  while (last + 2 < kindAt && ['@', '.', '-'].includes(statement.key(last + 1))) last += 2;
  statement.remove(at, last);
}

export function replaceCollations(statement: Statement, target: Target, warn: Warn): void {
  const isSet = statement.key(0) === 'SET';
  for (const [at, { key }] of statement.tokens.entries()) {
    const isAssigned = statement.key(at + 1) === '=';
    const isSetting =
      isSet && isAssigned && /^(?:DEFAULT_)?COLLATION_/.test(key) && !isUserVariable(statement, at);
    if (key !== 'COLLATE' && !isSetting) continue;
    const nameAt = at + (isAssigned ? 2 : 1);
    const name = statement.value(nameAt) ?? '';
    const replacement = replacementFor(name, target);
    if (replacement === null) continue;
    statement.replace(nameAt, replacement);
    warn(`The server lacks the collation ${name}, so Kith used ${replacement}`);
  }
}

/** Removes what only the other make of server understands from a table's definition. */
export function adaptTable(statement: Statement, { isMariadb }: Target, warn: Warn): void {
  let depth = 0;
  for (const [at, { key }] of statement.tokens.entries()) {
    depth += Number(key === '(') - Number(key === ')');
    if (key === 'SELECT') return;
    const option =
      depth === 0 && statement.key(at + 1) === '=' ? statement.value(at + 2)?.toUpperCase() : null;
    if (key === 'ENCRYPTION' && (option === 'N' || (option === 'Y' && isMariadb))) {
      statement.remove(at, at + 2);
      if (option === 'Y') warn("Tables with ENCRYPTION='Y' are not encrypted on this server");
    } else if (!isMariadb && option != null && ARIA_OPTIONS.has(key)) {
      statement.remove(at, at + 2);
    } else if (!isMariadb && key === 'ENGINE' && option === 'ARIA') {
      statement.replace(at + 2, 'InnoDB');
      warn('The server lacks the engine Aria, so Kith used InnoDB');
    } else if (isMariadb && (key === 'VIRTUAL' || key === 'STORED') && statement.key(at - 1) === ')') {
      const last = at + (statement.key(at + 1) === 'NOT' ? 2 : 1);
      if (statement.key(last) !== 'NULL') continue;
      statement.remove(at + 1, last);
      if (last > at + 1) warn('MariaDB has no NOT NULL for generated columns, so Kith left that out');
    }
  }
}

export function removeIdleModes(statement: Statement, { isMariadb, major }: Target): void {
  if (isMariadb || major < 8) return;
  for (const [at, { key }] of statement.tokens.entries()) {
    const isAssigned = key === 'SQL_MODE' && statement.key(at + 1) === '=' && !isUserVariable(statement, at);
    if (!isAssigned || statement.tokens[at + 2]?.kind !== 'string') continue;
    const modes = statement.value(at + 2)?.split(',') ?? [];
    const kept = modes.filter((mode) => !IDLE_MODES.test(mode));
    if (kept.length < modes.length && kept.every((mode) => /^\w+$/.test(mode)))
      statement.replace(at + 2, `'${kept.join(',')}'`);
  }
}

/**
 * Turns `shop`.`orders` into `orders`, because the database has another name now. A table or an alias may be called
 * `shop` too, and then `shop`.`id` stays.
 * @param objects the tables and views that the dump has created so far
 */
export function removeQualifiers(
  statement: Statement,
  databases: ReadonlySet<string>,
  objects: ReadonlySet<string>,
): void {
  for (const [at, { kind }] of statement.tokens.entries()) {
    if (kind === 'string' || statement.key(at + 1) !== '.' || ['.', '@'].includes(statement.key(at - 1)))
      continue;
    const database = statement.value(at) ?? '';
    if (!databases.has(database)) continue;
    let before = at - 1;
    while (statement.key(before) === '(') before -= 1;
    const signs = [BEFORE_OBJECT.has(statement.key(before)), objects.has(statement.value(at + 2) ?? '')];
    const isDatabase = objects.has(database) ? signs.every(Boolean) : signs.some(Boolean);
    if (isDatabase || ['.', '('].includes(statement.key(at + 3))) statement.remove(at, at + 1);
  }
}

/** Whether the word follows a single `@`. */
export function isUserVariable(statement: Statement, at: number): boolean {
  return statement.key(at - 1) === '@' && statement.key(at - 2) !== '@';
}
