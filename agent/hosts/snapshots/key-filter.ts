/** 16 MiB. With the keys of a million ops, about 1 in 100 absent keys passes. */
const WORDS = 2 ** 22;

/** A Bloom filter for keys that are hashes already. Each key sets four bits of one word. */
export class KeyFilter {
  readonly #words = new Int32Array(WORDS);

  add(key: string): void {
    const word = wordOf(key);
    this.#words[word] = (this.#words[word] ?? 0) | bitsOf(key);
  }

  mayHave(key: string): boolean {
    return (~(this.#words[wordOf(key)] ?? 0) & bitsOf(key)) === 0;
  }
}

function wordOf(key: string): number {
  let word = 0;
  for (let at = 4; at < key.length; at += 1) word = (word * 131 + key.charCodeAt(at)) & (WORDS - 1);
  return word;
}

function bitsOf(key: string): number {
  let bits = 0;
  for (let at = 0; at < 4; at += 1) bits |= 1 << (key.charCodeAt(at) % 32);
  return bits;
}
