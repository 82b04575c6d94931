/* What the restore of a host folder has done and skipped, and the words for that. */
import { shownOf } from './raw-path.ts';
import { visibleText } from '../../lib/text/visible-text.ts';

/** Kith has chosen to leave these out. */
const CHOICES = {
  journal: 'An old journal would damage the database that is there now',
  repository:
    'Old files would damage the git repository that is there now. To get the saved one, move that away and restore again',
  data_directory:
    "Old files would damage the database server's data that is there now. To get the saved data, stop the server, move its files away and restore again",
  blocked: 'A file or link stands in place of a folder, or the reverse. Move it away, and restore again',
} as const;
/** These could not be written, so the restore is incomplete. */
const FAILURES = {
  bad_name: 'The disk does not allow such a name',
  name_taken: 'The disk takes such a name for another one that is there, as if it ignores case',
  no_links: 'The disk does not allow symbolic links',
  too_large: 'The disk does not allow files of that size',
  unmounted: 'A disk was mounted there, and is not now',
  torn: 'Its copy may be damaged, because it changed while this backup read it. Choose another backup, or move the present database away first',
  unfinished:
    'An interrupted restore of another backup has left a part of it. Repeat that restore, or move the part away',
  no_room: 'The disk has no room. Free some space, and restore again',
  denied: "The agent's user may not write there",
} as const;
export const SKIP_REASONS = Object.keys({ ...CHOICES, ...FAILURES }) as [SkipReason, ...SkipReason[]];

export type SkipReason = keyof typeof CHOICES | keyof typeof FAILURES;
/** A folder stands for all that is in it. */
export type Skipped = { readonly path: string; readonly reason: SkipReason };

export type Tally = {
  added: number;
  replaced: number;
  bytes: number;
  /** The entries that could not get their owner. */
  unowned: number;
  /** The hard links that became separate files. */
  unlinked: number;
  /** The first few of each reason. */
  readonly skipped: Skipped[];
  readonly counts: Partial<Record<SkipReason, number>>;
  /** The new paths of journals that lay where a missing database was restored. */
  readonly strays: string[];
  /** The replaced databases that had a journal, and so may be open. */
  readonly inUse: string[];
};

/** For each reason. All of them must fit into one reply between peers. */
const LISTED_MAX = 100;
const LISTED_LENGTH_MAX = 300;
const NAMED_MAX = 10;

export function newTally(): Tally {
  return {
    added: 0,
    replaced: 0,
    bytes: 0,
    unowned: 0,
    unlinked: 0,
    skipped: [],
    counts: {},
    strays: [],
    inUse: [],
  };
}

export function noteSkip({ skipped, counts }: Tally, rawPath: string, reason: SkipReason): void {
  counts[reason] = (counts[reason] ?? 0) + 1;
  if (counts[reason] > LISTED_MAX) return;
  const path = shownOf(rawPath) || '.';
  const isLong = path.length > LISTED_LENGTH_MAX;
  skipped.push({ path: isLong ? `…${path.slice(-LISTED_LENGTH_MAX)}`.toWellFormed() : path, reason });
}

export function failedCount({ counts }: Tally): number {
  return SKIP_REASONS.reduce((sum, reason) => sum + (reason in FAILURES ? (counts[reason] ?? 0) : 0), 0);
}

/** @param adviceOn what to do about a bare mount point */
export function* warningsOf(
  { skipped, counts, strays, inUse, unlinked }: Tally,
  adviceOn: (mount: string) => readonly string[] = () => [],
): Generator<string> {
  for (const [reason, group] of Map.groupBy(skipped, (each) => each.reason)) {
    const paths = group.map(({ path }) => path);
    const verb = reason in FAILURES ? 'Could not restore' : 'Skipped';
    const advice = reason === 'unmounted' ? paths.slice(0, NAMED_MAX).flatMap(adviceOn) : [];
    yield [
      `${verb} ${named(paths, counts[reason] ?? 0)}`,
      { ...CHOICES, ...FAILURES }[reason],
      ...advice,
    ].join('. ');
  }
  if (strays.length > 0)
    yield `Journals of missing databases would have damaged the restored ones. They are now ${named(strays.map(shownOf), strays.length)}`;
  if (inUse.length > 0)
    yield `Restart any program that has ${named(inUse.map(shownOf), inUse.length)} open. Until then it uses the replaced database, and loses what it writes`;
  if (unlinked > 0)
    yield `The disk refused hard links, so ${unlinked} ${unlinked === 1 ? 'name has its' : 'names have their'} own copy of a file`;
}

function named(paths: readonly string[], count: number): string {
  const some = paths.slice(0, NAMED_MAX).map((path) => `"${visibleText(path)}"`);
  return some.join(', ') + (count > some.length ? ` and ${count - some.length} more` : '');
}
