/** ASCII text of at least four characters, to compare four bytes at a time. */
export class Word {
  readonly length: number;
  /** Offset, expected bytes and case bits for each step. The last step may overlap the one before. */
  readonly #steps: number[] = [];

  constructor(text: string, matching: 'exactly' | 'in any case') {
    this.length = text.length;
    const bytes = Buffer.from(text);
    const caseBits = Buffer.from(bytes.map((byte) => (matching !== 'exactly' && isLetter(byte) ? 32 : 0)));
    for (let next = 0; next < text.length; next += 4) {
      const at = Math.min(next, text.length - 4);
      this.#steps.push(at, bytes.readInt32LE(at) | caseBits.readInt32LE(at), caseBits.readInt32LE(at));
    }
  }

  isAt(view: DataView, start: number): boolean {
    const steps = this.#steps;
    for (let at = 0; at < steps.length; at += 3)
      if ((view.getInt32(start + (steps[at] ?? 0), true) | (steps[at + 2] ?? 0)) !== steps[at + 1])
        return false;
    return true;
  }
}

export function isLetter(byte: number): boolean {
  return (byte | 32) >= 97 && (byte | 32) <= 122;
}
