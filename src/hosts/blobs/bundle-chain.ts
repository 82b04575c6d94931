/** Smaller bundles are cheaper to write again than to keep track of. */
const BASE_BYTES_MIN = 1024 ** 2;

/**
 * How many git bundles of the previous push, oldest first, the next one builds on. It repeats the content of the rest.
 * Each base outweighs all later bundles together, so a chain's length is logarithmic in the size of the history.
 * @param sizes in bytes
 */
export function basesToKeep(sizes: readonly number[]): number {
  let later = sizes.reduce((sum, bytes) => sum + bytes, 0);
  for (const [at, bytes] of sizes.entries()) {
    later -= bytes;
    if (bytes < Math.max(BASE_BYTES_MIN, later)) return at;
  }
  return sizes.length;
}
