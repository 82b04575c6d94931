export type Turns = { readonly first: number; readonly count: number };

/**
 * Measures each item `count` times, in rotating order, and returns the results by item. A shared host's speed can halve
 * within seconds, so short turns compare better than one long turn each.
 */
export async function inTurns<Item, T>(
  items: readonly Item[],
  { first, count }: Turns,
  measure: (item: Item) => Promise<T>,
): Promise<readonly (readonly T[])[]> {
  const entries = items.map((item) => ({ item, results: [] as T[] }));
  for (let turn = first; turn < first + count; turn += 1) {
    const at = turn % entries.length;
    for (const { item, results } of [...entries.slice(at), ...entries.slice(0, at)])
      results.push(await measure(item));
  }
  return entries.map(({ results }) => results);
}
