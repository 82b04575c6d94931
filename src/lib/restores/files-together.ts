/*
 * Some files fit together only at one instant: a SQLite database with its journals, and all that is in a git repository
 * or in a database server's data directory. A restore brings all of such a set or none, in volumes and in host folders.
 */

/** A database opened with a journal from another instant is corrupt. https://www.sqlite.org/howtocorrupt.html */
export const SQLITE = { magic: 'SQLite format 3\0', journals: ['-wal', '-journal'], index: '-shm' };

export type WholeKind = 'repository' | 'data_directory';

const SUFFIXES = [...SQLITE.journals, SQLITE.index];
const PAGE_BYTES_MIN = 512;
/** These mark the data directories of MariaDB or MySQL, PostgreSQL and MongoDB. */
const SERVER_MARKS = ['ibdata1', 'PG_VERSION', 'WiredTiger'];
/** git itself knows a bare repository by these. */
const REPOSITORY_MARKS = ['HEAD', 'objects', 'refs'];
const SETTINGS = /\.(?:conf|cnf|pem|crt|key)$|\.git\/(?:config|hooks\/[^/]+)$/;
const NOT_DATA: ReadonlySet<string> = new Set(['lost+found', 'config', 'hooks']);
/** The first bytes of a log, of a rollback journal, of a cleared one, and of an index. https://www.sqlite.org/fileformat.html */
const JOURNAL_HEADS = /^(?:377f068[23]|d9d505f9|00000000|18e22d00)?$/;

/** The only names that `wholeKind` asks about. */
export const WHOLE_MARKS = [...SERVER_MARKS, ...REPOSITORY_MARKS];

/** Null unless the folder is restored only as a whole. */
export function wholeKind(path: string, has: (name: string) => boolean): WholeKind | null {
  if (SERVER_MARKS.some(has)) return 'data_directory';
  return `/${path}`.endsWith('/.git') || REPOSITORY_MARKS.every(has) ? 'repository' : null;
}

/** Such a file fits any instant, so a user may name it for a restore. */
export function isSetting(path: string): boolean {
  return SETTINGS.test(path);
}

/** Whether a folder with these names holds neither a repository nor a server's data yet. It may have their settings. */
export function isVacant(names: Iterable<string>): boolean {
  return Iterator.from(names).every((name) => name.startsWith('.') || NOT_DATA.has(name) || isSetting(name));
}

export function journalNames(database: string): readonly string[] {
  return SUFFIXES.map((suffix) => database + suffix);
}

/** The database that would use a journal of this name. */
export function databaseOf(name: string): string | null {
  const suffix = SUFFIXES.find((each) => name.endsWith(each));
  const database = suffix === undefined ? '' : name.slice(0, -suffix.length);
  return database === '' || database.endsWith('/') ? null : database;
}

/** The size decides, because an encrypted or new database has no header, and a backup lists no content. */
export function mayBeDatabase(bytes: number): boolean {
  return bytes % PAGE_BYTES_MIN === 0;
}

/** Tells a journal from a file such as "travel-journal" by its first four bytes. */
export function mayBeJournal(headHex: string): boolean {
  return JOURNAL_HEADS.test(headHex);
}
