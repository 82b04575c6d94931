import type { DynoCopyName } from '../../lib/names/dyno-copy.ts';
import { TRASHED_BYTES_MAX } from '../../lib/reports/unkept-data.ts';

export type SizedCopy = DynoCopyName & {
  /** Null for a mere note that data was lost. */
  readonly bytes: number | null;
  /** It lies in its disk's reserve. */
  readonly isTight?: boolean | undefined;
  /** The same for copies with the same files. */
  readonly sum?: string | undefined;
};

/** What the copies of one process type may take on a host. */
export const TYPE_BYTES_MAX = 2 * TRASHED_BYTES_MAX;
/** So that a crash loop cannot use up a disk's reserve. */
const TIGHT_BYTES_MAX = 128 * 2 ** 20;
/** Beyond these, a copy goes if a later one has the same files. That loses nothing. */
export const UNCOMPARED_COPIES_MAX = 100;
/** Each copy counts as at least this, so that the limit of bytes also bounds their number. */
const COPY_BYTES_MIN = 2 ** 20;

/**
 * The copies of ended dynos that a host's trash gives up. Each process type keeps all until they exceed its bytes. Then
 * the smallest goes, but never the newest, nor the largest of the others. One-off dynos count apart from the formation.
 * So do oversized copies and those in the reserve, which would otherwise push out all the rest.
 */
export function surplusCopies<Copy extends SizedCopy>(copies: readonly Copy[]): readonly Copy[] {
  const groups = Map.groupBy(copies, (copy) => [copy.app, copy.type, copy.isOneOff, kindOf(copy)].join());
  return [...groups.values()].flatMap((group) => {
    let kept = group.toSorted((a, b) => a.at - b.at || (a.id < b.id ? -1 : 1));
    for (let next = nextToGo(kept); next !== undefined; next = nextToGo(kept))
      kept = kept.toSpliced(kept.indexOf(next), 1);
    return group.filter((copy) => !kept.includes(copy));
  });
}

function kindOf({ bytes, isTight }: SizedCopy): 'note' | 'oversized' | 'tight' | 'plain' {
  if (bytes === null) return 'note';
  return bytes > TRASHED_BYTES_MAX ? 'oversized' : isTight === true ? 'tight' : 'plain';
}

/** @param all of one kind, oldest first */
function nextToGo<Copy extends SizedCopy>(all: readonly Copy[]): Copy | undefined {
  const [first, ...rest] = all;
  if (first === undefined || rest.length === 0) return undefined;
  if (kindOf(first) === 'note') return first;
  const older = all.slice(0, -1);
  const total = all.reduce((sum, { bytes }) => sum + Math.max(bytes ?? 0, COPY_BYTES_MIN), 0);
  const isOver = total > (kindOf(first) === 'tight' ? TIGHT_BYTES_MAX : TYPE_BYTES_MAX);
  // The sort is stable, so the earliest of equals stays.
  if (isOver && older.length > 1) return older.toSorted((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0)).at(-1);
  if (all.length <= UNCOMPARED_COPIES_MAX) return undefined;
  const lastOf = new Map(all.map((copy) => [copy.sum, copy]));
  return older.find((copy) => copy.sum !== undefined && lastOf.get(copy.sum) !== copy);
}
