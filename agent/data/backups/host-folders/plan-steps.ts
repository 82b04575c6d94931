/* Compares a snapshot with a host folder by names, so it reads one listing for each folder and no file. Paths are raw. */
import { childPath } from '../../../../src/api/files/raw-path.ts';
import { databaseOf, isSetting, isVacant, wholeKind } from '../../../../src/lib/restores/files-together.ts';
import { DRAFT_PREFIX, MARK_PREFIX, type Step } from '../../../../src/data/backups/folder-batches.ts';
import { chooseEntries, type Present, type Scope } from '../../../../src/api/files/folder-choices.ts';
import { noteSkip, type SkipReason, type Tally } from '../../../../src/api/files/restore-tally.ts';
import type { SavedEntry } from '../../../../src/lib/restores/saved-entry.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import type { FileCalls } from '../folder-helper/file-calls.ts';
import type { SnapshotTrees } from '../restic/snapshot-trees.ts';

export type Planning = Scope & {
  readonly trees: SnapshotTrees;
  readonly calls: FileCalls;
  readonly root: string;
  readonly mark: string;
  /** Gets what the plan skips. */
  readonly tally: Tally;
  readonly signal: AbortSignal;
};

/** An existing folder that takes no old files. */
type Closed = { readonly path: string; readonly reason: SkipReason; isReported: boolean };
type Folder = { readonly path: string; readonly entry: SavedEntry; readonly isNew: boolean };

/** Yields the steps for a folder of the snapshot. Returns whether they cover all that is in it. */
export async function* planSteps(
  plan: Planning,
  { path, entry, isNew }: Folder,
  around: Closed | null = null,
): AsyncGenerator<Step, boolean> {
  plan.signal.throwIfAborted();
  const saved = await plan.trees.list(entry);
  const present: Present | null = isNew && path !== '' ? new Map() : await presentIn(plan, path, saved);
  if (present === null) return false;
  const names = new Set(saved.map(({ name }) => name));
  const kind = wholeKind(path, (name) => names.has(name)) ?? wholeKind(path, (name) => present.has(name));
  // Another backup may finish an ordinary folder.
  const hasMark = present.keys().some((name) => name.startsWith(MARK_PREFIX));
  const isUnfinished = kind === null ? hasMark : present.has(plan.mark);
  const isTaken = kind !== null && !isUnfinished && !isVacant(present.keys());
  const closed: Closed | null =
    around ?? (isTaken ? { path, reason: hasMark ? 'unfinished' : kind, isReported: false } : null);
  // A folder on the way to the only path gets just a part of its files.
  const isAsked = plan.path === null || isWithin(plan.path, path);
  const step = {
    path,
    entry,
    isNew: isNew || (isUnfinished && isAsked && path !== ''),
    isWhole: kind !== null && closed === null && isAsked,
  };
  const isOpen = closed === null || (plan.path !== null && !isAsked && isSetting(plan.path));
  const drafts = [...present.values()]
    .filter(
      ({ name, type }) => type !== 'folder' && name.startsWith(DRAFT_PREFIX) && !name.startsWith(MARK_PREFIX),
    )
    .map(({ name }) => name);
  if (isOpen) yield { do: 'enter', ...step, ...(drafts.length > 0 && { drafts }) };
  let covered = 0;
  for (const choice of chooseEntries(path, saved, present, plan)) {
    const isNamedSetting = choice.path === plan.path && choice.do === 'add' && isSetting(choice.path);
    if (choice.do === 'enter' && (isOpen || !choice.isNew))
      covered += Number(yield* planSteps(plan, choice, closed));
    else if (closed !== null && !isNamedSetting) {
      if (!closed.isReported) noteSkip(plan.tally, closed.path, closed.reason);
      closed.isReported = true;
    } else if (choice.do === 'skip') noteSkip(plan.tally, choice.path, choice.reason);
    else if (choice.do === 'add') {
      covered += 1 + choice.journals.length;
      yield choice;
    }
    if (closed?.isReported === true) break;
  }
  const isAll = covered === saved.length;
  if (isOpen) yield { do: 'leave', ...step, isAll };
  return isAll;
}

/** Finds the files with these inodes that the host folder still has under another name. Maps each inode to that path. */
export async function findTwins(
  plan: Planning,
  top: SavedEntry,
  inodes: ReadonlySet<string>,
): Promise<Map<string, string>> {
  const twins = new Map<string, string>();
  const search = async (path: string, folder: SavedEntry): Promise<void> => {
    plan.signal.throwIfAborted();
    const saved = await plan.trees.list(folder);
    const some = saved.filter(({ inode }) => inode !== undefined && inodes.has(inode) && !twins.has(inode));
    for (const { inode = '', name } of some.length > 0
      ? await plan.calls.unchanged(plan.root, path, some)
      : [])
      twins.set(inode, childPath(path, name));
    for (const each of saved)
      if (each.type === 'folder' && twins.size < inodes.size) await search(childPath(path, each.name), each);
  };
  await search('', top);
  return twins;
}

/** Null if the agent may not read the folder. */
async function presentIn(
  plan: Planning,
  path: string,
  saved: readonly SavedEntry[],
): Promise<Present | null> {
  const databases = saved.flatMap(({ name }) => databaseOf(name) ?? []);
  try {
    const entries = await plan.calls.entriesOf(plan.root, path, databases);
    return new Map(entries.map((each) => [each.name, each]));
  } catch (error) {
    if (path === '' || !hasCode(error, ['EACCES', 'EPERM'])) throw error;
    noteSkip(plan.tally, path, 'denied');
    return null;
  }
}
