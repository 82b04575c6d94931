import {
  type FileAmount,
  PROOF_DATABASES_MAX,
  type ProofEngine,
} from '../../../ledger/backups/proof-types.ts';
import { unitOf } from '../../../prng.ts';

export type ListedFile = { readonly path: string; readonly bytes: number };
/** `path` is a server's folder, or a file. It is empty for the root. */
export type FoundDatabase = ListedFile & { readonly engine: ProofEngine };
export type Selection = {
  /** Files and folders to restore. */
  readonly paths: readonly string[];
  readonly tooLarge: readonly FoundDatabase[];
};

export const SAMPLE_MAX: FileAmount = { files: 200, bytes: 1024 ** 3 };
/** A sample must also fit on a command line. */
const PATH_LENGTH_MAX = 1_000;
const CANDIDATES_MAX = 500;
/** The first group is the database's path. */
const SERVER_MARKS: readonly (readonly [ProofEngine, RegExp])[] = [
  ['postgresql', /^(?:(.*)\/)?global\/(?:pg_control|pg_filenode\.map)$/s],
  ['mysql', /^(?:(.*)\/)?(?:ibdata1|mysql\.ibd|aria_log_control)$/s],
  ['redis', /^(?:(.*)\/)?appendonly\.aof\.manifest$/s],
  ['redis', /^((?:.*\/)?(?:dump\.rdb|appendonly\.aof))$/s],
];
const SQLITE_NAME = /(?<!thumbs)\.(?:db|db3|sqlite3?)$/i;
const JOURNAL = /-(?:wal|journal)$/;

/** Finds the databases in a listing, and draws a sample of the other files. Its memory does not grow with the listing. */
export class Survey {
  readonly total = { files: 0, bytes: 0 };
  readonly #seed: string;
  readonly #found = new Map<string, FoundDatabase>();
  readonly #journals = new Map<string, number>();
  /** The sizes so far of the folders above the latest file. */
  #folders = new Map<string, number>();
  #sample: readonly (ListedFile & { readonly rank: number })[] = [];
  #dropped = 0;

  constructor(seed: string) {
    this.#seed = seed;
  }

  /**
   * The files below a folder must come one after another.
   * @param isSqlite whether the file is a SQLite database. Without its contents, the name has to tell.
   */
  add(file: ListedFile, isSqlite: boolean = SQLITE_NAME.test(file.path)): void {
    const { path, bytes } = file;
    this.total.files += 1;
    this.total.bytes += bytes;
    for (const [engine, mark] of SERVER_MARKS) {
      const match = mark.exec(path);
      if (match !== null) this.#note({ engine, path: match[1] ?? '', bytes });
    }
    if (isSqlite && bytes > 0) this.#note({ ...file, engine: 'sqlite' });
    else if (!JOURNAL.test(path)) this.#draw(file);
    else if (this.#journals.size < CANDIDATES_MAX) this.#journals.set(path, bytes);
    this.#folders = new Map(foldersAbove(path).map((each) => [each, (this.#folders.get(each) ?? 0) + bytes]));
    for (const [folder, sum] of this.#folders) {
      const found = this.#found.get(folder);
      if (found !== undefined && sum > found.bytes) this.#found.set(folder, { ...found, bytes: sum });
    }
  }

  /** Servers come first, then the largest files. */
  databases(): readonly FoundDatabase[] {
    const isFile = ({ engine }: FoundDatabase): number => Number(engine === 'sqlite');
    return [...this.#found.values()]
      .sort((a, b) => isFile(a) - isFile(b) || b.bytes - a.bytes)
      .slice(0, PROOF_DATABASES_MAX);
  }

  /** Counts those that `databases` leaves out. */
  get unopened(): number {
    return this.#dropped + Math.max(0, this.#found.size - PROOF_DATABASES_MAX);
  }

  /** A database is selected whole or not at all, because a part of one would look damaged. */
  select(roomBytes: number): Selection {
    const paths: string[] = [];
    const tooLarge: FoundDatabase[] = [];
    let left = roomBytes;
    for (const database of this.databases()) {
      const journals = [...this.#journals].filter(([path]) => path.replace(JOURNAL, '') === database.path);
      const bytes = journals.reduce((sum, [, size]) => sum + size, database.bytes);
      if (bytes > left) tooLarge.push({ ...database, bytes });
      else {
        left -= bytes;
        paths.push(database.path, ...journals.map(([path]) => path));
      }
    }
    left = Math.min(left, SAMPLE_MAX.bytes);
    for (const { path, bytes } of this.#sample) {
      if (bytes > left || [path, ...foldersAbove(path)].some((each) => this.#found.has(each))) continue;
      left -= bytes;
      paths.push(path);
    }
    // tar fails on a name that lies within another.
    return {
      paths: paths.filter(
        (path) => !foldersAbove(path).some((each) => each !== path && paths.includes(each)),
      ),
      tooLarge,
    };
  }

  #note(database: FoundDatabase): void {
    if (this.#found.has(database.path)) return;
    // Many SQLite files must not crowd out a server.
    if (this.#found.size < CANDIDATES_MAX * (database.engine === 'sqlite' ? 1 : 2))
      this.#found.set(database.path, database);
    else this.#dropped += 1;
  }

  #draw(file: ListedFile): void {
    if (this.#found.has(file.path)) return;
    // A name that is not UTF-8 cannot be passed to a program.
    if (file.path.length > PATH_LENGTH_MAX || file.path.includes('\uFFFD')) return;
    const rank = unitOf(this.#seed + file.path);
    if (rank >= (this.#sample[SAMPLE_MAX.files - 1]?.rank ?? Infinity)) return;
    this.#sample = [...this.#sample, { ...file, rank }]
      .sort((a, b) => a.rank - b.rank)
      .slice(0, SAMPLE_MAX.files);
  }
}

/** The database, as a file or a server's folder, that a file of this name belongs to. */
export function databaseMarkedBy(path: string): string | null {
  const [match] = SERVER_MARKS.flatMap(([, mark]) => [mark.exec(path)].filter((each) => each !== null));
  if (match !== undefined) return match[1] ?? '';
  return SQLITE_NAME.test(path) ? path : null;
}

function foldersAbove(path: string): readonly string[] {
  return path.split('/').map((_, depth, names) => names.slice(0, depth).join('/'));
}
