/* Decides what a restore does with the entries of one folder inside a host folder. Paths and names are raw. */
import type { RawEntry } from './folder-page.ts';
import { childPath } from './raw-path.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import { databaseOf, journalNames, mayBeDatabase } from '../../lib/restores/files-together.ts';
import type { SavedEntry } from '../../lib/restores/saved-entry.ts';
import type { SkipReason } from './restore-tally.ts';

export type Scope = {
  /** The only file or folder to restore. */
  readonly path: string | null;
  readonly overwrites: boolean;
  /** Nothing is restored at or below these paths. */
  readonly leftOut: ReadonlyMap<string, SkipReason>;
};

/** What the host has in a folder. Only a file that `databaseOf` names has its size. */
export type Present = ReadonlyMap<string, RawEntry>;

export type Choice = { readonly path: string; readonly entry: SavedEntry } & (
  | { readonly do: 'enter'; readonly isNew: boolean }
  | { readonly do: 'add'; readonly journals: readonly SavedEntry[]; readonly replaces: boolean }
  | { readonly do: 'skip'; readonly reason: SkipReason }
);

export function* chooseEntries(
  folder: string,
  saved: readonly SavedEntry[],
  present: Present,
  scope: Scope,
): Generator<Choice> {
  const files = new Map(saved.filter(({ type }) => type === 'file').map((each) => [each.name, each]));
  const isDatabase = (each: Pick<RawEntry, 'type' | 'bytes'> | undefined): boolean =>
    each?.type === 'file' && mayBeDatabase(each.bytes ?? 1);
  const isAsked = (name: string): boolean =>
    scope.path === null || isWithin(scope.path, childPath(folder, name));
  const journalsOf = (entry: SavedEntry): readonly SavedEntry[] =>
    isDatabase(entry) ? journalNames(entry.name).flatMap((name) => files.get(name) ?? []) : [];
  // To ask for a journal brings its missing database, but replaces none.
  const isWanted = (entry: SavedEntry): boolean =>
    present.has(entry.name)
      ? scope.overwrites && isAsked(entry.name)
      : [entry, ...journalsOf(entry)].some(({ name }) => isAsked(name));
  for (const entry of saved) {
    const [path, found] = [childPath(folder, entry.name), present.get(entry.name)];
    const skip = (reason: SkipReason): Choice => ({ do: 'skip', path, entry, reason });
    const leftOut = scope.leftOut.get(path);
    if (entry.type === 'folder') {
      if (!isAsked(entry.name) && !isWithin(path, scope.path ?? '')) continue;
      if (leftOut !== undefined) yield skip(leftOut);
      else if (found !== undefined && found.type !== 'folder') yield skip('blocked');
      else yield { do: 'enter', path, entry, isNew: found === undefined };
      continue;
    }
    const name = entry.type === 'file' ? databaseOf(entry.name) : null;
    const database = name === null ? undefined : files.get(name);
    if (database !== undefined && isDatabase(database) && isWanted(database)) continue;
    if (found?.type === 'folder' && isAsked(entry.name)) yield skip('blocked');
    else if (!isWanted(entry)) continue;
    else if (leftOut !== undefined) yield skip(leftOut);
    else if (name !== null && (isDatabase(database) || isDatabase(present.get(name)))) yield skip('journal');
    else yield { do: 'add', path, entry, journals: journalsOf(entry), replaces: found !== undefined };
  }
}
