import { planRange } from '../../../src/hosts/blobs/gaps.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { BlobDraft } from './blob-files.ts';

/** A gap that shrinks: at the front as bytes arrive, and at the back when another peer takes over a part. */
export type Range = { from: number; to: number; peer: PeerId | null; readonly taken: AbortController };

/** A blob that arrives in ranges. Invariant: ranges never overlap, so each byte has one sender. */
export class PartialBlob {
  readonly draft: BlobDraft;
  /** The bytes that each peer has contributed. */
  readonly sent = new Map<PeerId, number>();
  /** Whether peers have reported different sizes. */
  isDisputed = false;
  #ranges: Range[] = [rangeOf(0, Infinity, null)];
  #size: number | null = null;

  constructor(draft: BlobDraft) {
    this.draft = draft;
  }

  get size(): number | null {
    return this.#size;
  }

  get missingBytes(): number {
    return this.#ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  }

  /** Records the size that a peer reports. Throws if an earlier peer reported another. */
  learnSize(size: number, peer: PeerId): void {
    if (this.#size === size) return;
    this.isDisputed = this.#size !== null;
    if (this.isDisputed) throw new Error(`the host reports ${size} bytes instead of ${this.#size}`);
    this.#size = size;
    this.sent.set(peer, 0);
    for (const range of this.#ranges) range.to = Math.min(range.to, size);
  }

  /** Assigns a range to an idle peer, or returns null if it cannot help now. */
  claim(peer: PeerId): Range | null {
    this.#ranges = this.#ranges.filter(({ from, to }) => from < to);
    const plan = planRange(this.#ranges, peer, (each) => this.sent.get(each) ?? 0);
    if (plan === null) return null;
    const range = rangeOf(plan.from, plan.gap.to, peer);
    this.#ranges.push(range);
    plan.gap.to = plan.from;
    if (plan.gap.from === plan.from) plan.gap.taken.abort();
    return range;
  }

  /** Writes the next bytes of a range, and drops those past its end. After a failure, the draft has a hole. */
  async write(range: Range, peer: PeerId, chunk: Uint8Array, isPaced: boolean): Promise<void> {
    const at = range.from;
    const wanted = chunk.subarray(0, range.to - at);
    range.from += wanted.length;
    this.sent.set(peer, (this.sent.get(peer) ?? 0) + wanted.length);
    await this.draft.write(wanted, at, isPaced);
  }

  async reset(): Promise<void> {
    this.#ranges = [rangeOf(0, Infinity, null)];
    this.#size = null;
    this.sent.clear();
    await this.draft.reset();
  }
}

function rangeOf(from: number, to: number, peer: PeerId | null): Range {
  return { from, to, peer, taken: new AbortController() };
}
