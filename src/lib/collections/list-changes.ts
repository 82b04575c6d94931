/** After a difference, the lists are matched up again if at most this many adjacent items left or entered. */
const LOOK_AHEAD = 8;

/** The items that left a list and those that entered it, by reference. Fastest if the others kept their order. */
export function listChanges<T>(
  before: readonly T[],
  after: readonly T[],
): { readonly removed: readonly T[]; readonly added: readonly T[] } {
  if (before === after) return { removed: [], added: [] };
  let [beforeEnd, afterEnd] = [before.length, after.length];
  // Unlike `===`, `Object.is` does not read the items from memory, which is several times faster.
  while (beforeEnd > 0 && afterEnd > 0 && Object.is(before[beforeEnd - 1], after[afterEnd - 1])) {
    beforeEnd -= 1;
    afterEnd -= 1;
  }
  const removed = new Set<T>();
  const entered: T[] = [];
  let [i, j] = [0, 0];
  while (i < beforeEnd && j < afterEnd) {
    if (Object.is(before[i], after[j])) {
      i += 1;
      j += 1;
    } else if (isAhead(before, i, after[j])) removed.add(before[i++] as T);
    else if (isAhead(after, j, before[i])) entered.push(after[j++] as T);
    else {
      removed.add(before[i++] as T);
      entered.push(after[j++] as T);
    }
  }
  for (const item of before.slice(i, beforeEnd)) removed.add(item);
  const added = entered.concat(after.slice(j, afterEnd)).filter((item) => !removed.delete(item));
  return { removed: [...removed], added };
}

function isAhead<T>(list: readonly T[], from: number, item: T | undefined): boolean {
  const end = Math.min(list.length - 1, from + LOOK_AHEAD);
  for (let at = from + 1; at <= end; at += 1) if (list[at] === item) return true;
  return false;
}
