/**
 * Reads and edits the table of contents at the start of a `pg_dump` archive. `pg_restore --use-list` needs files and can
 * only skip entries. An edit shifts the offsets of the data, which `pg_restore` ignores when it reads from a pipe.
 * @see ReadHead and ReadToc in PostgreSQL's src/bin/pg_dump/pg_backup_archiver.c
 */

/** Texts are Latin-1, which preserves the bytes of any encoding. */
export type DumpEntry = {
  readonly id: number;
  /** The ids of the entries that it depends on. */
  readonly needs: readonly number[];
  /** `TABLE`, `EXTENSION`, `COMMENT`, … */
  readonly type: string;
  readonly name: string;
  readonly schema: string;
  readonly owner: string;
  readonly create: string;
  readonly drop: string;
};

/** Changes an entry's type or SQL. Null leaves the entry out. */
export type EditEntry = (entry: DumpEntry) => Pick<DumpEntry, 'type' | 'create' | 'drop'> | null;

export type NewEntry = Pick<DumpEntry, 'type' | 'create'>;

export type DumpContents = {
  readonly entries: readonly DumpEntry[];
  /** False if more entries follow, which stay as they are. */
  readonly isComplete: boolean;
  /** Returns the replacement for all bytes that were given. `added` follow the known entries. */
  edited(edit: EditEntry, added?: readonly NewEntry[]): Buffer;
};

/** With the bytes around its type and SQL. */
type StoredEntry = DumpEntry & { readonly before: Buffer; readonly section: Buffer; readonly after: Buffer };

/** Formats 1.12 to 1.16 cover PostgreSQL 9.0 to 18. */
const MINOR = { min: 12, max: 16 };
/** 4-byte numbers, 8-byte offsets, and the custom format. */
const LAYOUT = Buffer.from([4, 8, 1]);
/** Each starts with a sign or flag byte. */
const INT_BYTES = 5;
const OFFSET_BYTES = 9;
const DATE_BYTES = 7 * INT_BYTES;
const POST_DATA = 4;
const NO_DATA = 3;

/** @returns null for an unknown format, or if `head` ends within the header */
export function parseArchive(head: Buffer): DumpContents | null {
  const minor = head[6] ?? 0;
  const isCustom = head.toString('latin1', 0, 6) === 'PGDMP\x01' && head.subarray(8, 11).equals(LAYOUT);
  if (!isCustom || minor < MINOR.min || minor > MINOR.max) return null;
  return unlessShort(() => readContents(new Reader(head), minor));
}

/** An entry's text for users, or to compare it with the server's. */
export function readable(text: string): string {
  const decoded = Buffer.from(text, 'latin1').toString();
  return decoded.includes('\uFFFD') ? text : decoded;
}

function unlessShort<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function readContents(reader: Reader, minor: number): DumpContents {
  const compressionBytes = minor >= 15 ? 1 : INT_BYTES;
  reader.bytes(11 + compressionBytes + DATE_BYTES);
  reader.texts(3); // the database's name, and the versions of server and pg_dump
  const header = reader.cut();
  const count = reader.int();
  reader.cut();
  const entries: StoredEntry[] = [];
  let rest = reader.rest();
  while (entries.length < count) {
    const entry = unlessShort(() => readEntry(reader, minor));
    if (entry === null) break;
    entries.push(entry);
    rest = reader.rest();
  }
  return {
    entries,
    isComplete: entries.length >= count,
    edited(edit, added = []) {
      const kept = entries.flatMap((entry) => {
        const sql = edit(entry);
        if (sql === null) return [];
        const texts = [encodeText(sql.create), encodeText(sql.drop)];
        return Buffer.concat([entry.before, encodeText(sql.type), entry.section, ...texts, entry.after]);
      });
      // A new id could be that of an unread entry. The first one names the encoding, so nothing depends on it.
      const all = [...kept, ...added.map((entry) => encodeEntry(entry, entries[0]?.id ?? 1, minor))];
      return Buffer.concat([header, encodeInt(count - entries.length + all.length), ...all, rest]);
    },
  };
}

function readEntry(reader: Reader, minor: number): StoredEntry {
  const id = reader.int();
  reader.int(); // whether it has data
  const [_catalog, _oid, name = ''] = reader.texts(3);
  const before = reader.cut();
  const type = reader.text() ?? '';
  const section = reader.bytes(INT_BYTES);
  const [create = '', drop = ''] = reader.texts(2);
  reader.cut();
  const [_copy, schema = '', _tablespace] = reader.texts(3);
  if (minor >= 14) reader.text(); // access method
  if (minor >= 16) reader.int(); // kind of relation
  const [owner = '', _hasOids] = reader.texts(2);
  const needs: number[] = [];
  for (let need = reader.text(); need !== null; need = reader.text()) needs.push(Number(need));
  reader.bytes(OFFSET_BYTES);
  return { id, needs, type, name, schema, owner, create, drop, before, section, after: reader.cut() };
}

/** Writes the fields in the order of `readEntry`. */
function encodeEntry({ type, create }: NewEntry, id: number, minor: number): Buffer {
  return Buffer.concat([
    ...[id, 0].map(encodeInt),
    ...['0', '0', 'kith', type].map(encodeText),
    encodeInt(POST_DATA),
    ...[create, '', '', '', '', ...(minor >= 14 ? [''] : [])].map(encodeText),
    ...(minor >= 16 ? [encodeInt(0)] : []),
    ...['kith', 'false', ''].map(encodeText),
    Buffer.alloc(OFFSET_BYTES).fill(NO_DATA, 0, 1),
  ]);
}

function encodeInt(value: number): Buffer {
  const bytes = Buffer.alloc(INT_BYTES);
  bytes.writeUInt8(value < 0 ? 1 : 0);
  bytes.writeUInt32LE(Math.abs(value), 1);
  return bytes;
}

/** `pg_dump` stores absent SQL as null. */
function encodeText(text: string): Buffer {
  return Buffer.concat([encodeInt(text === '' ? -1 : text.length), Buffer.from(text, 'latin1')]);
}

class Reader {
  readonly #head: Buffer;
  #at = 0;
  #cutAt = 0;

  constructor(head: Buffer) {
    this.#head = head;
  }

  bytes(count: number): Buffer {
    this.#at += count;
    if (this.#at > this.#head.length) throw new RangeError('The archive ends early');
    return this.#head.subarray(this.#at - count, this.#at);
  }

  int(): number {
    const bytes = this.bytes(INT_BYTES);
    return (bytes[0] === 0 ? 1 : -1) * bytes.readUInt32LE(1);
  }

  text(): string | null {
    const length = this.int();
    return length < 0 ? null : this.bytes(length).toString('latin1');
  }

  texts(count: number): readonly string[] {
    return Array.from({ length: count }, () => this.text() ?? '');
  }

  /** The bytes read since the last cut. */
  cut(): Buffer {
    const bytes = this.#head.subarray(this.#cutAt, this.#at);
    this.#cutAt = this.#at;
    return bytes;
  }

  rest(): Buffer {
    return this.#head.subarray(this.#at);
  }
}
