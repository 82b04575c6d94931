/* Fits a plain dump of pg_dump into one transaction in another server's database. Every line keeps its number. */
import { PlatformError } from '../../../errors.ts';

type Statement = 'kept' | 'dropped' | 'copy' | 'dropped-copy';

/** What a dump has shown so far. Its tables are `SCHEMA.TABLE`. */
export type ScriptContents = { readonly tables: Set<string>; hasRows: boolean };

const NAME = String.raw`(?:"(?:[^"]|"")+"|[^\s".(]+)`;
const COPY = new RegExp(String.raw`^COPY ((?:(${NAME})\.)?(${NAME})) .*FROM stdin;`, 'i');
const CREATE = new RegExp(String.raw`^CREATE (?:UNLOGGED )?TABLE (?:(${NAME})\.)?(${NAME})`);
const SETVAL = /^SELECT pg_catalog\.setval\(('(?:[^']|'')+'), (-?\d+, (?:true|false))\);\s*$/;
/** Accounts, rights and the database itself belong to the target. Newer settings would fail on an older server. */
const NOT_LOADED =
  /^(?:GRANT|REVOKE|BEGIN;|COMMIT;|ALTER DEFAULT PRIVILEGES|(?:RE)?SET SESSION AUTHORIZATION|SET transaction_timeout|(?:CREATE|ALTER|DROP|COMMENT ON) (?:DATABASE|ROLE|USER(?! MAPPING)|SUBSCRIPTION)\b|CREATE SCHEMA public;|ALTER .* OWNER TO .*;\s*$)/;
/** What `pg_dump --clean` writes before it creates anything. */
const CLEANS = /^(?:DROP |ALTER TABLE .* DROP |SELECT pg_catalog\.lo_unlink)/;
const OPENER = /--|\/\*|(?<![\w$])[eE]'|['"]|(?<![\w$])\$(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$|;/g;
/** The longest line that PostgreSQL's tools and V8's strings both allow. */
const LINE_BYTES_MAX = 500 * 1024 ** 2;
const NEWLINE = 0x0a;

/**
 * @param rowsOf replaces only the rows of these tables, which must exist. Null loads everything
 * @param contents is filled while the dump passes
 * @throws PlatformError `invalid_params`, possibly at the very end
 */
export async function* fitScript(
  dump: AsyncIterable<Uint8Array>,
  rowsOf: readonly string[] | null,
  contents: ScriptContents = { tables: new Set(), hasRows: false },
): AsyncGenerator<Buffer> {
  const script = new Script(rowsOf, contents);
  let held: Buffer[] = [];
  let heldBytes = 0;
  for await (const bytes of dump) {
    const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (heldBytes === 0) script.mustBeText(chunk);
    const end = chunk.lastIndexOf(NEWLINE) + 1;
    if (end > 0) {
      yield script.take(Buffer.concat([...held, chunk.subarray(0, end)]));
      [held, heldBytes] = [[], 0];
    }
    held.push(chunk.subarray(end));
    heldBytes += chunk.length - end;
    if (heldBytes > LINE_BYTES_MAX) throw refusal('The dump has a line of over 500 MiB');
  }
  yield script.take(Buffer.concat([...held, Buffer.from('\n')]));
  script.end();
}

class Script {
  readonly #rowsOf: readonly string[] | null;
  readonly #contents: ScriptContents;
  /** The SQL name of each table of `#rowsOf` whose rows have come. */
  readonly #filled = new Map<string, string>();
  #statement: Statement | null = null;
  /** What ends the quote or comment that is open. */
  #closer: string | null = null;
  #database: string | null = null;
  #hasHeader = false;
  #hasCreated = false;
  #isComplete = false;

  constructor(rowsOf: readonly string[] | null, contents: ScriptContents) {
    this.#contents = contents;
    this.#rowsOf = rowsOf;
  }

  mustBeText(start: Buffer): void {
    if (!this.#hasHeader && /^(?:fffe|feff)/.test(start.toString('hex', 0, 2)))
      throw refusal(
        'The dump is in UTF-16, as PowerShell saves output',
        'Dump it again with `pg_dump -f FILE`',
      );
  }

  /** Takes whole lines. */
  take(lines: Buffer): Buffer {
    const out: Buffer[] = [];
    for (let at = 0; at < lines.length;) {
      const isRows = this.#statement === 'copy' || this.#statement === 'dropped-copy';
      const rowsEnd = isRows ? endOfRows(lines, at) : at;
      const end = rowsEnd > at ? rowsEnd : lines.indexOf(NEWLINE, at) + 1;
      if (!isRows) out.push(Buffer.from(this.#line(lines.toString('latin1', at, end)), 'latin1'));
      else if (this.#statement === 'copy') out.push(lines.subarray(at, end));
      if (isRows && rowsEnd === at) this.#statement = null;
      at = end;
    }
    return out.length === 1 && out[0] !== undefined ? out[0] : Buffer.concat(out);
  }

  end(): void {
    if (!this.#hasHeader) throw notADump();
    if (!this.#isComplete || this.#statement !== null)
      throw refusal('The dump is cut off: it lacks the last line of pg_dump', 'Export or copy it again');
    const missing = this.#rowsOf?.find((table) => !this.#filled.has(table));
    if (missing !== undefined)
      throw refusal(`The dump has no COPY statement with the rows of "${missing}"`, "Check the table's name");
  }

  #line(raw: string): string {
    let line = raw;
    if (this.#statement === null && this.#closer === null) {
      line = raw.replace(/^\xef\xbb\xbf/, '');
      if (/^(?:\s*$|--|\\)/.test(line)) return this.#aside(line.trimEnd());
      if (!this.#hasHeader) throw notADump();
      this.#isComplete = false;
      const copy = COPY.exec(line);
      this.#contents.hasRows ||= copy !== null || line.startsWith('INSERT INTO ');
      if (copy !== null) return this.#copy(line, copy);
      const setval = this.#rowsOf && SETVAL.exec(line);
      if (setval !== null) return this.#ownSequence(setval);
      this.#statement = this.#keeps(line) ? 'kept' : 'dropped';
    }
    const isKept = this.#statement === 'kept';
    if (this.#endsStatement(line)) this.#statement = null;
    return isKept ? line : '\n';
  }

  /** A comment, or a command of psql. */
  #aside(line: string): string {
    if (line === '-- PostgreSQL database dump') this.#hasHeader = true;
    if (line === '-- PostgreSQL database dump complete') this.#isComplete = true;
    if (line.startsWith('\\connect ')) this.#database ??= line;
    if (
      line === '-- PostgreSQL database cluster dump' ||
      (line.startsWith('\\connect ') && line !== this.#database)
    )
      throw refusal(
        'The dump has several databases',
        'Dump one, with `pg_dump` or `kith backups:download ID --sql --database NAME`',
      );
    if (/^\\(?!connect |(?:un)?restrict |encoding )/.test(line))
      throw refusal(
        `The dump has the command ${JSON.stringify(line.split(' ')[0])} of psql`,
        'Run it with `kith pg:psql -a APP -f FILE`',
      );
    return '\n';
  }

  #copy(line: string, [, target = '', schema = 'public', table = '']: RegExpExecArray): string {
    const names = [unquoted(table), `${unquoted(schema)}.${unquoted(table)}`];
    const wanted = this.#rowsOf?.find(
      (name) => names.includes(name) && (name.includes('.') || schema === 'public'),
    );
    this.#statement = this.#rowsOf === null || wanted !== undefined ? 'copy' : 'dropped-copy';
    if (wanted === undefined) return this.#statement === 'copy' ? line : '\n';
    this.#filled.set(wanted, target);
    return `DELETE FROM ONLY ${target}; ${line}`;
  }

  #keeps(line: string): boolean {
    if (/^(?:ROLLBACK|ABORT)\b/i.test(line)) throw notADump();
    if (NOT_LOADED.test(line)) return false;
    const [, schema = 'public', table] = CREATE.exec(line) ?? [];
    if (table !== undefined) this.#contents.tables.add(`${unquoted(schema)}.${unquoted(table)}`);
    this.#hasCreated ||= line.startsWith('CREATE ');
    if (this.#rowsOf === null) return this.#hasCreated || !CLEANS.test(line);
    return line.startsWith('SET ');
  }

  /** Only the server knows which sequences belong to the restored tables. pg_dump sets them after all rows. */
  #ownSequence([, sequence, state]: RegExpExecArray): string {
    const tables = [...this.#filled.values()].map((name) => `'${name.replaceAll("'", "''")}'::regclass`);
    if (tables.length === 0) return '\n';
    const isOwned = `classid = 'pg_class'::regclass AND deptype IN ('a', 'i') AND refobjid IN (${tables.join(', ')})`;
    return `SELECT setval(objid, ${state}) FROM pg_depend WHERE objid = to_regclass(${sequence}) AND ${isOwned};\n`;
  }

  /** Follows quotes and comments, because a function's body can have any line. */
  #endsStatement(line: string): boolean {
    let hasEnded = false;
    for (let at = 0; ;) {
      if (this.#closer !== null) {
        const end = this.#closer === "E'" ? endOfEscaped(line, at) : line.indexOf(this.#closer, at);
        if (end < 0) return false;
        at = end + (this.#closer === "E'" ? 1 : this.#closer.length);
        this.#closer = null;
      }
      OPENER.lastIndex = at;
      const found = OPENER.exec(line)?.[0];
      if (found === undefined || found === '--') return hasEnded;
      at = OPENER.lastIndex;
      hasEnded = found === ';';
      if (!hasEnded) this.#closer = found === '/*' ? '*/' : found === "e'" ? "E'" : found;
    }
  }
}

/** The start of the line `\.`, or else the end. In a row, a backslash is doubled. */
function endOfRows(lines: Buffer, at: number): number {
  if (lines.toString('latin1', at, at + 2) === '\\.') return at;
  return lines.indexOf('\n\\.', at) + 1 || lines.length;
}

function endOfEscaped(line: string, from: number): number {
  for (let at = from; at < line.length; at += 1) {
    if (line[at] === '\\' || line.startsWith("''", at)) at += 1;
    else if (line[at] === "'") return at;
  }
  return -1;
}

function unquoted(name: string): string {
  return Buffer.from(name.replace(/^"(.*)"$/s, '$1').replaceAll('""', '"'), 'latin1').toString();
}

function notADump(): PlatformError {
  return refusal('The file is not a dump of PostgreSQL', 'Create one with `pg_dump`');
}

function refusal(message: string, hint: string = 'Create a dump with `pg_dump`'): PlatformError {
  return new PlatformError('invalid_params', message, { hint });
}
