/**
 * A small pseudo-random generator for the pure core. Its state is one number that the caller stores, so a cluster can
 * be replayed from its seed. Suitable for shuffling and jitter, never for secrets.
 */

/** Returns a number in [0, 1) and the next state. @see mulberry32, Tommy Ettinger 2017 */
export function nextRandom(state: number): { readonly value: number; readonly state: number } {
  const next = (state + 0x6d2b79f5) >>> 0;
  let mixed = next;
  mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
  return { value: ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32, state: next };
}

/**
 * A 32-bit seed from text: equal texts give equal seeds on every peer. FNV-1a over UTF-16 units.
 * @param prefix the seed of the text that precedes this one
 */
export function seedOf(text: string, prefix = 0x811c9dc5): number {
  let hash = prefix;
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash >>> 0;
}

/** Hashes text to a number in [0, 1), for jitter and rendezvous scores that all peers agree on. */
export function unitOf(text: string): number {
  return nextRandom(seedOf(text)).value;
}
