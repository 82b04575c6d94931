/* Decides for each statement of a dump whether it runs, and in which form. */
import { listSome } from '../../../lib/text/list-some.ts';
import { visibleText } from '../../../lib/text/visible-text.ts';
import {
  adaptTable,
  isUserVariable,
  removeDefiner,
  removeIdleModes,
  removeQualifiers,
  replaceCollations,
} from './adapt-statement.ts';
import { clientCommand, cutOff, postgresDump, refusal } from './refusal.ts';
import { Statement } from './statement.ts';
import { HELD_BYTES_MAX } from './statement-splitter.ts';
import { subjectOf, type Subject } from './subject.ts';
import type { Target } from './target.ts';

export type DumpOptions = {
  /** Without it, nothing is adapted to the make of the server. */
  readonly target?: Target | undefined;
  /** Load only these tables, with their rows, indexes and triggers. */
  readonly tables?: readonly string[] | undefined;
  /** Adds the statements that `alteredRows` needs. */
  readonly isWatched?: boolean;
};

export type DumpReport = {
  /** All tables that the dump creates, even if only some are loaded. */
  readonly tables: readonly string[];
  readonly hasRows: boolean;
  /** What was adapted or left out, if the user may notice it. */
  readonly warnings: readonly string[];
};

/** The start of a statement of rows, up to its table, has far fewer bytes. */
const HEAD_BYTES = 1024;
const NAMES_SHOWN = 20;
const WARNINGS_MAX = 50;
const OBJECTS_MAX = 1_000_000;
const words = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const VERBS = words(
  'ALTER ANALYZE BEGIN CALL CHANGE CHECK COMMIT CREATE DEALLOCATE DELETE DO DROP EXECUTE FLUSH GRANT IF INSERT LOCK ' +
    'OPTIMIZE PREPARE RENAME REPAIR REPLACE RESET REVOKE ROLLBACK SAVEPOINT SELECT SET SHOW START STOP TRUNCATE ' +
    'UNLOCK UPDATE USE WITH (',
);
const CLIENT_COMMANDS = words('SOURCE SYSTEM CONNECT TEE PAGER EDIT PROMPT CHARSET QUIT EXIT');
const OF_ACCOUNTS = /^(?:GRANT|REVOKE|FLUSH|SET (?:PASSWORD|DEFAULT ROLE))\b/;
const OF_REPLICATION = /^(?:CHANGE|RESET|STOP|START (?!TRANSACTION))|\b(?:SQL_LOG_BIN|GTID_\w+)\b/;
const OF_SERVER = /(?:^SET|,) (?:@ @ )?(?:GLOBAL|PERSIST\w*) /;
const OF_POSTGRESQL = /^(?:COPY|SET (?:STATEMENT_TIMEOUT|CLIENT_ENCODING|SEARCH_PATH))\b/;
/** In these, a character can end with the byte of a backslash or a backtick. */
const UNSAFE_CHARSET = /^(?:big5|cp932|gb18030|gbk|sjis)$/i;
const OPENING = /^-- (?:(?:MySQL|MariaDB) dump \d|Adminer [4-9]\S* (?:MySQL|MariaDB))/;
const CLOSING = /^-- (?:Dump completed|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?: \S+)?\s*$)/;
const DATABASE_COMMENT =
  /^-- (?:Host: .*Database: (\S+)|(?:Database|Datenbank|Base de [^:]{1,12}) ?: `(.+)`)/;

export class DumpEditor {
  /** False while the session's `sql_mode` has NO_BACKSLASH_ESCAPES. */
  hasEscapes = true;

  readonly #options: DumpOptions;
  readonly #tables = new Set<string>();
  readonly #objects = new Set<string>();
  /** The database that the last comment has named, and that of each table. */
  #source: string | null = null;
  readonly #sources = new Map<string, string>();
  #hasRows = false;
  readonly #warnings = new Set<string>();
  /** Those that statements use. */
  readonly #databases = new Set<string>();
  /** Also those that only a comment names. */
  readonly #ownNames = new Set<string>();
  /** The variables in which the dump has saved a mode with NO_BACKSLASH_ESCAPES. */
  readonly #modesWithoutEscapes = new Set<string>();
  /** The start of the last statement, if that had rows. The next one usually starts alike. */
  #rows: { readonly head: Buffer; readonly isKept: boolean } | null = null;
  #hasStatements = false;
  /** Whether a dump tool has begun a dump, and not yet ended it. */
  #isOpen = false;
  #dropped: string | null = null;

  constructor(options: DumpOptions) {
    this.#options = options;
  }

  readonly warn = (text: string): void => {
    if (this.#warnings.size < WARNINGS_MAX) this.#warnings.add(text);
  };

  readComment(text: string): void {
    if (/^-- (?:PostgreSQL database|Adminer \S+ PostgreSQL)/.test(text)) throw postgresDump();
    // Other tools save the client's character set at the start, and restore it at the end.
    if (OPENING.test(text)) this.#isOpen = true;
    if (CLOSING.test(text)) this.#isOpen = false;
    const [, bare, quoted] = DATABASE_COMMENT.exec(text) ?? [];
    const name = bare ?? quoted;
    if (name === undefined) return;
    this.#source = Buffer.from(name, 'latin1').toString('utf8');
    if (this.#ownNames.size < NAMES_SHOWN) this.#ownNames.add(this.#source);
  }

  /**
   * @param bytes a statement with its delimiter, or the start of a long one
   * @returns what to run in its place, with as many lines, or null
   */
  edit(bytes: Buffer, delimiter: string, isWhole: boolean, line: number): readonly Buffer[] | null {
    if (this.#rows !== null && startsWith(bytes, this.#rows.head)) return this.#rows.isKept ? [bytes] : null;
    this.#rows = null;
    const end = bytes.length - (isWhole ? delimiter.length : 0);
    const read = (to: number): Statement => new Statement(bytes.toString('latin1', 0, to), this.hasEscapes);
    const head = read(Math.min(end, HEAD_BYTES));
    const hasRows = ['INSERT', 'REPLACE'].includes(head.key(0));
    this.#hasRows ||= hasRows;
    if (!hasRows && !isWhole)
      throw refusal(
        `The statement at line ${line} has more than ${HELD_BYTES_MAX / 2 ** 20} MiB, and is not an INSERT`,
        'Check that its quotes are closed, and that it ends with its delimiter',
      );
    const statement = hasRows || end <= HEAD_BYTES ? head : read(end);
    if (statement.tokens.length === 0) return null;
    const subject = subjectOf(statement);
    const opening = statement.tokens
      .slice(0, 40)
      .map(({ key }) => key)
      .join(' ');
    mustBeSql(statement, opening, line);
    this.#noteDatabase(subject);
    if (subject.verb === 'SET') this.#noteSettings(statement, line);
    const before = this.#noteObject(statement, subject, bytes, delimiter);
    const isKept = !this.#isLeftOut(subject, opening) && this.#isWanted(subject);
    const tableEnd = statement.tokens[subject.table?.last ?? -1]?.to;
    if (hasRows && tableEnd !== undefined && subject.table?.database === null)
      this.#rows = { head: Buffer.from(bytes.subarray(0, tableEnd + 1)), isKept };
    this.#hasStatements = true;
    if (!isKept) return null;
    const { named } = subject;
    if (named?.database != null) statement.remove(named.first, named.first + 1);
    if (!hasRows) this.#adapt(statement, subject);
    const rest = bytes.subarray(hasRows ? Math.min(end, HEAD_BYTES) : end);
    return [Buffer.from(before + statement.edited(), 'latin1'), rest];
  }

  /** Throws unless the whole dump was sound. */
  end(): void {
    if (this.#databases.size > 1)
      throw refusal(
        `The dump holds several databases: ${listed(this.#databases)}`,
        'Export one database by itself, as with `mysqldump NAME`',
      );
    if (this.#isOpen)
      throw cutOff(
        'the last lines that its tool writes are missing',
        'Export or copy it again. If you shortened it on purpose, add the last line "-- Dump completed"',
      );
    if (!this.#hasStatements)
      throw refusal('The file is empty, or has only comments', 'Export the database again');
    const missing = this.#options.tables?.find((table) => !this.#tables.has(table));
    if (missing !== undefined)
      throw refusal(`The dump has no table "${missing}"`, `Its tables: ${listed(this.#tables) || 'none'}`);
  }

  report(): DumpReport {
    return { tables: [...this.#tables], hasRows: this.#hasRows, warnings: [...this.#warnings] };
  }

  #noteDatabase({ verb, kind, named }: Subject): void {
    // ALTER DATABASE needs no name.
    const name = kind === 'DATABASE' && verb !== 'ALTER' ? named?.name : named?.database;
    if (name == null || this.#databases.size >= OBJECTS_MAX) return;
    this.#databases.add(name);
    this.#ownNames.add(name);
  }

  #noteSettings(statement: Statement, line: number): void {
    for (const [at, { key }] of statement.tokens.entries()) {
      const isAssigned = statement.key(at + 1) === '=';
      if (key === 'OLD_CHARACTER_SET_CLIENT') this.#isOpen = isAssigned;
      const charset = key === 'NAMES' ? statement.value(at + 1) : null;
      if (charset !== null && UNSAFE_CHARSET.test(charset))
        throw refusal(
          `Line ${line} sets the character set ${charset}, which Kith cannot load`,
          'Export the database again, as with `mysqldump --default-character-set=utf8mb4`',
        );
      if (!isAssigned) continue;
      if (isUserVariable(statement, at)) {
        if (this.hasEscapes) this.#modesWithoutEscapes.delete(key);
        else this.#modesWithoutEscapes.add(key);
      } else if (key === 'SQL_MODE') {
        this.hasEscapes = isUserVariable(statement, at + 3)
          ? !this.#modesWithoutEscapes.has(statement.key(at + 3))
          : !/NO_BACKSLASH_ESCAPES/i.test(statement.value(at + 2) ?? '');
      }
    }
  }

  /** @returns the statements that must run first. Dumps of phpMyAdmin expect an empty database. */
  #noteObject(statement: Statement, subject: Subject, bytes: Buffer, delimiter: string): string {
    const { verb, kind, kindAt, named } = subject;
    if (named === null) return '';
    const { name } = named;
    if (this.#objects.size > OBJECTS_MAX)
      throw refusal(`The dump has more than ${OBJECTS_MAX} tables`, 'Load it in parts');
    if (verb === 'DROP' && kind === 'TABLE') this.#dropped = name;
    if (verb !== 'CREATE' || !['TABLE', 'VIEW', 'SEQUENCE'].includes(kind)) return '';
    const isNew = !this.#objects.has(name);
    this.#objects.add(name);
    // Old dumps create a table as a stand-in for each view, inside a comment with a version.
    if (kind === 'VIEW' || bytes.toString('latin1', 0, 8) === '/*!50001') {
      this.#tables.delete(name);
      return '';
    }
    if (kind !== 'TABLE' || statement.key(kindAt - 1) === 'TEMPORARY') return '';
    this.#tables.add(name);
    this.#noteSource(name);
    if (!isNew || (this.#dropped === name && this.#options.tables === undefined)) return '';
    const table = statement.source(named.last, named.last).replaceAll('\n', '');
    return `DROP TABLE IF EXISTS ${table} ${delimiter} DROP VIEW IF EXISTS ${table} ${delimiter} `;
  }

  /** In dumps that were joined into one file, a table of one database would replace that of another. */
  #noteSource(table: string): void {
    if (this.#source === null) return;
    const earlier = this.#sources.get(table) ?? this.#source;
    if (earlier !== this.#source) this.#databases.add(earlier).add(this.#source);
    this.#sources.set(table, this.#source);
  }

  /** A dump may fill its database, but not change the server. */
  #isLeftOut({ verb, kind }: Subject, opening: string): boolean {
    if (kind === 'USER' || kind === 'ROLE' || OF_ACCOUNTS.test(opening)) {
      if (verb !== 'FLUSH') this.warn("Left out the dump's accounts and privileges");
      return true;
    }
    if (!['SET', 'CHANGE', 'RESET', 'START', 'STOP'].includes(verb)) return kind === 'DATABASE';
    if (OF_REPLICATION.test(opening)) return true;
    if (!OF_SERVER.test(opening)) return false;
    this.warn("Left out the dump's settings for the whole server");
    return true;
  }

  #isWanted({ verb, table }: Subject): boolean {
    const { tables } = this.#options;
    // The rest is still read, to name all databases.
    if (this.#databases.size > 1) return false;
    if (tables === undefined || ['SET', 'START', 'BEGIN', 'COMMIT'].includes(verb)) return true;
    return table !== null && verb !== 'DROP' && tables.includes(table.name) && this.#tables.has(table.name);
  }

  #adapt(statement: Statement, subject: Subject): void {
    const { target } = this.#options;
    removeDefiner(statement, subject);
    removeQualifiers(statement, this.#ownNames, this.#objects);
    if (target === undefined) return;
    replaceCollations(statement, target, this.warn);
    if (subject.verb === 'SET') removeIdleModes(statement, target);
    if (subject.kind === 'TABLE' && subject.kindAt > 0) adaptTable(statement, target, this.warn);
  }
}

function mustBeSql(statement: Statement, opening: string, line: number): void {
  const verb = statement.key(0);
  if (OF_POSTGRESQL.test(opening)) throw postgresDump();
  if (VERBS.has(verb)) return;
  if (CLIENT_COMMANDS.has(verb)) throw clientCommand(line, verb.toLowerCase());
  const start = /^[!-~]{1,30}$/.test(statement.source(0, 0))
    ? `: it begins with "${statement.source(0, 0)}"`
    : '';
  throw refusal(
    `Line ${line} is not SQL that Kith can load${start}`,
    'If the export has printed an error there, export the database again. Otherwise, remove that statement',
  );
}

function startsWith(bytes: Buffer, head: Buffer): boolean {
  for (let at = 0; at < head.length; at++) if (bytes[at] !== head[at]) return false;
  return true;
}

function listed(names: ReadonlySet<string>): string {
  return listSome([...names].map(visibleText), NAMES_SHOWN);
}
