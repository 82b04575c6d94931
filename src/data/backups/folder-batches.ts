/* A host folder is restored in batches, each of which fits on the data disk on its way from restic to the folder. */
import { isWithin } from '../../lib/limits/mount-paths.ts';
import type { SavedEntry } from '../../lib/restores/saved-entry.ts';

/** Begins the name of a file that a restore is still writing. Backups leave those out. */
export const DRAFT_PREFIX = '.kith-restore-';
export const MARK_PREFIX = `${DRAFT_PREFIX}unfinished-`;
/** Bounds the memory of restic and of the folder's helper, and the time in which that must answer. */
const STEPS_MAX = 20_000;

/** Names the mark in a folder that the restore of this snapshot has not finished. */
export function unfinishedMark(snapshot: string): string {
  return MARK_PREFIX + snapshot.slice(0, 8);
}

/** Paths are raw, and relative to the host folder. */
type Placed = { readonly path: string; readonly entry: SavedEntry };
export type FolderStep = Placed & {
  readonly do: 'enter' | 'leave';
  /** The restore makes this folder, or an interrupted one did. It gets its saved owner, mode and time. */
  readonly isNew: boolean;
  /** See src/lib/restores/files-together.ts. */
  readonly isWhole: boolean;
  /** The drafts that a killed restore has left in it. */
  readonly drafts?: readonly string[];
  /** On leaving: the steps since entering cover all that the backup has in it. */
  readonly isAll?: boolean;
};
export type FileStep = Placed & {
  readonly do: 'add';
  readonly journals: readonly SavedEntry[];
  readonly replaces: boolean;
  /** Another name of the same file, which is in the host folder by now. */
  readonly twin?: string | undefined;
};
export type Step = FolderStep | FileStep;

export type Batch = {
  readonly steps: readonly Step[];
  /** What restic must stage. A folder stands for all that is in it. */
  readonly paths: readonly string[];
  /** The size of the files to fetch. */
  readonly bytes: number;
  /** The only file of this batch. It is too large to be staged. */
  readonly large: FileStep | null;
};

/** Groups steps in their order, and names their files with few paths. */
export async function* inBatches(
  all: AsyncIterable<Step> | Iterable<Step>,
  bytesMax: number,
): AsyncGenerator<Batch> {
  let [steps, bytes] = [[] as Step[], 0];
  for await (const step of all) {
    const more = fetchedBytes(step);
    if (steps.length === STEPS_MAX || (steps.length > 0 && bytes + more > bytesMax)) {
      yield { steps, paths: pathsOf(steps, null), bytes, large: null };
      [steps, bytes] = [[], 0];
    }
    if (step.do === 'add' && more > bytesMax) {
      yield { steps: [step], paths: pathsOf([step], step), bytes: more, large: step };
      continue;
    }
    steps.push(step);
    bytes += more;
  }
  if (steps.length > 0) yield { steps, paths: pathsOf(steps, null), bytes, large: null };
}

/** @param lost a folder that could not be made */
export function isLost({ path }: Step, lost: string | null): boolean {
  return lost !== null && (lost === '' || isWithin(lost, path));
}

export function fetchedBytes(step: Step): number {
  if (step.do !== 'add' || step.twin !== undefined) return 0;
  return step.journals.reduce((sum, { bytes }) => sum + bytes, step.entry.bytes);
}

function pathsOf(steps: readonly Step[], large: FileStep | null): readonly string[] {
  const [paths, fetched] = [[] as string[], new Set<string>()];
  /** For each open folder, where its paths begin. Null if restic would stage more than is counted. */
  const starts: (number | null)[] = [];
  for (const step of steps) {
    if (step.do === 'enter') starts.push(paths.length);
    else if (step.do !== 'add') {
      const start = starts.pop() ?? null;
      if (step.isAll === true && start !== null && start < paths.length)
        paths.splice(start, Infinity, step.path);
    } else if (step.twin === undefined) {
      const above = step.path.slice(0, -step.entry.name.length);
      fetched.add(step.path);
      for (const { name, bytes } of step === large ? step.journals : [step.entry, ...step.journals])
        if (bytes > 0) paths.push(above + name);
    } else if (!fetched.has(step.twin)) starts.fill(null);
  }
  return paths;
}
