/** The simulator delivers a broadcast to all peers within milliseconds, so few pairs are in use at once. */
const PAIRS_MAX = 16;

/** Caches the latest results of a pure function of two immutable values, compared by reference. */
export function rememberedPair<A, B, To>(make: (a: A, b: B) => To): (a: A, b: B) => To {
  const latest: { readonly a: A; readonly b: B; readonly made: To }[] = [];
  return (a, b) => {
    for (const known of latest) if (known.a === a && known.b === b) return known.made;
    const made = make(a, b);
    if (latest.unshift({ a, b, made }) > PAIRS_MAX) latest.pop();
    return made;
  };
}
