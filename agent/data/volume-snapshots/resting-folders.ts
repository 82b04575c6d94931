import type { BigIntStats } from 'node:fs';
import {
  LARGE_FOLDER,
  type Lessons,
  looksForWholes,
  mustStage,
  readsInPlace,
  SMALL_VOLUME_BYTES,
} from '../../../src/data/backups/staging.ts';
import { databaseMarkedBy } from '../../../src/data/backups/test-restores/survey.ts';
import { namesIn } from '../lib/volume-files/handles.ts';
import { kindOf } from '../lib/volume-files/inodes.ts';
import { readXattrs } from '../lib/volume-files/xattrs.ts';
import type { AttemptFindings } from './attempt-findings.ts';
import { idOf, type Inode, isUnsettled, mustOpenInode } from './inodes.ts';
import { type FileState, type LastTree, seenOf, UNKNOWN } from './last-tree.ts';
import type { StagedFiles } from './staged-files.ts';
import { openFolderAt, walkNames } from './walk-names.ts';

/** A snapshot's record lists each folder that was read in place. */
const IN_PLACE_MAX = 5_000;
/** Beyond these, it is better to let restic compare ctimes than to copy the files that would deceive it. */
const DECEIVING_MAX = { files: 100_000, bytes: 2 ** 30, shareOfVolume: 0.25 } as const;
const WHOLES_MAX = 1_000;
/** A first backup takes hours. A file that was last written early in it has come to rest again. */
const RESTLESS_MS = 600_000;

type Parts = {
  readonly root: number;
  readonly lessons: Lessons;
  readonly isDatabase: boolean;
  readonly last: LastTree;
  readonly staged: StagedFiles;
  readonly findings: AttemptFindings;
  readonly mustGoOn: () => void;
};

/**
 * Finds the folders that a backup can read in place, and afterwards checks that nothing in them has changed. Each change
 * gives a file or its folder a new ctime, so a folder that is the same before and after was so at every instant between.
 */
export class RestingFolders {
  readonly total = { names: 0, bytes: 0 };
  readonly #parts: Parts;
  readonly #busy = new Set<string>();
  readonly #inPlace = new Set<string>();
  /** The number of names in each folder that may count as large. */
  readonly #sizes = new Map<string, number>();
  /** The folders in which earlier attempts met new or lost names, and those above them. */
  readonly #nearMoves = new Set(['']);
  #hasChanged = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether the survey found every name as it was in the tree of `since`. */
  get isUnchanged(): boolean {
    return !this.#hasChanged && this.#busy.size === 0;
  }

  /** Notes the state of every name. Returns whether restic may ignore ctime. */
  survey(since: number | null): boolean {
    const { root, lessons, isDatabase, last, staged, findings, mustGoOn } = this.#parts;
    const isKnown = last.choose(since);
    const deceiving = { files: new Map<string, string>(), bytes: 0 };
    const withHardLinks = new Set<string>();
    using top = mustOpenInode(root, '.');
    const namesBefore: number[] = [];
    const leave = (path: string): void => {
      const names = this.total.names - (namesBefore.pop() ?? 0);
      if (names >= LARGE_FOLDER.names) this.#sizes.set(path, names);
    };
    const visit = (path: string, stats: BigIntStats): void => {
      mustGoOn();
      const [latest, state, kind] = [last.latest(path), stateOf(stats), kindOf(stats)];
      last.note(path, state, latest);
      this.#hasChanged ||= !isKnown || (latest?.at ?? Infinity) > (since ?? 0) || !isSame(latest, stats);
      this.total.names += 1;
      if (kind === 'folder') namesBefore.push(this.total.names);
      // The private tree leaves devices out.
      if (isUnsettled(stats) || (kind === null && !stats.isSocket()))
        this.#markBusy(kind === 'folder' ? path : parentOf(path));
      if (kind !== 'file') return;
      this.total.bytes += Number(stats.size);
      if (stats.nlink > 1n) withHardLinks.add(parentOf(path));
      if (looksForWholes(lessons)) this.#noteWhole(databaseMarkedBy(path));
      if (mustStage(lessons, path)) staged.add(idOf(stats));
      if (staged.includes(stats)) this.#markBusy(parentOf(path));
      else if (
        deceiving.files.size <= DECEIVING_MAX.files &&
        last.deceives(path, stats, state.ctime, latest)
      ) {
        deceiving.files.set(path, idOf(stats));
        deceiving.bytes += Number(stats.blocks) * 512;
      }
    };
    walkNames(top, '', visit, leave);
    if (isDatabase || this.total.bytes <= SMALL_VOLUME_BYTES) findings.wholes.push('');
    const ignoresCtime = isKnown && this.#stageAll(deceiving);
    for (const folder of lessons.busyFolders) {
      this.#markBusy(folder);
      addWithParents(this.#nearMoves, folder);
    }
    // A link to a file would change its ctime under its other names too.
    if (!withHardLinks.isDisjointFrom(this.#busy)) for (const folder of withHardLinks) this.#markBusy(folder);
    return ignoresCtime;
  }

  /** If the folder is to be read in place, returns one name in it. See `StillTree.inPlace`. */
  nameIfResting(path: string, { handle, stats }: Inode): string | null {
    const { lessons, last } = this.#parts;
    if (
      !readsInPlace(lessons, this.#isInLargeBranch(path)) ||
      this.#busy.has(path) ||
      !isSame(last.latest(path), stats)
    )
      return null;
    if (this.#inPlace.size >= IN_PLACE_MAX && !this.#inPlace.has(path)) return null;
    // Newer versions of restic would take these from the symbolic link.
    if (readXattrs(handle).length > 0) return null;
    const [name = null] = namesIn(handle);
    if (name !== null) this.#inPlace.add(path);
    return name;
  }

  /**
   * Compares a folder with the survey. Returns the number of files below it.
   * @param root opened anew, because the volume may have been replaced
   */
  check(root: number | null, top: string): number {
    const { last, findings, mustGoOn } = this.#parts;
    let files = 0;
    using folder = root === null ? null : openFolderAt(root, top);
    if (folder === null) findings.noteMove(parentOf(top));
    else
      walkNames(folder, top, (path, stats) => {
        mustGoOn();
        if (stats.isFile()) files += 1;
        const before = last.latest(path);
        if (isSame(before, stats)) return;
        if (!stats.isFile()) return findings.noteMove(stats.isDirectory() ? path : parentOf(path));
        last.note(path, { seen: before?.seen ?? seenOf(stats), ctime: UNKNOWN }, before);
        if (before?.seen.startsWith(`${stats.ino},`) !== true) findings.noteMove(parentOf(path));
        else findings.noteEdit(path, Date.now() - Number(stats.ctimeMs) < RESTLESS_MS ? idOf(stats) : null);
      });
    return files;
  }

  #stageAll({
    files,
    bytes,
  }: {
    readonly files: ReadonlyMap<string, string>;
    readonly bytes: number;
  }): boolean {
    const { staged } = this.#parts;
    const bytesMax = Math.max(DECEIVING_MAX.bytes, this.total.bytes * DECEIVING_MAX.shareOfVolume);
    if (files.size > DECEIVING_MAX.files || bytes > bytesMax || !staged.takeSpare(bytes)) return false;
    for (const [path, id] of files) {
      staged.add(id);
      this.#markBusy(parentOf(path));
    }
    return true;
  }

  #noteWhole(path: string | null): void {
    const { wholes } = this.#parts.findings;
    if (path !== null && wholes.length < WHOLES_MAX) wholes.push(path);
  }

  /** Whether the folder lies in a large one that branches off from the ways to such names. */
  #isInLargeBranch(folder: string): boolean {
    let branch = folder;
    while (!this.#nearMoves.has(parentOf(branch))) branch = parentOf(branch);
    return (this.#sizes.get(branch) ?? -1) >= this.total.names * LARGE_FOLDER.shareOfVolume;
  }

  #markBusy(folder: string): void {
    addWithParents(this.#busy, folder);
  }
}

function addWithParents(folders: Set<string>, folder: string): void {
  for (let path = folder; !folders.has(path); path = parentOf(path)) folders.add(path);
}

function stateOf(stats: BigIntStats): FileState {
  return { seen: seenOf(stats), ctime: String(stats.ctimeNs) };
}

function isSame(state: FileState | undefined, stats: BigIntStats): boolean {
  return state?.ctime === String(stats.ctimeNs) && state.seen === seenOf(stats);
}

/** The root is its own parent. */
function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}
