/** Up to this many keys are searched one by one. More share one pass over the list. */
const KEYS_FEW = 16;

/** A small integer for each item's key. Searching these is far faster than reading every item. */
const marksOfList = new WeakMap<readonly unknown[], number[]>();

/** Removes the items with the keys in `drop`. Each item in `put` then replaces the one with its key, or goes last. */
export function editList<Item>(
  items: readonly Item[],
  { put, drop }: { readonly put: readonly Item[]; readonly drop: readonly string[] },
  keyOf: (item: Item) => string,
): readonly Item[] {
  // Comparing texts needs no marks, which would cost memory in a long list of blobs.
  if (put.length + drop.length > KEYS_FEW || typeof items[0] === 'string') {
    const dropped = new Set(drop);
    const byKey = new Map(put.map((item) => [keyOf(item), item]));
    const kept = items.filter((item) => !dropped.has(keyOf(item)));
    for (let at = 0; at < kept.length && byKey.size > 0; at += 1) {
      const key = keyOf(kept[at] as Item);
      kept[at] = byKey.get(key) ?? (kept[at] as Item);
      byKey.delete(key);
    }
    return kept.concat([...byKey.values()]);
  }
  const list = items.slice();
  const marks = marksOfList.get(items) ?? items.map((item) => markOf(keyOf(item)));
  // The marks move on to the new list.
  marksOfList.delete(items);
  const find = (key: string): number => {
    const mark = markOf(key);
    let at = marks.indexOf(mark);
    while (at !== -1 && keyOf(list[at] as Item) !== key) at = marks.indexOf(mark, at + 1);
    return at;
  };
  for (const key of drop) {
    for (let at = find(key); at !== -1; at = find(key)) for (const each of [list, marks]) each.splice(at, 1);
  }
  for (const item of put) {
    const at = find(keyOf(item));
    list[at === -1 ? list.length : at] = item;
    if (at === -1) marks.push(markOf(keyOf(item)));
  }
  marksOfList.set(list, marks);
  return list;
}

function markOf(key: string): number {
  let mark = 0;
  for (let at = 0; at < key.length; at += 1) mark = (mark * 31 + key.charCodeAt(at)) & 0xffffff;
  return mark;
}
