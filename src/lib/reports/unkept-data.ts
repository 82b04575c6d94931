import { isWithin } from '../limits/mount-paths.ts';

/** Data in one folder of a dyno that is deleted with the dyno. */
export type UnkeptData = {
  readonly folder: string;
  /** The names of its written SQLite databases. Empty for an image's `VOLUME`. */
  readonly databases: readonly string[];
  /** The folder holds no code, so a volume can take its place. Otherwise only the databases move, and leave links. */
  readonly isWhole: boolean;
  /** The dyno has further databases, which are too many or too oddly named for this list. */
  readonly isPartial?: true;
};

/** What a runtime has found in a dyno, as absolute paths inside it. */
export type FileScan = {
  /** SQLite databases that were written since the dyno's start. */
  readonly databases: readonly string[];
  /** Their bytes, where known. */
  readonly sizes?: ReadonlyMap<string, number>;
  /** The search has ended early, because the databases were too many. */
  readonly isCut?: boolean;
  /** Some of the files from the build that lie in or below the folders of those databases. */
  readonly code: readonly string[];
  /** The image's `VOLUME` paths. */
  readonly declared: readonly string[];
};

/** A config var with the files and folders that need no volume, with commas. */
export const DISPOSABLE_VAR = 'KITH_DISPOSABLE';

/** @param disposable the value of `DISPOSABLE_VAR` */
export function isDisposable(path: string, disposable: string): boolean {
  const spare = disposable.split(',').flatMap((each) => each.trim().replace(/\/$/, '') || []);
  return spare.some((outer) => isWithin(outer, path));
}

/** These bound a dyno's facts. */
export const UNKEPT_FOLDERS_MAX = 16;
export const UNKEPT_NAMES_MAX = 32;
export const UNKEPT_PATH_LENGTH_MAX = 500;

/** The endings of the files that hold a database's rows. SQLite makes the `-shm` file again. */
export const DATABASE_PARTS = ['', '-wal', '-journal'] as const;

export function pathIn(folder: string, name: string): string {
  return `${folder === '/' ? '' : folder}/${name}`;
}

export function nameOfPath(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

export function folderOfPath(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

/** The databases, or else the folder. */
export function unkeptPaths({ folder, databases }: UnkeptData): readonly string[] {
  return databases.length === 0 ? [folder] : databases.map((name) => pathIn(folder, name));
}

const CACHE_FOLDERS = ['cache', 'caches', '.cache', '.caches', 'tmp', 'temp', 'node_modules', '__pycache__'];
/** No search for databases enters these. One that begins with a slash counts only at the root. */
export const SKIPPED_FOLDERS: readonly string[] = [
  ...CACHE_FOLDERS,
  '.git',
  '.heroku',
  'site-packages',
  'vendor/bundle',
  '/usr/lib',
  '/usr/include',
  '/usr/share/doc',
  '/usr/local/bundle',
  '/usr/local/go',
];
/** As in Rails' `production_cache.sqlite3`. Its `production_cable.sqlite3` holds only messages on their way. */
const CACHE_FILE = /(^|[._-])cache([._-]|$)|_cable\.sqlite3$/i;

export function isCachePath(path: string): boolean {
  return isInAny(CACHE_FOLDERS, path.toLowerCase()) || CACHE_FILE.test(nameOfPath(path));
}

export function isSkippedPath(path: string): boolean {
  return isInAny(SKIPPED_FOLDERS, path) || isCachePath(path);
}

function isInAny(folders: readonly string[], path: string): boolean {
  return folders.some((folder) =>
    folder.startsWith('/') ? `${path}/`.startsWith(`${folder}/`) : `${path}/`.includes(`/${folder}/`),
  );
}

/** A dyno's removal waits for a copy of this much. Larger data is copied afterwards. */
export const TRASHED_BYTES_MAX = 1024 ** 3;

/** Why data does not go to the trash. */
export const LOSSES = ['too_large', 'no_room', 'unreadable', 'unlisted'] as const;
export type Loss = (typeof LOSSES)[number];

/** What the trash has of a dyno's data, and what it lacks. */
export type TrashedData = {
  /** `part` names the folder that has these files in the copy. */
  readonly kept: readonly (UnkeptData & { readonly part: string })[];
  readonly lost: readonly { readonly data: UnkeptData; readonly why: Loss }[];
  /** The files are still in the ended dyno, because no copy has fitted yet. */
  readonly isLeft?: boolean | undefined;
};

/** The name of a folder's part in a copy, such as `app-storage`. */
export function partName(folder: string, taken: readonly string[]): string {
  const stem = folder.slice(1, 60).replaceAll(/\W+/g, '-').replace(/^-/, '') || 'root';
  let name = stem;
  // A source's id with the end `.deleting` stands for a copy that is being deleted.
  for (let number = 2; [...taken, 'deleting'].includes(name); number += 1) name = `${stem}-${number}`;
  return name;
}
