export type Pair = readonly [key: string, value: string];

/** The keys that have several different values. */
export function conflictingKeys(pairs: readonly Pair[]): readonly string[] {
  return [...Map.groupBy(pairs, ([key]) => key)]
    .filter(([, same]) => new Set(same.map(([, value]) => value)).size > 1)
    .map(([key]) => key);
}

/** A warning for each key that has several values, of which the last one counts. It omits them, as they may be secret. */
export function overridden(pairs: readonly Pair[]): readonly string[] {
  return conflictingKeys(pairs).map(
    (key) =>
      `${key} is given ${pairs.filter(([each]) => each === key).length} times. Only its last value counts`,
  );
}

/** Nothing for a word without a key. */
export function keyValue(word: string, separator = '='): readonly Pair[] {
  const at = word.indexOf(separator);
  return at < 1 ? [] : [[word.slice(0, at), word.slice(at + 1)]];
}
